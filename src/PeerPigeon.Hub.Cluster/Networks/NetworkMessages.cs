using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>What processes of a hub say about the members of a network. Whose member is meant follows from its id and from who speaks.</summary>
internal static class NetworkMessages
{
    /// <summary>To the entity of a network.</summary>
    public sealed record ToNetwork(NetworkName Network, IClusterMessage Message) : IClusterMessage;

    /// <summary>The sender has a new member, or one that said something new of itself.</summary>
    /// <param name="Peer">Who.</param>
    /// <param name="Announcement">What it said.</param>
    /// <param name="IsAgain">Whether it was a member before, and the entity has begun anew since.</param>
    public sealed record Join(PeerId Peer, Announcement Announcement, bool IsAgain) : IClusterMessage;

    /// <param name="Peer">Who leaves.</param>
    /// <param name="Goodbye">What its acquaintances are to get first; null: it said nothing.</param>
    public sealed record Leave(PeerId Peer, ReadOnlyMemory<byte>? Goodbye) : IClusterMessage;

    /// <summary>
    /// The first signal of a member to another. Both then know each other, and the sender hears where the other is. The number comes back to it.
    /// </summary>
    public sealed record Relay(PeerId From, PeerId Target, ReadOnlyMemory<byte> Frame, long Number) : IClusterMessage;

    /// <summary>Somebody counts in the network, being in it or having its home there.</summary>
    public sealed record Seat(PeerId Peer, NetworkName Active, NetworkName Home, bool WantsCounts, bool IsAgain) : IClusterMessage;

    /// <summary>Somebody does not count in the network any more.</summary>
    public sealed record Unseat(PeerId Peer) : IClusterMessage;

    /// <summary>
    /// All peers that the sender has in the network. The entity removes the sender's other peers, whose <see cref="Leave"/> or
    /// <see cref="Unseat"/> was lost with a connection.
    /// </summary>
    public sealed record Roster(ImmutableArray<PeerId> Peers) : IClusterMessage;

    /// <summary>From the entity to a process that it has not heard of before: it has members of nobody else there.</summary>
    public sealed record Begun(NetworkName Network) : IClusterMessage;

    /// <summary>From the entity: a frame for a session of the receiver.</summary>
    public sealed record Deliver(PeerId Peer, ReadOnlyMemory<byte> Frame) : IClusterMessage;

    /// <summary>From the entity: a member is elsewhere now than it was.</summary>
    public sealed record Moved(PeerId Peer) : IClusterMessage;

    /// <summary>From the entity, right behind a signal: whoever gets this tells the sender where the target is.</summary>
    public sealed record Confirm(PeerId From, PeerId Target, long Number) : IClusterMessage;

    /// <summary>The target of a signal is at the sender. Later ones may go there at once.</summary>
    public sealed record Reached(PeerId From, PeerId Target, long Number) : IClusterMessage;

    /// <summary>A later signal of a member to another, from process to process.</summary>
    public sealed record Signal(PeerId From, PeerId Target, ReadOnlyMemory<byte> Frame) : IClusterMessage;

    /// <summary>A signal comes back: the target, or for the entity the member that it is from, is not known there.</summary>
    public sealed record Astray(PeerId From, PeerId Target, ReadOnlyMemory<byte> Frame) : IClusterMessage;
}
