using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The messages of the <see cref="MessagingActor"/>.</summary>
internal static class MessagingProtocol
{
    /// <summary>A command of the API, which the mesh actor forwards.</summary>
    public interface ICommand : MeshProtocol.ICommand;

    /// <summary>A command that carries the promise of its result, which saves a temporary actor for each call.</summary>
    public interface ICall : ICommand
    {
        void Fail(MeshException error);
    }

    /// <summary>A call that belongs to one network.</summary>
    public interface INetworkCall : ICall
    {
        NetworkName Network { get; }
    }

    /// <summary>The <see cref="EndpointRegistry"/> has a new snapshot.</summary>
    public sealed record EndpointsChanged : ICommand, IDeadLetterSuppression;

    /// <summary>Sends a request to one member.</summary>
    public sealed record Ask(NetworkName Network, To To, TopicPayload Payload, CallOptions Options) : INetworkCall
    {
        public TaskCompletionSource<Answer> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Fail(MeshException error) => Result.TrySetException(error);
    }

    /// <summary>The result of <see cref="Ask"/>.</summary>
    public sealed record Answer(PeerId From, string? FromName, ReadOnlyMemory<byte> Body);

    /// <summary>The caller no longer waits.</summary>
    public sealed record CancelAsk(Ask Call) : ICommand, IDeadLetterSuppression;

    /// <summary>Finds all matching members that handle a topic or, without a topic, exactly one member.</summary>
    public sealed record Lookup(NetworkName Network, To To, string? Topic, TimeSpan Timeout) : INetworkCall
    {
        public TaskCompletionSource<Found> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Fail(MeshException error) => Result.TrySetException(error);
    }

    /// <summary>The result of <see cref="Lookup"/>, and how much of its timeout it used.</summary>
    public sealed record Found(ImmutableArray<(PeerId Id, string? Name)> Members, TimeSpan Waited);

    /// <summary>Completes when all reachable members have acknowledged their messages, or after a timeout.</summary>
    public sealed record Flush : ICall
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Fail(MeshException error) => Done.TrySetResult();
    }

    /// <summary>From a network's members actor, each time it starts. <paramref name="Owner"/> is the network actor.</summary>
    public sealed record NetworkStarted(NetworkName Network, bool IsFallback, IActorRef Router, IActorRef Members, IActorRef Owner)
        : IDeadLetterSuppression;

    /// <summary>To a network's members actor: announce this profile from now on.</summary>
    public sealed record SetProfile(MemberProfile Profile) : IDeadLetterSuppression;

    /// <summary>Opens a tunnel to a member of the directory.</summary>
    public sealed record OpenTunnel(NetworkName Network, PeerId To, string Protocol) : INetworkCall
    {
        public TaskCompletionSource<Tunnel> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Fail(MeshException error) => Result.TrySetException(error);
    }

    /// <summary>A handler has finished.</summary>
    public sealed record Handled(IncomingMessages Server, SessionMessage.Reply Reply) : IDeadLetterSuppression;
}
