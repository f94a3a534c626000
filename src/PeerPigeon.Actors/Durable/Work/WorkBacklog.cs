using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Decides what each waiting job waits for, and schedules the queues that may be able to continue.</summary>
/// <remarks>
/// <code>
/// stored ─┬─► scheduled ──due───────────────────┐
///         ├─► behind its key ──first of its key─┤
///         └─────────────────────────────────────┴─► ready ──► assigned ──failed──► delayed ──► ready
/// </code>
/// It keeps only positions, so a backlog stays on the disk. Each topic of a consumer has its own queue, up to a limit. Further topics share one
/// queue for each set of patterns that they match, because those have the same workers.
/// </remarks>
internal sealed class WorkBacklog
{
    private const int MaxTopicQueues = 64, MaxSeparatedTopics = 1024, MaxPatterns = 4096, JobsPerTurn = 2048;

    // Stored work waits for the receipts of the last run, which need much less time than the documents may.
    private static readonly TimeSpan MaxCatchUpWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadRetry = TimeSpan.FromSeconds(10), IdleTime = TimeSpan.FromMilliseconds(50);

    private readonly QueueContext _context;
    private readonly WorkLog _log;
    private readonly Action<WorkQueue> _dispatch;
    private readonly Dictionary<Consumer, Lanes> _lanes = [];
    private readonly Queue<WorkQueue> _due = [];
    private readonly List<string> _patterns = [];
    private bool _isSorting;

    /// <param name="context">The shared components.</param>
    /// <param name="log">Has the jobs.</param>
    /// <param name="dispatch">Assigns the ready jobs of a queue.</param>
    public WorkBacklog(QueueContext context, WorkLog log, Action<WorkQueue> dispatch)
    {
        _context = context;
        _log = log;
        _dispatch = dispatch;
        log.Resumed += WakeConsumer;
        log.Overtaken += (consumer, position) => Remove(log.Consumers.JobAt(consumer, position));
    }

    /// <summary>Raised when a topic needs the patterns of the present workers, which <see cref="AddPatterns"/> takes.</summary>
    public event Action<Job>? Sharing;

    /// <summary>Raised for a job of an earlier run that a worker had been given, before it is placed.</summary>
    public event Action<Job>? Interrupted;

    public IEnumerable<WorkQueue> Queues => _lanes.Values.SelectMany(lanes => lanes.Queues);

    /// <summary>Whether the jobs of earlier runs still wait for late receipts.</summary>
    public bool IsSettling { get; private set; }

    public bool HasSharedQueues => _lanes.Values.Any(lanes => lanes.Shared.Count > 0);

    /// <summary>Takes a due job of an earlier run.</summary>
    public void Load(Job job)
    {
        IsSettling = true;
        LanesOf(_log.Consumers.Of(job.Progress)).Loaded.Add(job.Position);
    }

    public void Start()
    {
        if (IsSettling)
            _context.WhenSettled(MaxCatchUpWait, OnSettled);
    }

    /// <summary>Takes a stored, due job that is not assigned.</summary>
    /// <param name="job">It may be in a queue already.</param>
    /// <param name="queue">The queue from which it was last assigned, if it has just failed there.</param>
    public void Place(Job job, WorkQueue? queue = null)
    {
        if (job.IsOpenPart || Bits.Has(job.Progress.Unstored, job.Index) || !_log.IsFirstOfKey(job))
            return;
        Lanes lanes = LanesOf(_log.Consumers.Of(job.Progress));
        if (lanes.Loaded.Contains(job.Position))
            return;
        if (job.Mark is { WakesAt: > 0 } mark && mark.WakesAt > _context.Steady)
        {
            Delay(lanes, job, mark, queue);
            return;
        }

        queue = QueueOf(lanes, job);
        queue.AddReady(job);
        Wake(queue);
    }

    /// <summary>Gives a topic a queue of its own, because a worker has declined it. An announced pattern may be wider than the handlers.</summary>
    /// <returns>That queue, or the given one if it is not shared or there are too many.</returns>
    public WorkQueue Separate(Job job, WorkQueue queue)
    {
        if (queue.SharedKey is null)
            return queue;
        Lanes lanes = LanesOf(queue.Consumer);
        if (lanes.ByTopic.Count < MaxSeparatedTopics)
            lanes.ByTopic.TryAdd(job.Topic, new(lanes.Consumer, job.Topic, _log.Consumers));
        return lanes.ByTopic.GetValueOrDefault(job.Topic, queue);
    }

