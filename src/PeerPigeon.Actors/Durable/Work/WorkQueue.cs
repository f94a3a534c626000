using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The jobs of one consumer on one topic, or on several that have the same workers. It chooses the next job for a worker.</summary>
/// <param name="consumer">Has the order of the jobs on all topics.</param>
/// <param name="topic">The topic of its first job.</param>
/// <param name="consumers">Reads the jobs.</param>
internal sealed class WorkQueue(Consumer consumer, string topic, ConsumerTable consumers)
{
    // How many messages a worker that has failed them may pass. A broken worker spoils an attempt of no more than these.
    private const int Lookahead = 16;

    private const int ProbeLookahead = 1024;

    // An announced pattern may be wider than the worker's handlers, or its receiver may not take durable messages.
    private readonly Dictionary<PeerIdentity, (long Version, int Count, MonotonicTime Until)> _declined = [];

    // First attempts back off separately, so a few messages that always fail do not delay new ones.
    private readonly Dictionary<PeerIdentity, (Worker Worker, long Version, FailureStreak Fresh, FailureStreak All)> _streaks = [];

    // The jobs that are ready. Retries and suspects are ordered by the end of their delay, or old ones that keep failing would take every turn.
    private readonly JobSet _fresh = new(), _failed = new(), _suspects = new();

    public Consumer Consumer => consumer;

    public To To => consumer.To;

    public string Topic => topic;

    /// <summary>The patterns that its topics match, if it is shared by several; otherwise null.</summary>
    public string? SharedKey { get; init; }

    /// <summary>Whether its topics may no longer have the same workers, so that its jobs have to be placed again.</summary>
    public bool IsOutdated { get; set; }

    public int Ready => _fresh.Count + _failed.Count + _suspects.Count;

    public bool HasReady => Ready > 0;

    public MonotonicTime AssignedAt { get; private set; } = MonotonicTime.Start;

    /// <summary>Until when its ready jobs wait for more; null if they do not.</summary>
    public MonotonicTime? GatheringUntil { get; set; }

    public bool HasFirstAttempts => _fresh.Count > 0;

    public Job? FirstReady => (_fresh.First ?? _failed.First ?? _suspects.First) is { } first ? JobAt(first) : null;

    /// <summary>Since when the front of the queue has been due, on the wall clock; null if nothing is ready.</summary>
    public long? DueSince => ((JobPosition?[])[_fresh.First, _failed.First, _suspects.First]).OfType<JobPosition>().Select(JobAt)
        .Min(front => (long?)Math.Max(front.EnqueuedAt, front.NotBefore.At));

    /// <summary>The jobs that some workers could not deserialize. A worker that has restarted or changed its receivers tries again.</summary>
    public Dictionary<JobPosition, (Outcome Outcome, HashSet<(Worker, long Version)> Workers)> Unreadable { get; } = [];

    public IEnumerable<(Job Job, Outcome Outcome)> UnreadableJobs => Unreadable.Select(one => (JobAt(one.Key), one.Value.Outcome));

    /// <summary>The jobs that wait for the end of a short delay.</summary>
    public JobSet Resting { get; } = new();

    public int Assigned { get; set; }

    /// <summary>A member that would be a candidate if it were upgraded, while there is no other.</summary>
    public PeerId? OutdatedWorker { get; set; }

    /// <summary>Null until they have been looked up again.</summary>
    public List<WorkerSlots>? Candidates { get; set; }

    /// <summary>Whether it had candidates when they were last looked up; null before that.</summary>
    public bool? HasWorker { get; set; }

    /// <summary>Whether this peer would be a candidate if it had a receiver.</summary>
    public bool SelectsSelf { get; set; }

    /// <summary>Since when members with its role or tag have been online, although none of them handles its topic.</summary>
    public MonotonicTime? UnhandledSince { get; set; }

    /// <summary>The last worker that has given a reason for declining this work.</summary>
    public (Worker Worker, string Reason)? Refusal { get; set; }

