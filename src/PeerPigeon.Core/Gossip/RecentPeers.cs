using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A bounded set of peers whose entries expire. It keeps two generations.</summary>
internal sealed class RecentPeers
{
    private readonly TimeSpan _window;
    private readonly TwoGenerationSet<PeerIdentity> _peers;
    private MonotonicTime _rotatedAt;

    /// <summary>Creates an empty set.</summary>
    /// <param name="capacity">Peers per generation, at least 1.</param>
    /// <param name="window">The minimum time for which a peer is kept, unless too many are added. The maximum is twice as long.</param>
    /// <param name="now">The time at which the first generation begins.</param>
    public RecentPeers(int capacity, TimeSpan window, MonotonicTime now)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        _peers = new(capacity);
        _window = window;
        _rotatedAt = now;
    }

    /// <summary>Whether the peer was added recently.</summary>
    public bool Contains(PeerId peer, MonotonicTime now)
    {
        Expire(now);
        return _peers.Contains(peer);
    }

    /// <summary>Adds the peer, or renews its entry.</summary>
    public void Add(PeerId peer, MonotonicTime now)
    {
        Expire(now);
        if (_peers.IsYoungFull && !_peers.Young.Contains(peer))
        {
            _peers.Rotate();
            _rotatedAt = now;
        }

        _peers.Young.Add(peer);
    }

    /// <summary>Removes the peer.</summary>
    public void Remove(PeerId peer) => _peers.Remove(peer);

    private void Expire(MonotonicTime now)
    {
        for (var rotations = 0; rotations < 2 && now - _rotatedAt >= _window; rotations++)
        {
            _peers.Rotate();
            _rotatedAt += _window;
        }

        if (now - _rotatedAt >= _window)
            _rotatedAt = now;
    }
}
