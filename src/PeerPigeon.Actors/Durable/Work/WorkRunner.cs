using System.Runtime.CompilerServices;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Runs the jobs that senders give to this peer. They are not stored, because their sender can assign them again.</summary>
/// <remarks>A job that finds its receiver busy waits here, so that its sender counts neither an attempt nor time until it starts.</remarks>
internal sealed class WorkRunner
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private const int MaxJobs = 16_384, MaxFailingTopics = 1000, MaxIdleSenders = 1024;

    // A receiver that has become slow must not keep jobs from other workers.
    private const long MaxPrefetchWait = 250;

    // For how long senders avoid this worker while it cannot take any work.
    private static readonly TimeSpan UnavailableFor = TimeSpan.FromMinutes(2);

    // The work can come back at once, and has not used an attempt.
    private static readonly TimeSpan Briefly = TimeSpan.FromMilliseconds(1);

    private readonly QueueContext _context;
    private readonly DurableInbox _inbox;
    private readonly Receivers _receivers;
    private readonly Dictionary<(WorkReporter Sender, Dot Origin), ReceivedJob> _jobs = [];
    private readonly Dictionary<PeerIdentity, WorkReporter> _reporters = [];
    private readonly ConditionalWeakTable<Endpoint, ReceiverLine> _lines = [];
    private readonly Dictionary<string, Failures> _failures = new(Topics.Comparer);
    private readonly Action<DeliveryItem, AttemptResult> _onResult;
    private readonly Action<DeliveryItem> _onHandledLate;
    private Deadline? _review;
    private long _bytes;

    public WorkRunner(QueueContext context, DurableInbox inbox, Receivers receivers)
    {
        _context = context;
        _inbox = inbox;
        _receivers = receivers;
        _onResult = (job, result) => OnResult((ReceivedJob)job, result);
        _onHandledLate = job => OnHandledLate((ReceivedJob)job);
        inbox.Cancelled += OnCancelled;
    }

    public bool HasFailures => _failures.Count > 0;

    private MonotonicTime Now => _context.Clock.Now;

    public void OnRun(PeerId sender, QueuePacket.Run run, TimeSpan age, QueueSessions.Channel? channel)
    {
        WorkReporter reporter = ReporterOf(sender, run.SenderKey);
        reporter.Channel = channel;
        long now = _context.Steady;
        List<ReceiverLine> lines = [];
        ReceivedJob? previous = null;
        foreach (Lease lease in run.Leases)
        {
            reporter.OnArrived(lease.Content.Length);
            if (MessageContent.Read(lease.Content, previous?.Content) is not { } content)
            {
                _context.Send(sender, new QueuePacket.WorkReport(WorkStatus.Declined, [lease.Id], new(QueueState.Waiting, lease.Attempt)), channel);
                continue;
            }

            long deadline = now + Math.Min(lease.TimeLeft - (long)age.TotalMilliseconds, DurableId.MaxRetention);
            ReceivedJob job = new(new ItemKey(sender, _context.Self, lease.Id), content, deadline, reporter)
            {
                Attempt = lease.Attempt, Subscriber = run.Subscriber, CreatedAt = lease.CreatedAt, IsPrefetched = lease.IsPrefetched, Since = now,
                Ended = _onResult, HandledLate = _onHandledLate,
            };
            Accept(job, ReferenceEquals(previous?.Topic, job.Topic) ? previous.Line : null);
            if (job.Line is { } line && !lines.Contains(line))
                lines.Add(line);
            previous = job;
        }

        lines.ForEach(Advance);
        reporter.FlushSoon(mayWait: lines is [var only] && only.IsFlowingAt(now));
    }

    public void OnOutdatedWork(PeerId sender, QueuePacket.OutdatedWork work, QueueSessions.Channel? channel)
    {
        string reason = $"that worker takes work and events only from version 0.8.0 on; upgrade member {_context.View.LabelOf(sender)}";
        _context.Send(sender, new QueuePacket.OutdatedWorkDeclined(work, reason), channel);
    }

    public void OnConfirmed(PeerId sender, QueuePacket.WorkConfirmed confirmed) =>
        _reporters.GetValueOrDefault(sender)?.OnConfirmed(confirmed.Number);

    /// <inheritdoc cref="WorkReporter.StoreUnconfirmed" />
    public void StoreUnconfirmed(PeerId sender) => _reporters.GetValueOrDefault(sender)?.StoreUnconfirmed();

    /// <inheritdoc cref="WorkReporter.StoreUnconfirmed" />
    public void StoreUnconfirmed()
    {
        foreach (WorkReporter reporter in _reporters.Values)
            reporter.StoreUnconfirmed();
    }

    public IEnumerable<BlockedTopic> FindBlocked()
    {
        // Senders probe a failing worker every minute, so without further failures, the work has finished or gone elsewhere.
        foreach ((string topic, _) in _failures.Where(topic => Now - topic.Value.LastAt > RetryPolicy.LongRun).ToArray())
            _failures.Remove(topic);
        return _jobs.Values.Where(job => job.Run is { IsLong: true })
            .Select(job => new BlockedTopic(job.Topic, BlockedReason.LongRunning)
            {
                Waiting = 1, OldestAge = TimeSpan.FromMilliseconds(_context.Steady - job.Since),
            })
            .Concat(_failures.Where(topic => topic.Value.Count >= RetryPolicy.PersistentFailures).Select(topic =>
                new BlockedTopic(topic.Key, BlockedReason.Failing)
                {
                    Waiting = 1, OldestAge = Now - topic.Value.Since, LastError = topic.Value.Reason,
                }));
    }

    public void End() => Array.ForEach([.. _jobs.Values], job => job.Run?.Cancel());

    private static (WorkReporter, Dot) KeyOf(ReceivedJob job) => (job.Reporter, job.Key.Id.Origin);

    private WorkReporter ReporterOf(PeerId sender, string senderKey)
    {
        if (!_reporters.TryGetValue(sender, out WorkReporter? reporter))
        {
            if (_reporters.Count >= MaxIdleSenders && _reporters.FirstOrDefault(other => other.Value.IsIdle) is { Value: not null } idle)
                _reporters.Remove(idle.Key);
            reporter = new(_context, _inbox.Receipts, sender);
            _reporters[sender] = reporter;
        }

        if (senderKey.Length > 0 && _context.Mesh.Ports.Verifier.TryGetId(senderKey, out PeerId id) && id.SameBytes(sender))
            reporter.SenderKey = senderKey;
        return reporter;
    }

    /// <param name="job">A job that has just arrived.</param>
    /// <param name="line">The line that has taken the job before it, if that has the same topic.</param>
    private void Accept(ReceivedJob job, ReceiverLine? line)
    {
        if (_context.Ledger.Get(job.Key.From, job.Key.Id) is not QueueState.Waiting and var state)
        {
            job.Reporter.Report(job, WorkStatus.Finished, new Outcome(state));
            return;
        }

        if (TryRenew(job))
            return;
        bool hasRoom = _jobs.Count < MaxJobs && _bytes < _context.Mesh.Settings.Messaging.ReceiveBytes;
        if (job.Deadline <= job.Since || !hasRoom || _context.Mesh.Ports.Memory?.MustShrink(_bytes) == true)
            job.Reporter.Report(job, WorkStatus.Declined);
        else if ((line ?? FindLine(job)) is { } found)
            Add(job, found);
    }

    private bool TryRenew(ReceivedJob repeated)
    {
        if (!_jobs.TryGetValue(KeyOf(repeated), out ReceivedJob? known))
            return false;

        // A run that has been cut off would only spoil the new attempt.
        if (known.Run is { IsInterrupted: true })
        {
            Forget(known);
            return false;
        }

        known.Attempt = repeated.Attempt;
        known.Reporter.Report(known, known.Waiting is null ? WorkStatus.Started : WorkStatus.Queued);
        return true;
    }

    /// <returns>Null if the job has been refused.</returns>
    private ReceiverLine? FindLine(ReceivedJob job)
    {
        if (_receivers.Find(job.Topic, isWork: true, job.Subscriber) is not { } endpoint)
        {
            string reason = _receivers.ExplainRefusal(job.Topic, isWork: true) ?? "";
            job.Reporter.Report(job, WorkStatus.Declined, new Outcome(QueueState.Waiting, Reason: reason));
            return null;
        }

        // A disk that fails could not store the receipt, so the work would run again elsewhere.
        if (!_receivers.Slots.IsStuck(endpoint) && _context.Journal.Fault is null)
            return _lines.GetValue(endpoint, added => new ReceiverLine(added, Advance));
        job.Reporter.Report(job, WorkStatus.Busy, retryAfter: UnavailableFor);
        return null;
    }

    private void Add(ReceivedJob job, ReceiverLine line)
    {
        _jobs[KeyOf(job)] = job;
        _bytes += job.Content.Payload.Cost;
        job.Reporter.Jobs++;
        line.Jobs++;
        job.Line = line;
        job.Waiting = line.Waiting.AddLast(job);
        job.Reporter.Report(job, WorkStatus.Queued);
        ReviewAt(job, Math.Min(job.Since + (job.IsPrefetched ? MaxPrefetchWait : (long)MaxWait.TotalMilliseconds), job.Deadline));
    }

    private void Advance(ReceiverLine line)
    {
        Endpoint endpoint = line.Endpoint;
        while (!_receivers.Slots.IsFull(endpoint) && ChooseNext(line) is { } first)
        {
            if (_receivers.Find(first.Topic, isWork: true, first.Subscriber) == endpoint)
                Start(line, first);
            else
                HandBack(first, WorkStatus.Declined);
        }

        if (line.Waiting.Count > 0)
            _receivers.Slots.Await(endpoint, line.Advance);
    }

    private void Start(ReceiverLine line, ReceivedJob first)
    {
        long now = _context.Steady;
        DeliveryAttempt attempt = new(_context, _receivers, line.Endpoint);
        LinkedListNode<ReceivedJob>? next = first.Waiting;
        for (var offered = 0; offered < line.Endpoint.BatchSize && next is not null; offered++)
        {
            ReceivedJob job = next.Value;
            next = next.Next;
            if (!attempt.TryAdd(job))
                continue;
            Dequeue(job);
            job.Since = now;
            job.Reporter.Report(job, WorkStatus.Started);
            ReviewAt(job, job.Deadline);
        }

        first.Reporter.FlushSoon(mayWait: line.IsFlowingAt(now));
        attempt.Start();
    }

    // Each sender limits only its own retries, so those of several senders could still fill the line.
    private ReceivedJob? ChooseNext(ReceiverLine line)
    {
        Endpoint endpoint = line.Endpoint;
        if (line.Waiting.First?.Value is not { } front || (front.Attempt == 1 && _receivers.Slots.HasRoom(endpoint, front.Key.From)))
            return line.Waiting.First?.Value;
        IEnumerable<ReceivedJob> startable = line.Waiting.Where(job => _receivers.Slots.HasRoom(endpoint, job.Key.From));
        ReceivedJob? first = startable.FirstOrDefault();
        if (first is not { Attempt: > 1 } || startable.FirstOrDefault(job => job.Attempt == 1) is not { } firstAttempt)
            return first;
        return line.Retries < Math.Max(RetryPolicy.RetryShareOf(ReceiverSlots.CapacityOf(endpoint)), 1) ? first : firstAttempt;
    }

    private void OnResult(ReceivedJob job, AttemptResult result)
    {
        if (result.Outcome is { } outcome)
        {
            Forget(job);
            Complete(job, outcome);
        }
        else if (!result.HasRun)
        {
            HandBack(job, result.Status == ReplyStatus.Busy ? WorkStatus.Busy : WorkStatus.Declined);
        }
        else if (result.Declined == DeclineKind.BehindPostponed)
        {
            HandBack(job, WorkStatus.Busy, Briefly);
        }
        else
        {
            TimeSpan delay = result.RetryAfter ?? RetryPolicy.Backoff(job.Attempt, job.Line!.Endpoint.Options.MaxRetryDelay);
            HandBack(job, WorkStatus.Failed, delay, result.Reason);
            if (FailureReasons.KindOf(result.Reason) != FailureKind.Postponed && !job.IsCancelled)
                CountFailure(job.Topic, result.Reason);
        }
    }

    private void OnHandledLate(ReceivedJob job)
    {
        if (_jobs.TryGetValue(KeyOf(job), out ReceivedJob? repeated))
            Forget(repeated);
        Complete(job, Job.HandledAtOnce);
    }

    // A worker has no stored copy that a crash could run again, so its report does not wait for the commit.
    private void Complete(ReceivedJob job, Outcome outcome)
    {
        long now = _context.Steady;
        ReceiverLine line = job.Line!;
        line.Pace.OnFinished(job.Since, now);
        if (_failures.Count > 0)
            _failures.Remove(job.Topic);

        // The next version of the receiver may be able to read it.
        if (outcome is not { State: QueueState.Rejected, Cause: RejectionCause.Content })
        {
            using QueueJournal.Deferral _ = _context.Journal.Defer(line.Pace.PrefetchAt(now) > 0);
            _inbox.RecordWork(job.Key, outcome.State);
        }

        job.Reporter.Report(job, WorkStatus.Finished, outcome);
        job.Reporter.FlushSoon(mayWait: line.IsFlowingAt(now));
    }

    private void CountFailure(string topic, string reason)
    {
        Failures? earlier = _failures.GetValueOrDefault(topic);
        if (earlier is null && _failures.Count >= MaxFailingTopics)
            return;
        _failures[topic] = new((earlier?.Count ?? 0) + 1, earlier?.Since ?? Now, Now, reason);
        _receivers.OnBlocksChanged();
    }

    private void OnCancelled(ItemKey key)
    {
        if (!_reporters.TryGetValue(key.From, out WorkReporter? reporter) || !_jobs.TryGetValue((reporter, key.Id.Origin), out ReceivedJob? job))
            return;
        job.IsCancelled = true;
        if (job.Run is { } run)
            run.Interrupt(DurableInbox.CancelledReason);
        else
            Forget(job);
    }

    // One timer serves all jobs, because nearly all of them end long before theirs.
    private void ReviewAt(ReceivedJob job, long time)
    {
        job.DueAt = time;
        if (_review?.At <= time)
            return;
        _review?.Cancel();
        _review = _context.SteadyDeadlines.Add(time, Review);
    }

    private void Review()
    {
        _review = null;
        long now = _context.Steady;
        foreach (ReceivedJob job in _jobs.Values.Where(job => job.DueAt <= now).ToArray())
        {
            job.DueAt = long.MaxValue;
            if (job.Waiting is null)
                job.Run?.Interrupt("the message has expired");
            else
                HandBack(job, WorkStatus.Busy, job.IsPrefetched ? Briefly : default);
        }

        if (_jobs.Values.MinBy(job => job.DueAt) is { DueAt: < long.MaxValue } next)
            ReviewAt(next, next.DueAt);
    }

    private void HandBack(ReceivedJob job, WorkStatus status, TimeSpan retryAfter = default, string reason = "")
    {
        Forget(job);
        job.Reporter.Report(job, status, reason.Length > 0 ? new Outcome(QueueState.Waiting, Reason: reason) : null, retryAfter);
        job.Reporter.FlushSoon(mayWait: status == WorkStatus.Failed && job.Line!.IsFlowingAt(_context.Steady));
    }

    private void Dequeue(ReceivedJob job)
    {
        ReceiverLine line = job.Line!;
        line.Waiting.Remove(job.Waiting!);
        job.Waiting = null;
        job.IsRetry = job.Attempt > 1;
        line.Retries += job.IsRetry ? 1 : 0;
        if (line.Waiting.Count == 0)
            _receivers.Slots.StopWaiting(line.Endpoint, line.Advance);
    }

    private void Forget(ReceivedJob job)
    {
        if (job.Waiting is not null)
            Dequeue(job);
        _jobs.Remove(KeyOf(job));
        _bytes -= job.Content.Payload.Cost;
        job.Reporter.Jobs--;
        job.Line!.Jobs--;
        job.Line.Retries -= job.IsRetry ? 1 : 0;
        job.Run?.Withdraw(job);
    }

    /// <summary>The consecutive failures on a topic.</summary>
    private sealed record Failures(int Count, MonotonicTime Since, MonotonicTime LastAt, string Reason);
}