    /// <summary>The number of its jobs that are ready, assigned or resting.</summary>
    public int Waiting => Ready + Assigned + Resting.Count;

    public bool IsDue { get; set; }

    public void AddReady(Job job)
    {
        if (WorkerLosses.IsSuspect(job))
            _suspects.Add(RetryPositionOf(job));
        else if (WorkerLosses.IsRetry(job))
            _failed.Add(RetryPositionOf(job));
        else
            _fresh.Add(job.Position);
    }

    public bool RemoveReady(Job job) =>
        _fresh.Remove(job.Position) || _failed.Remove(RetryPositionOf(job)) || _suspects.Remove(RetryPositionOf(job));

    public bool IsReady(Job job) =>
        _fresh.Contains(job.Position) || _failed.Contains(RetryPositionOf(job)) || _suspects.Contains(RetryPositionOf(job));

    /// <summary>Forgets a job that is not assigned.</summary>
    /// <returns>False if it was neither ready nor resting here.</returns>
    public bool Remove(Job job)
    {
        Unreadable.Remove(job.Position);
        return RemoveReady(job) || Resting.Remove(job.Position);
    }

    /// <summary>The next job for a worker. One that keeps failing gets a single job after each backoff.</summary>
    public Job? NextFor(WorkerSlots slots, MonotonicTime now, Func<Job, Worker, bool> suits)
    {
        bool isUntroubled = _suspects.Count + _streaks.Count + Unreadable.Count == 0 && (_failed.Count == 0 || !slots.OwesRetries(now));
        if (isUntroubled && _fresh.First is { } first && consumer.Allows(first))
        {
            Job job = JobAt(first);
            if (suits(job, slots.Worker))
                return job;
        }

        return Search(slots, now, suits);
    }

    /// <summary>Whether a job that has failed elsewhere has a better chance at this worker.</summary>
    public bool IsAlternative(Worker worker, Job job) => StreaksOf(worker).All is not { IsBackingOff: true } && !IsUnreadable(job.Position, worker);

    public MonotonicTime AvailableAt(Worker worker) => MonotonicTime.Later(DeclinesOf(worker).Until, worker.AvoidedUntil);

    /// <summary>The times at which a worker may get more than it does now.</summary>
    public MonotonicTime[] WakeTimesOf(Worker worker) =>
        StreaksOf(worker) is ({ } fresh, { } all) ? [AvailableAt(worker), fresh.Until, all.Until] : [AvailableAt(worker)];

    /// <summary>Whether a worker has repeatedly had no receiver for this work.</summary>
    public bool IsRefusedBy(Worker worker) => DeclinesOf(worker).Count > RetryPolicy.PersistentFailures;

    public void OnAssigned(Assignment assignment)
    {
        Assigned++;
        AssignedAt = assignment.SentAt;
        if (_streaks.Count > 0)
            (assignment.IsRetry ? StreaksOf(assignment.Worker).All : StreaksOf(assignment.Worker).Fresh)?.OnAssigned(assignment.SentAt);
    }

    public void OnAccepted(PeerId worker) => _declined.Remove(worker);

    /// <param name="busyFor">For how long to avoid a worker that is merely busy; otherwise null.</param>
    public void OnDeclined(Worker worker, MonotonicTime now, TimeSpan? busyFor)
    {
        (_, int count, MonotonicTime until) = DeclinesOf(worker);
        if (until <= now)
            _declined[worker.Id] = (worker.Version, busyFor is null ? count + 1 : 0, now + (busyFor ?? Worker.Avoidance(count + 1)));
    }

    public void OnFailed(Assignment assignment, bool isFirstAttempt, MonotonicTime now)
    {
        Worker worker = assignment.Worker;
        if (StreaksOf(worker).All is null)
            _streaks[worker.Id] = (worker, worker.Version, new FailureStreak(), new FailureStreak());
        (_, _, FailureStreak fresh, FailureStreak all) = _streaks[worker.Id];
        all.OnFailed(assignment.SentAt, now);
        if (isFirstAttempt)
            fresh.OnFailed(assignment.SentAt, now);
    }

