using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The open links of one router, by id: what goes to several neighbours goes out in this order.</summary>
internal sealed class Neighbours
{
    // Who has not said by then that it is a native peer is none.
    public static readonly TimeSpan Greeting = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, WayNeighbour[]> _takers = new(StringComparer.Ordinal);      // by routed subtype
    private readonly Neighbour?[] _bySlot = new Neighbour?[LinkSet.Slots];
    private Neighbour[] _all = [];

    public int Count => _all.Length;

    /// <summary>As they are now; a link that opens or ends meanwhile changes nothing here.</summary>
    public ReadOnlySpan<Neighbour> All => _all;

    /// <summary>The slots of those that take ids.</summary>
    public LinkSet Slots { get; private set; }

    /// <summary>Whether every native neighbour knows signatures that frames share. Legacy neighbours check none.</summary>
    public bool AllShareSignatures(DateTimeOffset now) =>
        !Array.Exists(_all, neighbour => !neighbour.SharesSignatures && (neighbour.IsNative || now - neighbour.Since < Greeting));

    public Neighbour? Find(PeerId peer)
    {
        foreach (Neighbour neighbour in _all)
        {
            if (neighbour.Peer == peer)
                return neighbour;
        }

        return null;
    }

    /// <summary>Whose slot it is; null: it is free, or <see cref="LinkSet.None"/>.</summary>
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

    /// <summary>Whether it is a neighbour that said what it understands.</summary>
    public bool IsNative(PeerId peer) => Find(peer) is { IsNative: true };

    /// <summary>Whether it is a neighbour that tells what becomes of a routed frame.</summary>
    public bool Tells(PeerId peer) => Find(peer) is { Tells: true };

    /// <summary>A link opened.</summary>
    public void Add(Neighbour added)
    {
        int place = Array.FindIndex(_all, known => added.Peer < known.Peer);
        _all = place < 0 ? [.. _all, added] : [.. _all[..place], added, .. _all[place..]];
        _takers.Clear();
    }

    /// <summary>A link ended. Its slot will be another's.</summary>
    /// <returns>Who it was; null: there was no link.</returns>
    public Neighbour? Remove(PeerId peer)
    {
        if (Find(peer) is not { } removed)
            return null;
        _all = [.. _all.Where(other => other != removed)];
        _takers.Clear();
        if (removed.Slot != LinkSet.None)
        {
            _bySlot[removed.Slot] = null;
            Slots = Slots.Without(removed.Slot);
        }

        return removed;
    }

    /// <summary>A neighbour says what it understands.</summary>
    /// <returns>The neighbour, if it takes ids from now on.</returns>
    public Neighbour? Mark(PeerId peer, ImmutableArray<string> capabilities)
    {
        if (Find(peer) is not { } neighbour)
            return null;
        neighbour.Mark(capabilities);
        _takers.Clear();
        if (neighbour.Slot != LinkSet.None || !neighbour.Takes(Capabilities.LazyGossip) || (neighbour.Slot = Slots.FirstFree()) == LinkSet.None)
            return null;
        Slots = Slots.With(neighbour.Slot);
        _bySlot[neighbour.Slot] = neighbour;
        return neighbour;
    }

    /// <summary>Whom a routed frame of this kind may be given to.</summary>
    public WayNeighbour[] Takers(string subtype)
    {
        // Asked for every frame that is passed on, and the same until a link comes, goes, or says what it understands.
        if (!_takers.TryGetValue(subtype, out WayNeighbour[]? takers))
        {
            string? capability = Subtypes.CapabilityFor(subtype);
            _takers.Add(
                subtype,
                takers = [
                    .. _all.Where(neighbour => neighbour.Takes(capability)).Select(neighbour => new WayNeighbour(neighbour.Peer, neighbour.Tells))]);
        }

        return takers;
    }

    /// <summary>Tells a neighbour what becomes of a routed frame that it brought, if it knows such words.</summary>
    public void TellOfForward(PeerId peer, LinkControl notice)
    {
        if (Find(peer) is { Tells: true } neighbour)
            neighbour.Tell(notice);
    }
}
