using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Distinguishes congestion from loss, by whether data waits in this peer's own links. It samples them only while it is asked.</summary>
/// <remarks>A link that sends nothing is queued only while another one sends. They then share a full line; otherwise the link may be dead.</remarks>
/// <param name="neighbours">The links to the neighbours.</param>
/// <param name="clock">The time.</param>
internal sealed class LinkQueues(Func<LinkTable> neighbours, IActorClock clock)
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

    private readonly Dictionary<ILink, Sample> _samples = [];
    private DateTimeOffset _sampledAt, _movedAt;
    private DateTimeOffset? _congestedAt;
    private bool? _isLineQueued;
    private int? _delayedLinks;

    /// <summary>Whether most links to neighbours are queued, which points to this peer's own line.</summary>
    public bool IsLineQueued
    {
        get
        {
            Update();
            return _isLineQueued ??= 2 * neighbours().Entries.Values.Count(entry => IsQueued(entry.Link)) > neighbours().Count;
        }
    }

    /// <summary>Whether a third of the links have a long queue now.</summary>
    /// <remarks>One link of several points to that neighbour. It can therefore prolong congestion, but not start it.</remarks>
    public bool IsLineDelayed
    {
        get
        {
            Update();
            _delayedLinks ??= neighbours().Entries.Values.Count(entry => IsDelayed(entry.Link));
            int links = neighbours().Count, least = WasCongested ? 1 : Math.Clamp(links, 1, 2);
            return _delayedLinks >= least && 3 * _delayedLinks >= links;
        }
    }

    /// <summary>Whether the line has been delayed within the last minute, so that a missing answer is probably only late.</summary>
    /// <remarks>Unlike <see cref="IsLineQueued"/>, it takes two samples to become true, and outlasts the moments in which the queues empty.</remarks>
    public bool IsCongested
    {
        get
        {
            if (IsLineDelayed)
                _congestedAt = clock.Now;
            return WasCongested;
        }
    }

    private bool WasCongested => (clock.Now - _congestedAt)?.Duration() < CongestionMemory;

    public long BytesFrom(Protocol.PeerId neighbour) => neighbours().Find(neighbour)?.Link?.BytesIn ?? 0;

    public bool IsQueuedFor(Protocol.PeerId neighbour) => IsQueued(neighbours().Find(neighbour)?.Link);

    public bool IsQueued(ILink? link)
    {
        if (link is not { UnsentBytes: > 0 and long unsent })
            return false;
        Update();
        if (!_samples.TryGetValue(link, out Sample? sample))
            _samples[link] = sample = new() { Sent = link.BytesOut - unsent, At = clock.Now };
        sample.AskedAt = clock.Now;
        return sample.IsLong ?? clock.Now - _movedAt < StallTime;
    }

    /// <summary>Whether a link has a standing queue, here or in a router, where only the round trip shows it.</summary>
    public bool IsDelayed(ILink? link) =>
        (IsQueued(link) && _samples[link!].IsStanding) || (link as IRoamingLink)?.QueueDelay > LongRouterQueue;

    private void Update()
    {
        DateTimeOffset now = clock.Now;
        if ((now - _sampledAt).Duration() < Interval)
            return;
        (_sampledAt, _isLineQueued, _delayedLinks) = (now, null, null);
        foreach ((ILink link, Sample sample) in _samples)
        {
            long unsent = link.UnsentBytes, moved = link.BytesOut - unsent - sample.Sent;
            bool isForgotten = (now - sample.AskedAt).Duration() > MaxWait;
            if (moved > 0 && !isForgotten)
                _movedAt = now;
            if (unsent == 0 || isForgotten)
                _samples.Remove(link);
            sample.IsLong = moved > 0 ? (now - sample.At).TotalSeconds * unsent / moved > LongQueue.TotalSeconds : null;
            sample.IsStanding = sample.IsLong == true && unsent >= MinStandingBytes;
            if (moved > 0)
                (sample.Sent, sample.At) = (sample.Sent + moved, now);
        }
    }

    private sealed class Sample
    {
        public long Sent { get; set; }

        public DateTimeOffset At { get; set; }

        public DateTimeOffset AskedAt { get; set; }

        /// <summary>Whether the queue drains slowly, which is assumed at first. Null if the link has sent nothing since the last sample.</summary>
        public bool? IsLong { get; set; } = true;

        /// <summary>Whether a long queue has been measured, and not only assumed.</summary>
        public bool IsStanding { get; set; }
    }
}
