using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>The congestion state of a mesh. It distinguishes congestion from loss, by whether data waits in this peer's own links.</summary>
/// <remarks>
/// A link that sends nothing is queued only while another one sends. They then share a full line; otherwise the link may be dead. An on-demand link
/// counts only while it is queued or delayed, because most of them are idle. It samples the links only while it is asked, and is thread-safe.
/// </remarks>
internal sealed class LinkQueues
{
    /// <summary>How long a retransmission waits for a queue. Other traffic can keep a queue long after the packet was lost.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    // Less can be a single frame on an idle link.
    private const int MinStandingBytes = 4096;

    // More than the queue that a stream keeps to fill its link.
    private static readonly TimeSpan LongQueue = TimeSpan.FromMilliseconds(250), LongRouterQueue = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200), StallTime = TimeSpan.FromSeconds(2);

    // A flood crosses several queues, so answers stay late for longer than this peer's own queues last.
    private static readonly TimeSpan CongestionMemory = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<ILink, Sample> _samples = [];
    private readonly Dictionary<ILink, bool> _isOnDemand = [];
    private readonly Dictionary<PeerIdentity, List<ILink>> _byPeer = [];
    private IActorClock? _clock;      // that of any link's actor, since they all have the same time
    private MonotonicTime? _sampledAt, _movedAt, _congestedAt;
    private bool? _isLineQueued;
    private (int Count, int Of)? _delayed;

    /// <summary>Whether most links are queued, which points to this peer's own line.</summary>
    public bool IsLineQueued
    {
        get
        {
            lock (_gate)
            {
                Update();
                return _isLineQueued ??= AreMostQueued();
            }
        }
    }

    /// <summary>Whether a third of the links have a long queue now.</summary>
    /// <remarks>One link of several points to that neighbour. It can therefore prolong congestion, but not start it.</remarks>
    public bool IsLineDelayed
    {
        get
        {
            lock (_gate)
            {
                Update();
                (int delayed, int links) = _delayed ??= Count(IsDelayed);
                int required = WasCongested ? 1 : Math.Clamp(links, 1, 2);
                return delayed >= required && 3 * delayed >= links;
            }
        }
    }

    /// <summary>Whether the line has been delayed within the last minute, so that a missing answer is probably only late.</summary>
    /// <remarks>Unlike <see cref="IsLineQueued"/>, it takes two samples to become true, and outlasts the moments in which the queues empty.</remarks>
    public bool IsCongested
    {
        get
        {
            lock (_gate)
            {
                if (IsLineDelayed)
                    _congestedAt = Now;
                return WasCongested;
            }
        }
    }

    private bool WasCongested => Now - _congestedAt < CongestionMemory;

    private MonotonicTime Now => _clock?.Now ?? MonotonicTime.Start;

    /// <summary>Adds a link that has opened.</summary>
    public void Add(ILink link, bool isOnDemand, IActorClock clock)
    {
        lock (_gate)
        {
            _clock = clock;
            _isOnDemand[link] = isOnDemand;
            if (!_byPeer.TryAdd(link.Remote, [link]))
                _byPeer[link.Remote].Add(link);
        }
    }

    public void Remove(ILink link)
    {
        lock (_gate)
        {
            _samples.Remove(link);
            if (!_isOnDemand.Remove(link))
                return;

            List<ILink> links = _byPeer[link.Remote];
            links.Remove(link);
            if (links.Count == 0)
                _byPeer.Remove(link.Remote);
        }
    }

    /// <summary>The bytes that have arrived on the open links to a peer.</summary>
    public long BytesFrom(PeerId peer)
    {
        lock (_gate)
            return _byPeer.GetValueOrDefault(peer)?.Sum(static link => link.BytesIn) ?? 0;
    }

    public bool IsQueuedFor(PeerId peer)
    {
        lock (_gate)
            return _byPeer.GetValueOrDefault(peer)?.Exists(IsQueued) ?? false;
    }

    public bool IsQueued(ILink? link)
    {
        if (link is not { UnsentBytes: > 0 and long unsent })
            return false;
        lock (_gate)
        {
            Update();
            if (!_samples.TryGetValue(link, out Sample? sample))
            {
                sample = new() { Sent = link.BytesOut - unsent, At = Now };
                _samples[link] = sample;
            }

            sample.AskedAt = Now;
            return sample.IsLong ?? Now - _movedAt < StallTime;
        }
    }

    /// <summary>Whether a link has a standing queue, here or in a router, where only the round trip shows it.</summary>
    public bool IsDelayed(ILink? link)
    {
        lock (_gate)
            return (IsQueued(link) && _samples[link!].IsStanding) || (link as IRoamingLink)?.QueueDelay > LongRouterQueue;
    }

    private bool AreMostQueued()
    {
        (int queued, int links) = Count(IsQueued);
        return 2 * queued > links;
    }

    private (int Count, int Of) Count(Func<ILink, bool> predicate)
    {
        int count = 0;
        int links = 0;
        foreach ((ILink link, bool isOnDemand) in _isOnDemand)
        {
            bool matches = predicate(link);
            if (matches)
                count++;
            if (matches || !isOnDemand)
                links++;
        }

        return (count, links);
    }

    private void Update()
    {
        MonotonicTime now = Now;
        if (now - _sampledAt < Interval)
            return;
        _sampledAt = now;
        _isLineQueued = null;
        _delayed = null;
        foreach ((ILink link, Sample sample) in _samples)
        {
            long unsent = link.UnsentBytes;
            long moved = link.BytesOut - unsent - sample.Sent;
            bool isForgotten = now - sample.AskedAt > MaxWait;
            if (moved > 0 && !isForgotten)
                _movedAt = now;
            if (unsent == 0 || isForgotten)
                _samples.Remove(link);
            sample.IsLong = moved > 0 ? (now - sample.At).TotalSeconds * unsent / moved > LongQueue.TotalSeconds : null;
            sample.IsStanding = sample.IsLong == true && unsent >= MinStandingBytes;
            if (moved > 0)
            {
                sample.Sent += moved;
                sample.At = now;
            }
        }
    }

    private sealed class Sample
    {
        public long Sent { get; set; }

        public MonotonicTime At { get; set; }

        public MonotonicTime AskedAt { get; set; }

        /// <summary>Whether the queue drains slowly, which is assumed at first. Null if the link has sent nothing since the last sample.</summary>
        public bool? IsLong { get; set; } = true;

        /// <summary>Whether a long queue has been measured, and not only assumed.</summary>
        public bool IsStanding { get; set; }
    }
}
