using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The links and handshakes of the leaves that a member serves. They are not part of the overlay, and have a limit of their own.</summary>
internal sealed class ServedLeaves(int capacity, TimeSpan attemptTimeout)
{
    private readonly SortedDictionary<PeerId, MonotonicTime> _attempts = [];
    private readonly SortedSet<PeerId> _links = [];

    public IReadOnlySet<PeerId> Links => _links;

    public IEnumerable<PeerId> Attempts => _attempts.Keys;

    /// <summary>When the oldest handshake times out; null if there is none.</summary>
    public MonotonicTime? NextDeadline => _attempts.Count == 0 ? null : _attempts.Values.Min() + attemptTimeout;

    public bool IsAttempt(PeerId peer) => _attempts.ContainsKey(peer);

    /// <returns>False if there is no room.</returns>
    public bool TryAccept(PeerId peer, MonotonicTime now)
    {
        if (!_links.Contains(peer) && !_attempts.ContainsKey(peer) && _links.Count + _attempts.Count >= capacity)
            return false;
        _attempts[peer] = now;
        return true;
    }

    /// <returns>False if the peer had no handshake as a leaf.</returns>
    public bool OnOpened(PeerId peer)
    {
        if (!_attempts.Remove(peer))
            return false;
        _links.Add(peer);
        return true;
    }

    /// <returns>False if the peer had no handshake as a leaf.</returns>
    public bool OnFailed(PeerId peer) => _attempts.Remove(peer);

    public void OnClosed(PeerId peer) => _links.Remove(peer);

    /// <summary>Gives up the handshakes that have timed out.</summary>
    public ImmutableArray<TopologyEffect> Expire(MonotonicTime now)
    {
        PeerId[] stale = [.. _attempts.Where(attempt => now - attempt.Value >= attemptTimeout).Select(attempt => attempt.Key)];
        Array.ForEach(stale, peer => _attempts.Remove(peer));
        return [.. stale.Select(peer => new TopologyEffect.Abandon(peer, LinkReasons.Timeout))];
    }
}
