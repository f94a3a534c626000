using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Recognizes the results of handlers that stand for work which is still to be done, so that their message must not be confirmed.</summary>
internal static class UnfinishedWork
{
    /// <summary>Describes such a type and the remedy; null for an ordinary reply.</summary>
    public static string? Describe(Type reply)
    {
        Type? item = CollectionTypes.ArgumentOf(reply, typeof(IEnumerable<>));
        bool isPending = IsAwaitable(reply) || IsAsyncSequence(reply);
        bool hasPendingItems = item is not null && (IsAwaitable(item) || IsFSharp(item, "FSharpAsync`1"));
        return isPending || hasPendingItems
            ? $"would reply with a {reply.Name}, which has not completed; await it in the handler, and return its result"
            : DescribeUnstarted(reply);
    }

    /// <summary>Like <see cref="Describe"/>, but only for work that would never run. It is cheap enough for each message.</summary>
    public static string? DescribeUnstarted(Type reply)
    {
        if (IsFSharp(reply, "FSharpAsync`1"))
            return "returns an F# Async, which would never run; use task { … }, or Async.StartAsTask";
        return reply.IsAssignableTo(typeof(Delegate)) || IsFSharp(reply, "FSharpFunc`2")
            ? "returns a function, which would never run; call it in the handler, and return its result"
            : null;
    }

    private static bool IsAwaitable(Type type) => type.GetMethod(nameof(Task.GetAwaiter), Type.EmptyTypes) is not null;

    private static bool IsAsyncSequence(Type type) => type.IsInterface
        && (CollectionTypes.ArgumentOf(type, typeof(IAsyncEnumerable<>)) ?? CollectionTypes.ArgumentOf(type, typeof(IObservable<>))) is not null;

    private static bool IsFSharp(Type type, string name) =>
        type.Name == name && type.Namespace is "Microsoft.FSharp.Control" or "Microsoft.FSharp.Core";
}
