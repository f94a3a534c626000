using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The link policy of a leaf: which members serve it, and when it has to take part in the overlay instead.</summary>
/// <remarks>
/// A leaf keeps two uplinks. It uses servers if it can reach any, and otherwise ordinary members. Without an uplink it waits for a while, because a
/// server may be restarting. In a network that has never had a server, it then acts as an ordinary member until an uplink opens.
/// </remarks>
internal sealed class Uplinks(TopologyRules rules, MonotonicTime startedAt)
{
    /// <summary>The longest time that a leaf stays without links before it acts as an ordinary member.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private const int Wanted = 2;

    // The pause before the next offer to a listed server is at most this fraction of the time for which offers have failed.
    private const int UnservedPauseDivisor = 720, SparePauseDivisor = 48;

    // Forming an overlay costs every leaf the announcements of all others, so a larger network waits longer for its server.
    private static readonly TimeSpan MinWait = TimeSpan.FromSeconds(2), WaitPerMember = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PromptRetryCap = TimeSpan.FromSeconds(8), ServerRetryCap = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan IdleRetryCap = TimeSpan.FromHours(1), RelayedRetry = TimeSpan.FromHours(12);

    // The hub introduces a server when it returns, so offers to an absent one only cover a lost introduction.
    private static readonly TimeSpan AbsentRetry = TimeSpan.FromMinutes(20);

    // A link often opens through the relay and then moves to a direct path. Later changes are rare, so the checks back off.
    private static readonly TimeSpan FirstPathCheck = TimeSpan.FromSeconds(20), PathCheckCap = TimeSpan.FromMinutes(10);

    private readonly SortedDictionary<PeerId, Candidate> _candidates = [];
    private readonly SortedDictionary<PeerId, MonotonicTime> _attempts = [];
    private readonly SortedSet<PeerId> _links = [];
    private MonotonicTime _unlinkedAt = startedAt;
    private MonotonicTime _nextPathCheck;
    private int _pathChecks;
    private bool _wasLinked;

    /// <summary>Whether the leaf has waited for an uplink in vain, and so accepts ordinary links.</summary>
    public bool IsStandalone { get; private set; }

    /// <summary>The number of peers in the network, as far as it is known.</summary>
    public int NetworkSize { get; set; }

    public IReadOnlySet<PeerId> Links => _links;

    public IEnumerable<PeerId> ServerLinks => _links.Where(IsServer);

    public IEnumerable<PeerId> Attempts => _attempts.Keys;

    public bool IsCandidate(PeerId peer) => _candidates.ContainsKey(peer);

    public bool IsAttempt(PeerId peer) => _attempts.ContainsKey(peer);

    /// <summary>Whether the offer to a peer was sent while it was not connected to the hub.</summary>
    public bool IsUndeliverable(PeerId peer) => _attempts.ContainsKey(peer) && _candidates[peer].IsAbsent;

    /// <summary>Records a peer that can serve leaves.</summary>
    /// <param name="isServer">Whether it is a server; null if that is not known.</param>
    public void Add(PeerId peer, bool? isServer)
    {
        if (!_candidates.TryGetValue(peer, out Candidate? candidate))
        {
            if (_candidates.Count >= rules.KnownPeers && !TryEvict(isServer == true))
                return;
            _candidates[peer] = candidate = new();
        }

        candidate.IsServer = isServer ?? candidate.IsServer;
    }

    /// <summary>Records that a peer has just connected, so that earlier failures no longer count.</summary>
    public void OnPresent(PeerId peer, MonotonicTime now)
    {
        if (_candidates.TryGetValue(peer, out Candidate? candidate))
        {
            candidate.Failures = 0;
            candidate.RetryAt = MonotonicTime.Earlier(candidate.RetryAt, now + rules.RetryBase);
            candidate.IsAbsent = false;
        }
    }

    /// <summary>Records a server of the member list.</summary>
    public void OnServer(PeerId peer, long incarnation, MonotonicTime now)
    {
        Add(peer, isServer: true);
        if (!_candidates.TryGetValue(peer, out Candidate? candidate) || candidate.Incarnation == incarnation)
            return;
        candidate.Incarnation = incarnation;
        OnPresent(peer, now);
    }

    /// <summary>Records that a peer has left the hub or the network. It is introduced again when it returns.</summary>
    public void OnAbsent(PeerId peer)
    {
        if (_candidates.TryGetValue(peer, out Candidate? candidate))
            candidate.IsAbsent = true;
    }