    /// <summary>A message has ended at a worker, which ends its backoff.</summary>
    public void OnProgress(Worker worker)
    {
        _streaks.Remove(worker.Id);
        _declined.Remove(worker.Id);
    }

    public bool IsUnreadable(JobPosition position, Worker worker) =>
        Unreadable.TryGetValue(position, out var tried) && tried.Workers.Contains((worker, worker.Version));

    private static JobPosition RetryPositionOf(Job job) => job.At(job.NotBefore.At);

    private Job JobAt(JobPosition position) => consumers.JobAt(consumer, position);

    private Job? Search(WorkerSlots slots, MonotonicTime now, Func<Job, Worker, bool> suits)
    {
        Worker worker = slots.Worker;
        (FailureStreak? fresh, FailureStreak? all) = StreaksOf(worker);

        IEnumerable<Job> First(IEnumerable<JobPosition> positions, int count = Lookahead) =>
            positions.Select(JobAt).Where(job => !IsUnreadable(job.Position, worker)).Take(count);

        // Probes vary, because the jobs at the front may be the reason for the failures.
        IEnumerable<Job> failed = all switch
        {
            not { IsBackingOff: true } => First(_failed.OldestFirst()),
            _ when all.Until > now => [],
            _ when all.Probes % 2 == 0 => First(_failed.OldestFirst()),
            _ => First(_failed.NewestFirst(), ProbeLookahead).OrderBy(job => job.Attempts).Concat(First(_failed.OldestFirst())),
        };
        IEnumerable<Job> untried = fresh switch
        {
            not { IsBackingOff: true } => First(_fresh.OldestFirst()),
            _ when fresh.Until > now => [],
            _ => First(_fresh.NewestFirst()).Concat(First(_fresh.OldestFirst())),
        };
        IEnumerable<Job> retries = worker.RunsSuspect ? failed : First(_suspects.OldestFirst()).Concat(failed);

        Job? FirstAllowed(IEnumerable<Job> jobs) =>
            jobs.Where(job => consumer.Allows(job.Position) && suits(job, worker)).Select(job => (Job?)job).FirstOrDefault();

        if (slots.OwesRetries(now))
            return FirstAllowed(retries.Concat(untried));
        if (FirstAllowed(untried) is { } firstAttempt)
            return firstAttempt;
        if (slots.HasSpareForRetries(this))
            return FirstAllowed(retries);
        slots.Defer(this);
        return null;
    }

    // A worker that has restarted or changed its receivers starts afresh.
    private (FailureStreak? Fresh, FailureStreak? All) StreaksOf(Worker worker) =>
        _streaks.TryGetValue(worker.Id, out var streaks) && streaks.Worker == worker && streaks.Version == worker.Version
            ? (streaks.Fresh, streaks.All)
            : default;

    private (long Version, int Count, MonotonicTime Until) DeclinesOf(Worker worker)
    {
        var declines = _declined.GetValueOrDefault(worker.Id);
        return declines.Version == worker.Version ? declines : default;
    }

    /// <summary>Consecutive failures of a queue at one worker, as in a circuit breaker.</summary>
    private sealed class FailureStreak
    {
        private int _failures, _rounds;
        private MonotonicTime _failedAt;

        public bool IsBackingOff => _rounds > 0;

        public MonotonicTime Until { get; private set; }

        public int Probes { get; private set; }

        public void OnAssigned(MonotonicTime now)
        {
            if (IsBackingOff)
            {
                Until = now + RetryPolicy.Backoff(_rounds);
                Probes++;
            }
        }

        // Messages that were running together have failed for one reason, and double the delay once.
        public void OnFailed(MonotonicTime sentAt, MonotonicTime now)
        {
            _failures++;
            if (_failures < RetryPolicy.PersistentFailures || (IsBackingOff && sentAt <= _failedAt))
                return;
            _rounds++;
            _failedAt = now;
            Until = now + RetryPolicy.Backoff(_rounds);
        }
    }
}
