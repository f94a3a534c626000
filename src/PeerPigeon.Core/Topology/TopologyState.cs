using System.Collections.Immutable;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The peers and links of one network of a mesh; changed only by <see cref="Topology"/>.</summary>
internal sealed record TopologyState
{
    /// <summary>The local peer.</summary>
    public required PeerId Self { get; init; }

    /// <summary>Discovered peers, linked or not.</summary>
    public ImmutableSortedDictionary<PeerId, KnownPeer> Known { get; init; } = ImmutableSortedDictionary<PeerId, KnownPeer>.Empty;

    /// <summary>Open links.</summary>
    public ImmutableSortedDictionary<PeerId, OpenLink> Links { get; init; } = ImmutableSortedDictionary<PeerId, OpenLink>.Empty;

    /// <summary>Handshakes in progress.</summary>
    public ImmutableSortedDictionary<PeerId, LinkAttempt> Attempts { get; init; } = ImmutableSortedDictionary<PeerId, LinkAttempt>.Empty;

    /// <summary>Peers that a neighbour asked us to link with, in place of the link that it gives up.</summary>
    public ImmutableSortedSet<PeerId> Handovers { get; init; } = [];

    /// <summary>The part of the network that our links reach.</summary>
    public required Component Component { get; init; }

    /// <summary>When the link count first exceeded the limit; null while it is within the limit.</summary>
    public MonotonicTime? CrowdedSince { get; init; }

    /// <summary>When a peer with enough links may next send an offer to a native peer; null: no full peer has refused.</summary>
    public MonotonicTime? NextSpareOffer { get; init; }

    /// <summary>The optional offers that failed since a link was last lost.</summary>
    internal int SpareFailures { get; init; }

    /// <summary>Whether the member list lacks members because it is full, so that a peer's absence from it means nothing.</summary>
    internal bool IsViewPartial { get; init; }

    /// <summary>Banned peers and the end of each ban. They misbehaved or had an idle link.</summary>
    public ImmutableSortedDictionary<PeerId, MonotonicTime> Shunned { get; init; } = ImmutableSortedDictionary<PeerId, MonotonicTime>.Empty;

    /// <summary>The state of <see cref="IdleLinkPolicy"/>.</summary>
    internal IdleLinkTimers IdleLinkTimers { get; init; }

    /// <summary>The number of link slots in use, by open links and pending handshakes.</summary>
    internal int UsedSlots
    {
        get
        {
            int taken = Links.Count;
            if (Attempts.IsEmpty)
                return taken;
            foreach ((PeerId peer, _) in Attempts)
                taken += Links.ContainsKey(peer) ? 0 : 1;
            return taken;
        }
    }

    /// <summary>The initial state, with no known peers.</summary>
    public static TopologyState Start(PeerId self, MonotonicTime now) => new() { Self = self, Component = Component.Alone(self, now) };
}

/// <summary>The capabilities that a remote peer has reported.</summary>
/// <param name="IsOurs">Whether it understands the frames between native peers.</param>
/// <param name="CanLink">Whether both peers support a common link type.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct PeerTraits(bool IsOurs, bool CanLink)
{
    /// <summary>A native peer that we can link with.</summary>
    public static PeerTraits Ours { get; } = new(IsOurs: true, CanLink: true);

    /// <summary>The union of two reports.</summary>
    public PeerTraits Or(PeerTraits other) => new(IsOurs || other.IsOurs, CanLink || other.CanLink);
}

/// <summary>A discovered peer, with its retry state.</summary>
/// <param name="Traits">What it can do.</param>
/// <param name="FirstHeard">When it was discovered, or when its link last closed.</param>
/// <param name="LastHeard">When it was last seen.</param>
/// <param name="RetryAt">The earliest time of the next offer.</param>
/// <param name="Failures">Handshakes that failed since the last success.</param>
internal sealed record KnownPeer(PeerTraits Traits, MonotonicTime FirstHeard, MonotonicTime LastHeard, MonotonicTime RetryAt, int Failures)
{
    /// <summary>Whether the hub or a neighbour introduced it. Otherwise it is unsolicited: it chose us.</summary>
    public bool IsIntroduced { get; init; }

    /// <summary>Whether the hub reported that its session ended, so that no offer can reach it.</summary>
    public bool IsAbsent { get; init; }

    /// <summary>Whether it is known to be in our component, from the member list or from its answer to a probe.</summary>
    internal bool IsInComponent { get; init; }
}

