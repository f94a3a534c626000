using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>The messages of the <see cref="RosterActor"/>.</summary>
internal static class RosterProtocol
{
    /// <summary>The roster, its keys or this peer's admission have changed.</summary>
    public sealed record Changed : IDeadLetterSuppression
    {
        public static Changed Instance { get; } = new();
    }

    /// <summary>Runs an admin's operation, once the roster is unlikely to be an old backup's. Answered with <see cref="Administered"/>.</summary>
    public sealed record Administer(Func<RosterAdministration, object?> Run) : MeshProtocol.ICommand
    {
        /// <summary>The member that it removes or leaves without the role admin. If that is an admin, it waits for a comparison.</summary>
        public To? Revoked { get; init; }

        /// <summary>Whether it waits for nothing.</summary>
        public bool IsForced { get; init; }
    }

    public sealed record Administered(object? Result);

    /// <summary>Asks the members that are present whether they have the latest roster. Answered with <see cref="Polled"/>.</summary>
    public sealed record PollMembers : MeshProtocol.ICommand;

    /// <summary>The members that are known to have it.</summary>
    public sealed record Polled(IReadOnlySet<PeerIdentity> UpToDate);

    /// <summary>From the home network's actor, which sends the signals.</summary>
    public sealed record NetworkStarted(IActorRef Network) : IDeadLetterSuppression;

    /// <summary>A hub or the LAN has introduced a peer to this one, which waits for its admission or is an admin.</summary>
    public sealed record Discovered(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>To the home network's actor: these members may serve this leaf, although the hub has not introduced them.</summary>
    public sealed record SuggestUplinks(ImmutableArray<PeerId> Members) : IDeadLetterSuppression;

    /// <summary>A signal for or from a peer.</summary>
    /// <param name="Peer">The other end.</param>
    /// <param name="ThroughMesh">Whether members carry it, which authenticates its sender. Otherwise a hub or the LAN does.</param>
    public sealed record Signal(PeerId Peer, RosterMessage Message, bool ThroughMesh) : IDeadLetterSuppression
    {
        /// <inheritdoc cref="Routing.Unicast.NeedsSearch" />
        public bool NeedsSearch { get; init; }

        /// <inheritdoc cref="Routing.Unicast.AwaitsSearch" />
        public bool AwaitsSearch { get; init; }
    }
}

/// <summary>Sends an actor <see cref="RosterProtocol.Changed"/> until it is stopped.</summary>
internal sealed class RosterWatch
{
    private readonly ManagedNetwork _network;
    private readonly Action _tell;

    private RosterWatch(ManagedNetwork network, IActorRef actor)
    {
        _network = network;
        _tell = () => actor.Tell(RosterProtocol.Changed.Instance, ActorRefs.NoSender);
        network.Watch(_tell);
    }

    /// <returns>Null if the network is not managed.</returns>
    public static RosterWatch? Start(ManagedNetwork? network, IActorRef actor) => network is null ? null : new(network, actor);

    public void Stop() => _network.Unwatch(_tell);
}
