using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The peers that the census remembers one by one, in the order in which they were heard of. Bounded.</summary>
/// <param name="self">Who is never on it.</param>
/// <param name="former">Ids that this peer had before; nor are they.</param>
internal sealed class HomeRoll(PeerId self, IReadOnlySet<PeerId> former)
{
    private readonly Dictionary<PeerId, HomePeer> _byId = [];
    private readonly List<HomePeer> _inOrder = [];

    public IReadOnlyList<HomePeer> Peers => _inOrder;

    /// <summary>Unknown ids that were not remembered because there are too many.</summary>
    public long Overflows { get; private set; }

    public HomePeer? Find(PeerId peer) => _byId.GetValueOrDefault(peer);

    /// <summary>The entry of a peer, a new one if need be; null for ourselves, and if there is no room.</summary>
    /// <param name="peer">Who.</param>
    /// <param name="now">The time.</param>
    /// <param name="isLinked">Whether a link to it opened. Links are few and always remembered, if need be in place of somebody without one.</param>
    public HomePeer? FindOrAdd(PeerId peer, DateTimeOffset now, bool isLinked = false)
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