/// <summary>An open link.</summary>
/// <param name="IsOurs">Whether the remote understands the frames between native peers.</param>
/// <param name="OpenedAt">When it opened.</param>
/// <param name="IsRandom">Whether the peer was chosen randomly. Such a link is never evicted for distance.</param>
/// <param name="RemoteLinks">The link count that the remote peer reported, or null.</param>
/// <param name="Redundant">The last beacon that arrived on this link as a duplicate.</param>
internal sealed record OpenLink(bool IsOurs, MonotonicTime OpenedAt, bool IsRandom, int? RemoteLinks, FrameId? Redundant)
{
    /// <summary>Whether the remote peer made the offer.</summary>
    public bool IsIncoming { get; init; }

    /// <summary>Whether it is incoming and unsolicited: no hub or neighbour introduced the peer.</summary>
    public bool IsStranger { get; init; }

    /// <summary>The measurements by which <see cref="IdleLinkPolicy"/> rates the link.</summary>
    internal ForwardingStats Relay { get; init; }
}

/// <summary>A handshake in progress.</summary>
/// <param name="StartedAt">When the offer was made or accepted.</param>
/// <param name="IsOffer">Whether we made the offer.</param>
/// <param name="IsRandom">Whether the peer was chosen randomly.</param>
/// <param name="IsMerge">Whether it is to join two components.</param>
internal sealed record LinkAttempt(MonotonicTime StartedAt, bool IsOffer, bool IsRandom, bool IsMerge)
{
    /// <summary>Whether the offer is unsolicited: no hub or neighbour introduced the peer.</summary>
    public bool IsStranger { get; init; }
}

/// <summary>The part of a network that our links reach, named after its leader: the smallest id whose beacon arrives.</summary>
/// <param name="Leader">The smallest id received, or our own.</param>
/// <param name="HeardAt">When the leader's last beacon arrived, or when this peer became the leader.</param>
/// <param name="Beacon">The last beacon of the leader.</param>
/// <param name="Parent">The link that brought it first; null at the leader.</param>
/// <param name="NextBeacon">When this peer, as the leader, sends its next beacon; null before the first.</param>
/// <param name="NextProbe">When this peer, as the leader, next probes for another component; null before the first probe.</param>
/// <param name="Misses">The number of probes that reached this peer's own component since a link last opened or closed.</param>
internal sealed record Component(
    PeerId Leader, MonotonicTime HeardAt, FrameId? Beacon, PeerId? Parent, MonotonicTime? NextBeacon, MonotonicTime? NextProbe, int Misses)
{
    /// <summary>A component whose leader is not known, so that we lead it until a smaller id is received.</summary>
    public static Component Alone(PeerId self, MonotonicTime now) =>
        new(self, now, Beacon: null, Parent: null, NextBeacon: null, NextProbe: null, Misses: 0);

    /// <summary>When the last wake notice was sent or received; null if there was none, in which case beacons do not pause.</summary>
    internal MonotonicTime? WokeAt { get; init; }

    /// <summary>When beacons last resumed after a pause.</summary>
    internal MonotonicTime ResumedAt { get; init; }

    /// <summary>Whether something has changed here since the last wake notice.</summary>
    internal bool NeedsWake { get; init; }

    /// <summary>Until when we yield leadership although our id is smaller; null if we do not.</summary>
    internal MonotonicTime? YieldsUntil { get; init; }

    /// <summary>Whether we currently yield leadership.</summary>
    internal bool IsYielding(MonotonicTime now) => now < YieldsUntil;

    /// <summary>When this peer, as the leader, sends its next beacon.</summary>
    /// <remarks>Smaller ids send first, so most peers receive their leader's beacon before their own is due and never send one.</remarks>
    public MonotonicTime BeaconDue(TopologyRules rules)
    {
        Span<byte> id = stackalloc byte[PeerId.ByteLength];
        Leader.CopyTo(id);
        double place = ((id[0] << 8) | id[1]) / 65536.0;
        return NextBeacon ?? HeardAt + (rules.BeaconInterval * (0.5 + place));
    }

    /// <summary>When the leader, if it is another peer, has been silent for too long.</summary>
    internal MonotonicTime ExpiresAt(TopologyRules rules) => MonotonicTime.Later(HeardAt, ResumedAt) + rules.BeaconExpiry;

    /// <summary>Whether beacons have paused: one that began well after the last change has confirmed the leader.</summary>
    internal bool IsQuiet(TopologyRules rules, MonotonicTime now) =>
        !NeedsWake && Beacon is not null && now >= WokeAt + rules.BeaconPeriod && HeardAt >= WokeAt + (rules.BeaconInterval / 2) && !IsYielding(now);

    /// <summary>When this peer, as the leader, next probes for another component.</summary>
    public MonotonicTime ProbeDue(TopologyRules rules) => NextProbe ?? HeardAt + rules.MergeProbe;
}