    /// <summary>Forgets which servers are present, because a new hub session introduces them again.</summary>
    /// <param name="isElsewhere">Whether a server is present on another path.</param>
    public void OnHubJoined(Func<PeerId, bool> isElsewhere)
    {
        foreach (PeerId server in _candidates.Keys.Where(peer => IsServer(peer) && !_links.Contains(peer) && !isElsewhere(peer)))
            OnAbsent(server);
    }

    public void OnOpened(PeerId peer, MonotonicTime now)
    {
        _attempts.Remove(peer);
        _links.Add(peer);
        OnPresent(peer, now);
        IsStandalone = false;
        _wasLinked = true;
        _nextPathCheck = now + FirstPathCheck;
        _pathChecks = 0;
    }

    /// <summary>Records a closed link. A lost one counts as a failure, because the hub still lists a peer that has lost power.</summary>
    public void OnClosed(PeerId peer, bool isLost, MonotonicTime now)
    {
        if (!_links.Remove(peer))
            return;
        if (_candidates.TryGetValue(peer, out Candidate? closed))
        {
            closed.Failures = isLost ? 1 : 0;
            closed.FailingSince = now;
            closed.RetryAt = MonotonicTime.Later(closed.RetryAt, now + rules.RetryBase);
        }

        if (_links.Count > 0)
            return;
        _unlinkedAt = now;
        foreach (Candidate candidate in _candidates.Values)
        {
            candidate.Failures = Math.Min(candidate.Failures, 1);
            candidate.RetryAt = MonotonicTime.Earlier(candidate.RetryAt, now + rules.RetryBase);
        }
    }

    public void OnFailed(PeerId peer, string reason, Random random, MonotonicTime now)
    {
        if (!_attempts.Remove(peer) || !_candidates.TryGetValue(peer, out Candidate? candidate))
            return;

        candidate.FailingSince = candidate.Failures == 0 ? now : candidate.FailingSince;
        TimeSpan failing = now - candidate.FailingSince;
        TimeSpan cap = candidate.IsServer != true || reason == LinkReasons.Removed ? IdleRetryCap
            : _links.Count > 0 ? Clamp(failing / SparePauseDivisor, ServerRetryCap, IdleRetryCap)
            : candidate.IsAbsent ? Clamp(failing / SparePauseDivisor, PromptRetryCap, ServerRetryCap)
            : Clamp(failing / UnservedPauseDivisor, PromptRetryCap, ServerRetryCap);
        TimeSpan pause = Handshakes.Backoff(rules.RetryBase, candidate.Failures++, cap);
        pause = candidate is { IsAbsent: true, Failures: > 2 } ? AbsentRetry : pause;
        candidate.RetryAt = now + (pause * (0.5 + (random.NextDouble() / 2)));
    }

    /// <summary>Returns the offers to make, and the handshakes and links to end.</summary>
    /// <param name="mayOffer">Whether offers are allowed now.</param>
    /// <param name="isBusy">Whether a peer cannot get an offer now.</param>
    /// <param name="isRelayed">Whether the link to a peer runs through a relay.</param>
    /// <param name="random">Chooses among equal candidates.</param>
    public ImmutableArray<TopologyEffect> Decide(
        bool mayOffer, Func<PeerId, bool> isBusy, Func<PeerId, bool> isRelayed, Random random, MonotonicTime now)
    {
        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        foreach (PeerId peer in _attempts.Where(attempt => now - attempt.Value >= rules.AttemptTimeout).Select(attempt => attempt.Key).ToArray())
        {
            effects.Add(new TopologyEffect.Abandon(peer, LinkReasons.Timeout));
            OnFailed(peer, LinkReasons.Timeout, random, now);
        }

        int servers = _links.Count(IsServer);
        PeerId[] surplus = [.. _links.OrderByDescending(IsServer).Skip(servers > 0 ? Math.Min(servers, Wanted) : Wanted)];
        effects.AddRange(surplus.Select(peer => new TopologyEffect.Close(peer, LinkReasons.Leaf, Notify: false)));
        if (surplus.Length == 0 && now >= _nextPathCheck && TakeRelayedSpare(isRelayed, now) is { } relayed)
            effects.Add(new TopologyEffect.Close(relayed, LinkReasons.Leaf, Notify: false));

        while (mayOffer && Sought().Where(peer => _candidates[peer].RetryAt <= now && !isBusy(peer)).ToArray() is { Length: > 0 } ready)
        {
            PeerId[] best = Array.FindAll(ready, peer => Rank(peer) == ready.Min(Rank));
            PeerId chosen = best[random.Next(best.Length)];
            _attempts[chosen] = now;
            effects.Add(new TopologyEffect.Offer(chosen, LinkNeed.Uplink));
        }

        IsStandalone |= now >= StandaloneAt();
        return effects.DrainToImmutable();
    }

