using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The messages between a hub's processes and the network entities. A member is identified by its peer id and the sending process.</summary>
internal static class NetworkMessages
{
    /// <summary>The sharding envelope for a message to a network's entity.</summary>
    public sealed record ToNetwork(NetworkName Network, IClusterMessage Message) : IClusterMessage;

    /// <summary>The sender has a new member, or a member with a new announcement.</summary>
    /// <param name="IsRejoin">Whether an existing member is being registered again, as after a restart of the entity.</param>
    public sealed record Join(PeerId Peer, Announcement Announcement, bool IsRejoin) : IClusterMessage;

    /// <summary>A member of the sender has left the network.</summary>
    /// <param name="Goodbye">The goodbye frame to forward to its contacts first; null if it sent none.</param>
    public sealed record Leave(PeerId Peer, ReadOnlyMemory<byte>? Goodbye) : IClusterMessage;

    /// <summary>
    /// A first signal between two members, routed through the entity, which makes them contacts. The sender learns the target's process from a
    /// <see cref="Reached"/> with the same number.
    /// </summary>
    public sealed record Relay(PeerId From, PeerId Target, ReadOnlyMemory<byte> Frame, long Number) : IClusterMessage;

    /// <summary>Adds a peer to the network's counts, because it is in the network or has its home there.</summary>
    public sealed record AddPresence(PeerId Peer, NetworkName Active, NetworkName Home, bool WantsCounts, bool IsRejoin) : IClusterMessage
    {
        public bool TakesCoarseCounts { get; init; }
    }

    /// <summary>Removes a peer from the network's counts.</summary>
    public sealed record RemovePresence(PeerId Peer) : IClusterMessage;

    /// <summary>
    /// All peers that the sender has in the network. The entity removes the sender's other peers, whose <see cref="Leave"/> or
    /// <see cref="RemovePresence"/> was lost with a connection.
    /// </summary>
    public sealed record Roster(ImmutableArray<PeerId> Peers) : IClusterMessage;

    /// <summary>
    /// From the entity to a process that is new to it or registers members again: the entity may lack that process's other members.
    /// </summary>
    public sealed record Acknowledged(NetworkName Network) : IClusterMessage;

    /// <summary>From the entity: a frame for a session of the receiver.</summary>
    public sealed record Deliver(PeerId Peer, ReadOnlyMemory<byte> Frame) : IClusterMessage;

    /// <summary>From the entity: a member is now at another process.</summary>
    public sealed record Moved(PeerId Peer) : IClusterMessage;

    /// <summary>From the entity, right after a signal: asks the target's process to send <see cref="Reached"/> to the signal's origin.</summary>
    public sealed record Confirm(PeerId From, PeerId Target, long Number) : IClusterMessage;

    /// <summary>A signal has reached its target at the sender. Later ones can be sent there directly.</summary>
    public sealed record Reached(PeerId From, PeerId Target, long Number) : IClusterMessage;

    /// <summary>A later signal between two members, sent directly from process to process.</summary>
    public sealed record Signal(PeerId From, PeerId Target, ReadOnlyMemory<byte> Frame) : IClusterMessage;

    /// <summary>Returns an undeliverable signal: the process does not know its target, or the entity does not know its sender.</summary>
    public sealed record Undeliverable(PeerId From, PeerId Target, ReadOnlyMemory<byte> Frame) : IClusterMessage;
}
