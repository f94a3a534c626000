using System.Reflection;
using Akka.Actor;
using Akka.Routing;
using Akka.Util;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.TestKit;

/// <summary>What Akka.NET does not expose of its actors and its random source.</summary>
internal static class AkkaInternals
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly PropertyInfo Actor = typeof(ActorCell).GetProperty("Actor", Private)!;

    private static readonly ThreadLocal<Random> Randoms =
        (ThreadLocal<Random>)typeof(ThreadLocalRandom).GetField("_rng", BindingFlags.Static | BindingFlags.NonPublic)!.GetValue(null)!;

    /// <summary>The calling thread's source for jitter, random routers and the uids of actors.</summary>
    public static Random Random
    {
        get => Randoms.Value!;
        set => Randoms.Value = value;
    }

    /// <returns>Null before its creation, and after its end.</returns>
    public static ActorBase? ActorOf(ActorCell cell) => (ActorBase?)Actor.GetValue(cell);

    /// <summary>Whether the user has chosen how this actor supervises its children. A pool escalates by default.</summary>
    public static bool HasUsersStrategy(ActorCell supervisor)
    {
        Type? type = ActorOf(supervisor)?.GetType();
        if (type is null || type.Assembly == typeof(MeshOptions).Assembly || type.Assembly == typeof(HubSettings).Assembly)
            return false;
        if (type.Namespace == typeof(Pool).Namespace || type.IsAssignableTo(typeof(Akka.Pattern.BackoffSupervisorBase)))
            return true;
        if (supervisor.Props.SupervisorStrategy is { } given)
            return !ReferenceEquals(given, SupervisorStrategy.DefaultStrategy);
        Type declaring = type.GetMethod(nameof(SupervisorStrategy), Private, Type.EmptyTypes)!.DeclaringType!;
        return declaring.Namespace?.StartsWith("Akka.", StringComparison.Ordinal) != true;
    }

    /// <summary>Whether an actor is a materializer's supervisor, or one of its children.</summary>
    public static bool IsOfStream(IActorRef? actor) =>
        actor is { Path.Elements: [_, var top, ..] } && top.StartsWith("StreamSupervisor", StringComparison.Ordinal);
}