    /// <summary>When <see cref="Decide"/> is due if no event arrives; null if never.</summary>
    public MonotonicTime? NextDeadline(bool mayOffer) => _attempts.Values.Select(started => (MonotonicTime?)(started + rules.AttemptTimeout))
        .Concat(mayOffer ? Sought().Select(peer => (MonotonicTime?)_candidates[peer].RetryAt) : [])
        .Append(StandaloneAt())
        .Append(_links.Count == Wanted ? _nextPathCheck : null)
        .Min();

    private static TimeSpan Clamp(TimeSpan time, TimeSpan min, TimeSpan max) => TimeSpan.FromTicks(Math.Clamp(time.Ticks, min.Ticks, max.Ticks));

    // The keepalives of a relayed link cost more than twice those of a direct one, which a spare is not worth.
    private PeerId? TakeRelayedSpare(Func<PeerId, bool> isRelayed, MonotonicTime now)
    {
        _nextPathCheck = now + Handshakes.Backoff(FirstPathCheck, _pathChecks++, PathCheckCap);
        if (_links.Count < Wanted || _links.Where(isRelayed).ToArray() is not [.., var spare])
            return null;
        _candidates[spare].RetryAt = now + RelayedRetry;
        return spare;
    }

    private MonotonicTime? StandaloneAt()
    {
        if (IsStandalone || _links.Count > 0)
            return null;
        TimeSpan wait = TimeSpan.FromTicks(Math.Min((MinWait + (WaitPerMember * NetworkSize)).Ticks, MaxWait.Ticks));
        bool isExpected = _wasLinked || _candidates.Values.Any(candidate => candidate.IsServer == true);
        bool isTrying = _attempts.Keys.Any(peer => _candidates[peer] is { Failures: 0, IsAbsent: false });
        return _unlinkedAt + (isTrying ? MaxWait : isExpected ? wait : MinWait);
    }

    // The candidates that would improve the uplinks. Ordinary members are used only while no server is linked or promising.
    private IEnumerable<PeerId> Sought()
    {
        PeerId[] used = [.. _links.Union(_attempts.Keys.Where(peer => !_candidates[peer].IsAbsent))];
        int servers = used.Count(IsServer);
        bool wantsAny = used.Length < Wanted && !used.Any(peer => IsServer(peer) && _candidates[peer].Failures == 0);
        return _candidates
            .Where(candidate => !_links.Contains(candidate.Key) && !_attempts.ContainsKey(candidate.Key))
            .Where(candidate => candidate.Value.IsServer == true
                ? servers < Wanted && (!candidate.Value.IsAbsent || _links.Count == 0)
                : wantsAny && !candidate.Value.IsAbsent)
            .Select(candidate => candidate.Key);
    }

    public bool IsServer(PeerId peer) => _candidates.GetValueOrDefault(peer)?.IsServer == true;

    private (bool IsAbsent, bool IsOrdinary, int Failures) Rank(PeerId peer) =>
        (_candidates[peer].IsAbsent, !IsServer(peer), _candidates[peer].Failures);

    private bool TryEvict(bool forServer)
    {
        PeerId[] unused = [.. _candidates.Keys.Where(peer => !_links.Contains(peer) && !_attempts.ContainsKey(peer))];
        return unused.Length > 0 && unused.MaxBy(Rank) is var worst && (forServer || !IsServer(worst) || _candidates[worst].IsAbsent)
            && _candidates.Remove(worst);
    }

    private sealed class Candidate
    {
        public bool? IsServer { get; set; }

        public bool IsAbsent { get; set; }

        public long Incarnation { get; set; }

        public int Failures { get; set; }

        public MonotonicTime FailingSince { get; set; }

        public MonotonicTime RetryAt { get; set; }
    }
}