    /// <summary>Takes a job out of whatever it waits in, before it changes.</summary>
    public void Remove(Job job)
    {
        Lanes lanes = LanesOf(_log.Consumers.Of(job.Progress));
        lanes.Loaded.Remove(job.Position);
        if (job.Mark is { WakesAt: > 0 } mark)
            lanes.Delayed.Remove(job.At(mark.WakesAt));
        foreach (WorkQueue queue in lanes.Candidates(job.Topic))
        {
            if (queue.Remove(job))
                Wake(queue);
        }
    }

    /// <summary>The queue in which a job is ready; null if it is in none.</summary>
    public WorkQueue? FindQueue(Job job) =>
        LanesOf(_log.Consumers.Of(job.Progress)).Candidates(job.Topic).FirstOrDefault(queue => queue.IsReady(job));

    /// <summary>Takes the patterns that tell topics with different workers apart, and sorts the shared queues again if one is new.</summary>
    public void AddPatterns(IEnumerable<string> patterns)
    {
        int known = _patterns.Count;
        _patterns.AddRange([.. patterns.Except(_patterns, Topics.Comparer).Take(MaxPatterns - known)]);
        if (_patterns.Count == known)
            return;
        foreach (Lanes lanes in _lanes.Values)
        {
            foreach (WorkQueue queue in lanes.Shared.Values)
                queue.IsOutdated = true;
            lanes.Outdated.AddRange(lanes.Shared.Values);
            lanes.Shared.Clear();
        }

        SortSoon();
    }

    public void Wake(IEnumerable<WorkQueue> queues)
    {
        foreach (WorkQueue queue in queues)
            Wake(queue);
    }

    public void Wake(WorkQueue queue)
    {
        if (queue.IsDue)
            return;
        queue.IsDue = true;
        _due.Enqueue(queue);
        if (_due.Count == 1)
            _context.Clock.Next(DispatchDue);
    }

    public void WakeAfter(WorkQueue queue, TimeSpan delay) => _context.Clock.Once(queue, delay, () => Wake(queue));

    private void WakeConsumer(Consumer consumer) => Wake(_lanes.GetValueOrDefault(consumer)?.Queues ?? []);

    private Lanes LanesOf(Consumer consumer)
    {
        if (_lanes.TryGetValue(consumer, out Lanes? lanes))
            return lanes;
        foreach (Consumer forgotten in _lanes.Keys.Where(one => one.IsForgotten).ToArray())
            _lanes.Remove(forgotten);
        return _lanes[consumer] = new(consumer);
    }

    private WorkQueue QueueOf(Lanes lanes, Job job)
    {
        if (lanes.ByTopic.TryGetValue(job.Topic, out WorkQueue? queue))
            return queue;
        if (lanes.ByTopic.Count >= MaxTopicQueues || lanes.Shared.Count + lanes.Outdated.Count > 0)
        {
            Sharing?.Invoke(job);

            // A topic with a queue of its own would overtake those that have waited in the shared one.
            string matched = MatchedBy(job.Topic);
            if (lanes.Shared.TryGetValue(matched, out queue))
                return queue;
            if (lanes.ByTopic.Count >= MaxTopicQueues)
                return lanes.Shared[matched] = new(lanes.Consumer, job.Topic, _log.Consumers) { SharedKey = matched };
        }

        return lanes.ByTopic[job.Topic] = new(lanes.Consumer, job.Topic, _log.Consumers);
    }

    private string MatchedBy(string topic)
    {
        var matched = "";
        foreach (string pattern in _patterns)
        {
            if (Topics.Matches(pattern, topic))
                matched = matched.Length == 0 ? pattern : $"{matched} {pattern}";
        }

        return matched;
    }

    // A queue remembers the failures of its workers for as long as it has a job, so a short delay counts as being in it.
    private void Delay(Lanes lanes, Job job, Mark mark, WorkQueue? queue)
    {
        if (queue is { IsOutdated: false } && mark.NotBefore.Length <= RetryPolicy.DefaultMaxDelay.TotalMilliseconds)
            queue.Resting.Add(job.Position);
        lanes.Delayed.Add(job.At(mark.WakesAt));
        AwaitDelayed(lanes);
    }

    private void AwaitDelayed(Lanes lanes)
    {
        if (lanes.Delayed.First is not { Rank: var wakesAt } || lanes.Timer?.At <= wakesAt)
            return;
        lanes.Timer?.Cancel();
        lanes.Timer = _context.SteadyDeadlines.Add(wakesAt, () => ReleaseDelayed(lanes));
    }

