using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The bounded table of peers that <see cref="HomeCensus"/> tracks individually, in insertion order.</summary>
/// <param name="self">The local peer, which is never added.</param>
/// <param name="former">The local peer's previous ids, which are not added either.</param>
internal sealed class HomePeerTable(PeerId self, IReadOnlySet<PeerId> former)
{
    private readonly Dictionary<PeerId, HomePeer> _byId = [];
    private readonly List<HomePeer> _inOrder = [];

    public IReadOnlyList<HomePeer> Peers => _inOrder;

    /// <summary>Unknown ids that were not remembered because there are too many.</summary>
    public long Overflows { get; private set; }

    public HomePeer? Find(PeerId peer) => _byId.GetValueOrDefault(peer);

    /// <summary>Returns a peer's entry, creating it if needed; null for the local peer or if the table is full.</summary>
    /// <param name="isLinked">Whether a link to it opened. Linked peers are few and always added, evicting an unlinked one if needed.</param>
    public HomePeer? FindOrAdd(PeerId peer, MonotonicTime now, bool isLinked = false)
    {
        if (peer.SameBytes(self) || former.Any(peer.SameBytes))
            return null;
        if (Find(peer) is { } known)
            return known;
        if (_byId.Count >= HomeCensus.MostTracked)
            Forget(entry => entry.IsIdle(now), HomeCensus.MostTracked);
        if (_byId.Count >= HomeCensus.MostTracked)
        {
            Overflows++;
            if (!isLinked)
                return null;
            Forget(entry => !entry.IsLinked, atMost: 1);
        }

        var added = new HomePeer(peer, now);
        _byId.Add(peer, added);
        _inOrder.Add(added);
        return added;
    }

    private void Forget(Func<HomePeer, bool> which, int atMost)
    {
        foreach (HomePeer forgotten in _inOrder.Where(which).Take(atMost).ToArray())
        {
            _inOrder.Remove(forgotten);
            _byId.Remove(forgotten.Id);
        }
    }
}
