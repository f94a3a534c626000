using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The commands and events of the <see cref="FallbackSupervisorActor"/>. The mesh also passes hub and network events on to that actor.
/// </summary>
internal static partial class FallbackProtocol
{
    /// <summary>A command to the fallback supervisor.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>An event that the fallback supervisor sends to the mesh.</summary>
    public interface IEvent : IDeadLetterSuppression;

    /// <summary>
    /// Connects to a hub and starts monitoring the home network. Repeated with the same home, it only changes or reconnects the hub.
    /// </summary>
    /// <param name="Hub">The hub's URL.</param>
    /// <param name="Home">The home network.</param>
    /// <param name="Unlisted">Whether hubs leave the home network out of their lists.</param>
    /// <param name="Allowed">Whether fallback is allowed.</param>
    public sealed record Watch(Uri Hub, NetworkName Home, bool Unlisted, bool Allowed) : ICommand;

    /// <summary>Stops monitoring, because the mesh is disconnecting.</summary>
    public sealed record Unwatch : ICommand;

    /// <summary>Allows or forbids fallback; answered with <see cref="Allowed"/> after all resulting commands have been sent.</summary>
    public sealed record Allow(bool IsAllowed) : ICommand
    {
        /// <summary>A sequence number that is returned in the reply.</summary>
        internal long Number { get; init; }
    }

    /// <summary>Reply to <see cref="Allow"/>: all resulting commands have been sent.</summary>
    public sealed record Allowed : IEvent
    {
        /// <summary>The sequence number of the command.</summary>
        internal long Number { get; init; }
    }

    /// <summary>The current fallback status of the peer.</summary>
    /// <param name="Status">The status that the application sees.</param>
    /// <param name="HubCount">The hub's count of peers in the home network; null if the hub does not count.</param>
    public sealed record Assessed(FallbackStatus Status, int? HubCount) : IEvent;

    /// <summary>Makes the mesh change its active network.</summary>
    /// <param name="Network">The network that is active from now on.</param>
    /// <param name="Reason">A human-readable reason.</param>
    /// <param name="Assessed">The fallback status after the switch.</param>
    /// <param name="Then">Commands for the networks. They are ordered after all earlier publications and before all later ones.</param>
    public sealed record Switched(NetworkName Network, string Reason, Assessed Assessed, ImmutableArray<NetworkProtocol.ICommand> Then) : IEvent;
}
