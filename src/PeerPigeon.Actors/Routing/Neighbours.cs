using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The open links of one router, sorted by peer id. A frame for several neighbours is sent in this order.</summary>
internal sealed class Neighbours
{
    // A neighbour that has not identified itself as native within this time counts as a legacy peer.
    public static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, WayNeighbour[]> _candidates = new(StringComparer.Ordinal);      // by routed subtype
    private readonly Neighbour?[] _bySlot = new Neighbour?[LinkSet.Slots];
    private readonly Dictionary<PeerId, Neighbour> _byPeer = [];
    private Neighbour[] _all = [];

    public int Count => _all.Length;

    public bool HasLegacy => Array.Exists(_all, neighbour => !neighbour.IsNative);

    /// <summary>A snapshot, unaffected by links that open or close later.</summary>
    public ReadOnlySpan<Neighbour> All => _all;

    /// <summary>The slots of the neighbours that support lazy gossip.</summary>
    public LinkSet Slots { get; private set; }

    public Neighbour? Find(PeerId peer) => _byPeer.GetValueOrDefault(peer);

    /// <summary>The neighbour in a slot, or null if the slot is free or <see cref="LinkSet.None"/>.</summary>
    public Neighbour? InSlot(int slot) => slot == LinkSet.None ? null : _bySlot[slot];

    /// <summary>The id under which a peer is linked; null if it is no neighbour.</summary>
    public PeerId? SpellingOf(PeerIdentity peer) => (Find(peer.Id) ?? Array.Find(_all, neighbour => neighbour.Peer == peer))?.Peer;

    /// <summary>Whether a link under this id, in any spelling, is not sealed.</summary>
    public bool HasUnsealedLink(PeerIdentity peer)
    {
        foreach (Neighbour neighbour in _all)
        {
            if (!neighbour.IsSealed && neighbour.Peer == peer)
                return true;
        }

        return false;
    }

    public bool Contains(PeerId peer) => Find(peer) is not null;

    /// <summary>Whether the peer is a neighbour that has declared its capabilities.</summary>
    public bool IsNative(PeerId peer) => Find(peer) is { IsNative: true };

    /// <summary>Whether the peer is a neighbour that acknowledges or refuses each routed frame.</summary>
    public bool AcksHops(PeerId peer) => Find(peer) is { AcksHops: true };

    /// <summary>A link opened.</summary>
    public void Add(Neighbour added)
    {
        int place = Array.FindIndex(_all, known => added.Peer < known.Peer);
        _all = place < 0 ? [.. _all, added] : [.. _all[..place], added, .. _all[place..]];
        _byPeer[added.Peer] = added;
        _candidates.Clear();
    }

    /// <summary>Removes a closed link and frees its slot for reuse.</summary>
    /// <returns>The removed neighbour, or null if there was no link.</returns>
    public Neighbour? Remove(PeerId peer)
    {
        if (Find(peer) is not { } removed)
            return null;
        _all = [.. _all.Where(other => other != removed)];
        _byPeer.Remove(peer);
        _candidates.Clear();
        if (removed.Slot != LinkSet.None)
        {
            _bySlot[removed.Slot] = null;
            Slots = Slots.Without(removed.Slot);
        }

        return removed;
    }

    /// <summary>Stores a neighbour's capabilities, and assigns a slot if it supports lazy gossip.</summary>
    /// <returns>The neighbour if it begins lazy gossip now, otherwise null.</returns>
    public Neighbour? SetCapabilities(PeerId peer, ImmutableArray<string> capabilities)
    {
        if (Find(peer) is not { } neighbour)
            return null;
        bool wasLazy = neighbour.UsesLazyGossip;
        neighbour.SetCapabilities(capabilities);
        _candidates.Clear();
        if (neighbour.Role == LinkRole.Leaf)
            return wasLazy ? null : neighbour;
        if (neighbour.Slot != LinkSet.None || !neighbour.Supports(Capabilities.LazyGossip))
            return null;

        neighbour.Slot = Slots.FirstFree();
        if (neighbour.Slot == LinkSet.None)
            return null;
        Slots = Slots.With(neighbour.Slot);
        _bySlot[neighbour.Slot] = neighbour;
        return neighbour;
    }

    /// <summary>The neighbours that can be the next hop of a routed frame of this subtype for another member. Leaves cannot.</summary>
    public WayNeighbour[] NextHopCandidates(string subtype)
    {
        // Cached: needed for every forwarded frame, and changes only when a link opens, closes or declares capabilities.
        if (!_candidates.TryGetValue(subtype, out WayNeighbour[]? candidates))
        {
            string? capability = Subtypes.CapabilityFor(subtype);
            _candidates.Add(
                subtype,
                candidates = [
                    .. _all.Where(neighbour => neighbour.Role != LinkRole.Leaf && neighbour.Supports(capability))
                    .Select(neighbour => new WayNeighbour(neighbour.Peer, neighbour.AcksHops))]);
        }

        return candidates;
    }

    /// <summary>Sends the acknowledgement or refusal of a routed frame to the previous hop, if it supports them.</summary>
    public void SendHopReply(PeerId peer, LinkControl notice)
    {
        if (Find(peer) is { AcksHops: true } neighbour)
            neighbour.SendControl(notice);
    }
}
