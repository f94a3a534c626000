using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>One open link. <paramref name="Actor"/> is its <see cref="RemotePeerActor"/>.</summary>
internal sealed record LinkEntry(PeerId Peer, IActorRef Actor, ILink? Link = null, bool IsOutgoing = false, DateTimeOffset OpenedAt = default)
{
    /// <summary>Shared by all versions of this entry, which distinguishes an update from a new link to the same peer.</summary>
    public object Identity { get; } = new();

    public bool IsSealed { get; init; } = Link is { IsSealed: true };

    /// <summary>Null until the peer is identified, by its hello or by the hub's introduction.</summary>
    public ImmutableArray<string>? Capabilities { get; init; }

    public string? Agent { get; init; }

    public LinkRole Role { get; init; }
}

/// <summary>The role of the remote end of a link.</summary>
internal enum LinkRole
{
    /// <summary>A neighbour in the overlay.</summary>
    Peer,

    /// <summary>A member that serves this peer, which is a leaf.</summary>
    Uplink,

    /// <summary>A leaf that this peer serves.</summary>
    Leaf,
}
