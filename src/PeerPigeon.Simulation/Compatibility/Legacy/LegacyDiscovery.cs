using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Tracks the peers that a simulated legacy peer has discovered, and decides which of them to offer links to.</summary>
internal sealed class LegacyDiscovery
{
    private const int MinPeers = 2;
    private static readonly TimeSpan KnownFor = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan IsolatedRetry = TimeSpan.FromMilliseconds(500);

    private readonly PeerId _self;
    private readonly LegacyLinks _links;
    private readonly LegacyTimers _timers;
    private readonly Random _random;
    private readonly SortedDictionary<PeerId, DateTimeOffset> _known = [];
    private int _optimise;

    /// <summary>Starts with no known peers.</summary>
    public LegacyDiscovery(PeerId self, LegacyLinks links, LegacyTimers timers, Random random)
    {
        _self = self;
        _links = links;
        _timers = timers;
        _random = random;
        links.Opened += OnOpened;
        links.GivenUp += peer => _known.Remove(peer);
        links.Isolated += OnIsolated;
    }

    public void Discover(PeerId peer)
    {
        if (peer == _self || !_known.TryAdd(peer, _timers.Now))
            return;
        if (!_links.IsAttempting(peer) && ShouldInitiate(peer) && _links.All.Count < LegacyLinks.MaxPeers)
            _links.Offer(peer);
        int optimisation = ++_optimise;
        _timers.After(TimeSpan.FromMilliseconds(_random.Next(10_000, 15_001)), () =>
        {
            if (optimisation == _optimise)
                Optimise();
        });
    }

    /// <summary>The peer left its network.</summary>
    public void Forget(PeerId peer)
    {
        _known.Remove(peer);
        _links.Forget(peer);
        _links.Drop(peer, "left network");
    }

    /// <summary>The peer refused our offer: another is tried.</summary>
    public void TakeRejection(PeerId by)
    {
        _links.TakeRejection(by);
        if (_links.HasOpen)
            _timers.After(TimeSpan.FromSeconds(1), Optimise);
        else if (Nearest(_known.Keys.Where(peer => peer != by && _links.IsFree(peer))).Take(1).ToArray() is [var next])
            _links.Offer(next);
    }

    /// <summary>Offers links while fewer than the minimum are open.</summary>
    public void KeepFloor()
    {
        int missing = LegacyLinks.Floor - _links.OpenCount;
        if (missing <= 0)
            return;
        foreach (PeerId peer in Nearest(_known.Keys.Where(_links.IsFree)).Take(missing).ToArray())
            _links.Offer(peer);
    }

    /// <summary>Forgets peers that have not been seen for five minutes.</summary>
    public void RemoveExpired()
    {
        foreach (PeerId old in _known.Where(entry => _timers.Now - entry.Value > KnownFor).Select(entry => entry.Key).ToArray())
        {
            _known.Remove(old);
            _links.Forget(old);
        }
    }

    public void Clear() => _known.Clear();

    private bool ShouldInitiate(PeerId target)
    {
        if (target < _self)
            return true;
        if (_links.HasOpen)
            return false;
        return (_known.Keys.All(peer => peer > _self) && Nearest(_known.Keys).Take(3).Contains(target)) || _links.AttemptCount >= 2;
    }

    private IEnumerable<PeerId> Nearest(IEnumerable<PeerId> peers) => peers.Order(new NearestFirst(_self));

    private void Optimise()
    {
        PeerId[] candidates = [.. Nearest(_known.Keys.Where(peer => _links.IsFree(peer) && ShouldInitiate(peer)))];
        int open = _links.OpenCount;
        int wanted = open < MinPeers ? Math.Max(1, MinPeers - open) : open < LegacyLinks.MaxPeers ? 1 : 0;
        foreach (PeerId peer in candidates.Take(wanted))
            _links.Offer(peer);
    }

    private void OnOpened(PeerId peer)
    {
        if (_known.ContainsKey(peer))
            _known[peer] = _timers.Now;
    }

    private void OnIsolated() => _timers.After(IsolatedRetry, () =>
    {
        if (!_links.HasOpen)
            Optimise();
    });
}
