using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The members that a peer links with while the network's servers are down: those that it has work for, and those in its LAN.</summary>
/// <remarks>The hub does not announce the return of such a member, so a failed offer is repeated until a server is back.</remarks>
internal sealed class WantedLinks
{
    private const int Capacity = 64;

    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(5), MaxRetry = TimeSpan.FromMinutes(10);

    private readonly SortedDictionary<PeerIdentity, Want> _wants = [];
    private readonly SortedSet<PeerIdentity> _lan = [];

    public bool IsEmpty => _wants.Count == 0;

    public bool IsInLan(PeerId peer) => _lan.Contains(peer);

    /// <summary>Records a new demand, which ends the pause after a failure. The oldest demand gives way if there is no room.</summary>
    public void Add(PeerId peer, MonotonicTime now)
    {
        _wants[peer] = new(now, now, Failures: 0);
        if (_wants.Count > Capacity)
            _wants.Remove(_wants.MinBy(want => (_lan.Contains(want.Key), want.Value.Since)).Key);
    }

    /// <summary>Records that a session with a member in the LAN has opened or closed.</summary>
    public void OnLan(PeerId peer, bool isPresent, MonotonicTime now)
    {
        if (isPresent && _lan.Add(peer))
            Add(peer, now);
        else if (!isPresent && _lan.Remove(peer))
            _wants.Remove(peer);
    }

    public void OnPresent(PeerId peer, MonotonicTime now)
    {
        if (_wants.TryGetValue(peer, out Want want))
            _wants[peer] = want with { RetryAt = now, Failures = 0 };
    }

    /// <summary>Meets a demand. Whatever still has work for the member renews it when the link closes.</summary>
    /// <returns>Whether the member was wanted.</returns>
    public bool OnOpened(PeerId peer, MonotonicTime now)
    {
        bool wasWanted = _wants.Remove(peer);
        if (_lan.Contains(peer))
            _wants[peer] = new(now, now + FirstRetry, Failures: 0);
        return wasWanted;
    }

    public void OnOffered(PeerId peer, MonotonicTime now)
    {
        Want want = _wants[peer];
        _wants[peer] = want with { RetryAt = now + Handshakes.Backoff(FirstRetry, want.Failures, MaxRetry), Failures = want.Failures + 1 };
    }

    /// <summary>Forgets the demands, because a server carries the traffic again.</summary>
    public void OnServed(MonotonicTime now)
    {
        _wants.Clear();
        foreach (PeerIdentity peer in _lan)
            Add(peer.Id, now);
    }

    /// <summary>The wanted members, each with the time of its next offer. The latest demand comes first.</summary>
    public IEnumerable<(PeerId Peer, MonotonicTime Due)> All() =>
        _wants.OrderByDescending(want => want.Value.Since).Select(want => (want.Key.Id, want.Value.RetryAt));

    private readonly record struct Want(MonotonicTime Since, MonotonicTime RetryAt, int Failures);
}