    private void ReleaseDelayed(Lanes lanes)
    {
        lanes.Timer = null;
        long now = _context.Steady;
        for (var count = 0; count < JobsPerTurn / 8 && lanes.Delayed.First is { } first && first.Rank <= now; count++)
        {
            Job job = _log.Consumers.JobAt(lanes.Consumer, first);
            Remove(job);
            Place(job);
        }

        if (lanes.Delayed.First?.Rank <= now)
            _context.Clock.Next(() => ReleaseDelayed(lanes));
        else
            AwaitDelayed(lanes);
    }

    private void OnSettled()
    {
        IsSettling = false;
        SortSoon();
        Wake(Queues);
    }

    private void SortSoon()
    {
        if (_isSorting)
            return;
        _isSorting = true;
        _context.Clock.Next(SortSome);
    }

    // Reading the heads of a backlog takes several turns of the actor.
    private void SortSome()
    {
        _isSorting = false;
        int left = JobsPerTurn;
        foreach (Lanes lanes in _lanes.Values.ToArray())
        {
            for (; left > 0 && !IsSettling && lanes.Loaded.First is { } position; left--)
                PlaceLoaded(lanes, _log.Consumers.JobAt(lanes.Consumer, position));
            for (; left > 0 && lanes.Outdated.Find(queue => queue.HasReady)?.FirstReady is { } job; left--)
            {
                Remove(job);
                Place(job);
            }

            lanes.Outdated.RemoveAll(queue => !queue.HasReady);
        }

        if (left == 0)
            SortSoon();
    }

    private void PlaceLoaded(Lanes lanes, Job job)
    {
        lanes.Loaded.Remove(job.Position);

        // A worker may still be running it.
        if (job is { Worker: not null, NotBefore.At: 0, Attempts: > 0 })
            Interrupted?.Invoke(job);
        if (job.Mark is { } mark)
            ConvertDelay(job, mark);
        Place(job);
    }

    // The steady time of the last run differs from this one's if the clock was set.
    private void ConvertDelay(Job job, Mark mark)
    {
        var left = (long)mark.NotBefore.Left(_context.Now).TotalMilliseconds;
        long wakesAt = left == 0 ? Math.Min(mark.WakesAt, _context.Steady) : _context.Steady + left;
        if (Math.Abs(wakesAt - mark.WakesAt) <= 1)
            return;
        mark.WakesAt = wakesAt;
        _log.Segments.Save(job.Segment);
    }

    private void DispatchDue()
    {
        while (_due.TryDequeue(out WorkQueue? queue))
        {
            queue.IsDue = false;
            try
            {
                _dispatch(queue);
            }
            catch (IOException)
            {
                WakeAfter(queue, ReadRetry);
            }

            if (queue.Waiting == 0)
                ForgetUnlessFlowing(queue);
        }
    }

    // The next jobs of a burst find the queue with its candidates.
    private void ForgetUnlessFlowing(WorkQueue queue)
    {
        if (_context.Clock.Now - queue.AssignedAt < IdleTime && queue.Candidates?.Exists(static slots => slots.Prefetch > 0) == true)
        {
            if (!_context.Clock.IsRunning(queue))
                WakeAfter(queue, IdleTime);
            return;
        }

        _context.Clock.Cancel(queue);
        Lanes lanes = LanesOf(queue.Consumer);
        Dictionary<string, WorkQueue> queues = queue.SharedKey is null ? lanes.ByTopic : lanes.Shared;
        string key = queue.SharedKey ?? queue.Topic;
        if (queues.GetValueOrDefault(key) == queue)
            queues.Remove(key);
    }

    /// <summary>Where the due jobs of one consumer wait. One that is behind its key is only in the consumer's own sets.</summary>
    private sealed class Lanes(Consumer consumer)
    {
        public Consumer Consumer => consumer;

        public Dictionary<string, WorkQueue> ByTopic { get; } = [];

        /// <summary>By the patterns that their topics match.</summary>
        public Dictionary<string, WorkQueue> Shared { get; } = [];

        /// <summary>Shared queues from before a pattern was known, whose jobs are being placed again.</summary>
        public List<WorkQueue> Outdated { get; } = [];

        /// <summary>The jobs of earlier runs that have not been placed.</summary>
        public JobSet Loaded { get; } = new();

        /// <summary>By the end of their delay.</summary>
        public JobSet Delayed { get; } = new();

        public Deadline? Timer { get; set; }

        public IEnumerable<WorkQueue> Queues => ByTopic.Values.Concat(Shared.Values);

        /// <summary>The queues that may have a job on a topic.</summary>
        public IEnumerable<WorkQueue> Candidates(string topic)
        {
            IEnumerable<WorkQueue> shared = Shared.Values.Concat(Outdated);
            return ByTopic.TryGetValue(topic, out WorkQueue? own) ? shared.Prepend(own) : shared;
        }
    }
}
