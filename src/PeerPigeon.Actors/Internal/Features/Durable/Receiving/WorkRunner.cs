using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Runs the messages that work queues assign to this peer. They are not stored, because their sender can assign them again.</summary>
/// <remarks>A message that finds its receiver busy waits here, so that its sender counts neither an attempt nor time until it starts.</remarks>
internal sealed class WorkRunner
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private const int MaxJobs = 16_384, MaxFailingTopics = 1000;

    // For how long senders avoid this worker while it cannot take any work.
    private static readonly TimeSpan UnavailableFor = TimeSpan.FromMinutes(2);

    // A report has no other way to say that work can come back at once, and without having used an attempt.
    private static readonly TimeSpan Briefly = TimeSpan.FromMilliseconds(1);

    private readonly QueueContext _context;
    private readonly DurableInbox _inbox;
    private readonly Receivers _receivers;
    private readonly Dictionary<ItemKey, Job> _jobs = [];
    private readonly Dictionary<Endpoint, Line> _lines = [];
    private readonly Dictionary<string, Failures> _failures = new(Topics.Comparer);
    private long _bytes;

    public WorkRunner(QueueContext context, DurableInbox inbox, Receivers receivers)
    {
        _context = context;
        _inbox = inbox;
        _receivers = receivers;
        inbox.Cancelled += OnCancelled;
    }

    public bool HasFailures => _failures.Count > 0;

    private MonotonicTime Now => _context.Clock.Now;

    public void OnAssign(PeerId sender, QueuePacket.Assign assign, TimeSpan age, QueueSessions.Channel? channel)
    {
        ItemKey key = new(sender, _context.Self, assign.Id);
        QueueState state = _inbox.OutcomeOf(key);
        if (state != QueueState.Waiting)
        {
            _context.Send(sender, new QueuePacket.WorkReport(assign.Id, assign.Attempt, WorkStatus.Done) { State = state }, channel);
            return;
        }

        // A run that has been cut off would only spoil the new attempt.
        if (_jobs.GetValueOrDefault(key) is { Run.IsInterrupted: true } interrupted)
            Forget(interrupted);
        if (_jobs.TryGetValue(key, out Job? known))
        {
            known.Attempt = assign.Attempt;
            known.Channel = channel;
            Report(known, known.Waiting is null ? WorkStatus.Accepted : WorkStatus.Queued);
            return;
        }

        MessageContent? content = MessageContent.Read(_context.Cipher.Open(key, assign.Body));
        bool isShortOfMemory = _context.Mesh.Ports.Memory?.MustShrink(_bytes) == true;
        bool hasRoom = _jobs.Count < MaxJobs && _bytes < _context.Mesh.Settings.Messaging.ReceiveBytes && !isShortOfMemory;
        QueuePacket.WorkReport declined = new(assign.Id, assign.Attempt, WorkStatus.Declined);
        if (content is null || assign.TimeLeft <= age || !hasRoom)
        {
            _context.Send(sender, declined, channel);
            return;
        }

        if (_receivers.Find(content.Payload.Topic, isWork: true, assign.Subscriber) is not { } endpoint)
        {
            _context.Send(sender, declined with { Reason = _receivers.ExplainRefusal(content.Payload.Topic, isWork: true) ?? "" }, channel);
            return;
        }

        // A disk that fails could not store the receipt, so the work would run again elsewhere.
        if (_receivers.Slots.IsStuck(endpoint) || _context.Journal.Fault is not null)
        {
            _context.Send(sender, declined with { Status = WorkStatus.Busy, RetryAfter = UnavailableFor }, channel);
            return;
        }

        long deadline = _context.Steady + Math.Min((long)(assign.TimeLeft - age).TotalMilliseconds, DurableId.MaxRetention);
        Add(new Job(key, content, _context.Cipher.PublicKeyOf(assign.Body), deadline, endpoint)
        {
            Attempt = assign.Attempt, Channel = channel, ArrivedAt = Now, Ended = (job, result) => OnResult((Job)job, result),
            HandledLate = OnHandledLate, Subscriber = assign.Subscriber,
        });
    }

    public IEnumerable<BlockedTopic> FindBlocked()
    {
        // Senders probe a failing worker every minute, so without further failures, the work has finished or gone elsewhere.
        foreach ((string topic, _) in _failures.Where(topic => Now - topic.Value.LastAt > RetryPolicy.LongRun).ToArray())
            _failures.Remove(topic);
        return _jobs.Values.Where(job => job.Run is { IsLong: true })
            .Select(job => new BlockedTopic(job.Topic, BlockedReason.LongRunning) { Waiting = 1, OldestAge = Now - job.ArrivedAt })
            .Concat(_failures.Where(topic => topic.Value.Count >= RetryPolicy.PersistentFailures).Select(topic =>
                new BlockedTopic(topic.Key, BlockedReason.Failing)
                {
                    Waiting = 1, OldestAge = Now - topic.Value.Since, LastError = topic.Value.Reason,
                }));
    }

    public void End() => Array.ForEach([.. _jobs.Values], job => job.Run?.Cancel());

    private void Add(Job job)
    {
        _jobs[job.Key] = job;
        _bytes += job.Content.Payload.Cost;
        if (!_lines.TryGetValue(job.Endpoint, out Line? line))
        {
            line = new(this, job.Endpoint);
            _lines[job.Endpoint] = line;
        }

        job.Waiting = line.Jobs.AddLast(job);
        if (job.Endpoint.BatchSize > 1)
            _context.Clock.Next(() => StartOrQueue(job));      // after the other assignments that have arrived with it
        else
            StartOrQueue(job);
    }

    private void StartOrQueue(Job job)
    {
        if (job.Waiting is not null)
            _lines[job.Endpoint].Advance();
        if (job.Waiting is null)
            return;
        Report(job, WorkStatus.Queued);
        job.Timer = _context.SteadyDeadlines.Add(
            Math.Min(_context.Steady + (long)MaxWait.TotalMilliseconds, job.Deadline), () => HandBack(job, WorkStatus.Busy));
    }

    private void Advance(Line line, Endpoint endpoint)
    {
        while (!_receivers.Slots.IsFull(endpoint) && ChooseNext(line, endpoint) is { } first)
        {
            if (_receivers.Find(first.Topic, isWork: true, first.Subscriber) != endpoint)
            {
                HandBack(first, WorkStatus.Declined);
                continue;
            }

            DeliveryAttempt attempt = new(_context, _receivers, endpoint);
            LinkedListNode<Job>? next = first.Waiting;
            for (var offered = 0; offered < endpoint.BatchSize && next is not null; offered++)
            {
                Job job = next.Value;
                next = next.Next;
                if (!attempt.TryAdd(job))
                    continue;

                Dequeue(job);
                Report(job, WorkStatus.Accepted);
                job.Timer = _context.SteadyDeadlines.Add(job.Deadline, () => attempt.Interrupt("the message has expired"));
            }

            attempt.Start();
        }

        if (line.Jobs.Count > 0)
            _receivers.Slots.Await(endpoint, line.Advance);
    }

    // Each sender limits only its own retries, so those of several senders could still fill the line.
    private Job? ChooseNext(Line line, Endpoint endpoint)
    {
        IEnumerable<Job> startable = line.Jobs.Where(job => _receivers.Slots.HasRoom(endpoint, job.Key.From));
        Job? first = startable.FirstOrDefault();
        if (first is not { Attempt: > 1 } || startable.FirstOrDefault(job => job.Attempt == 1) is not { } firstAttempt)
            return first;

        int running = _jobs.Values.Count(job => job is { Run: not null, Attempt: > 1 } && job.Endpoint == endpoint);
        return running < Math.Max(RetryPolicy.RetryShareOf(ReceiverSlots.CapacityOf(endpoint)), 1) ? first : firstAttempt;
    }

    private void OnResult(Job job, AttemptResult result)
    {
        Forget(job);
        if (result.Outcome is { } outcome)
        {
            Complete(job, outcome);
        }
        else if (!result.HasRun)
        {
            Report(job, result.Status == ReplyStatus.Busy ? WorkStatus.Busy : WorkStatus.Declined);
        }
        else if (result.IsInherited)
        {
            Report(job, WorkStatus.Busy, Briefly);
        }
        else
        {
            TimeSpan delay = result.RetryAfter ?? RetryPolicy.Backoff(job.Attempt, job.Endpoint.Options.MaxRetryDelay);
            Report(job, WorkStatus.Failed, delay, result.Reason);
            if (result.Reason != Decline.Postponed && !job.IsCancelled)
                CountFailure(job.Topic, result.Reason);
        }
    }

    private void OnHandledLate(DeliveryItem job)
    {
        if (_jobs.TryGetValue(job.Key, out Job? repeated))
            Forget(repeated);
        Complete(job, new Outcome(QueueState.Handled));
    }

    private void Complete(DeliveryItem job, Outcome outcome)
    {
        _failures.Remove(job.Topic);

        // The next version of the receiver may be able to read it.
        if (outcome is not { State: QueueState.Rejected, Cause: RejectionCause.Content })
            _inbox.RecordWork(job.Key, outcome.State);
        Receipt receipt = new(job.Key, job.Content.MessageId, job.SenderKey, outcome with { Attempts = job.Attempt }, job.Deadline);
        _inbox.Receipts.SendForWork(receipt);
        if (outcome.State == QueueState.Handled && _context.Journal.Fault is not null)
            _context.Send(job.Key.From, new QueuePacket.WorkReport(job.Key.Id, job.Attempt, WorkStatus.Done) { State = outcome.State });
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
        if (!_jobs.TryGetValue(key, out Job? job))
            return;
        job.IsCancelled = true;
        if (job.Run is { } run)
            run.Interrupt(DurableInbox.CancelledReason);
        else
            Forget(job);
    }

    private void HandBack(Job job, WorkStatus status)
    {
        Forget(job);
        Report(job, status);
    }

    private void Dequeue(Job job)
    {
        _context.SteadyDeadlines.Cancel(job.Timer);
        if (job.Waiting is not { } place)
            return;
        Line line = _lines[job.Endpoint];
        line.Jobs.Remove(place);
        job.Waiting = null;
        if (line.Jobs.Count > 0)
            return;
        _lines.Remove(job.Endpoint);
        _receivers.Slots.StopWaiting(job.Endpoint, line.Advance);
    }

    private void Forget(Job job)
    {
        Dequeue(job);
        _jobs.Remove(job.Key);
        _bytes -= job.Content.Payload.Cost;
        job.Run?.Withdraw(job);
    }

    private void Report(Job job, WorkStatus status, TimeSpan retryAfter = default, string reason = "") => _context.Send(
        job.Key.From,
        new QueuePacket.WorkReport(job.Key.Id, job.Attempt, status)
        {
            Concurrency = Math.Max(ReceiverSlots.CapacityOf(job.Endpoint), job.Endpoint.BatchSize),
            MaxAttempts = job.Endpoint.Options.MaxAttempts ?? 0, RetryAfter = retryAfter, Reason = reason,
        },
        job.Channel);

    /// <summary>The consecutive failures on a topic.</summary>
    private sealed record Failures(int Count, MonotonicTime Since, MonotonicTime LastAt, string Reason);

    /// <summary>The jobs that wait for one receiver.</summary>
    private sealed class Line(WorkRunner runner, Endpoint endpoint)
    {
        public LinkedList<Job> Jobs { get; } = [];

        public void Advance() => runner.Advance(this, endpoint);
    }

    /// <summary>An assignment that arrives during the run takes over its outcome, so the attempt is that of the latest.</summary>
    private sealed class Job(ItemKey key, MessageContent content, string senderKey, long deadline, Endpoint endpoint)
        : DeliveryItem(key, content, senderKey, deadline)
    {
        public Endpoint Endpoint => endpoint;

        public MonotonicTime ArrivedAt { get; init; }

        /// <summary>Its place in the queue of a busy receiver; null once it has started.</summary>
        public LinkedListNode<Job>? Waiting { get; set; }

        /// <summary>The end of its wait, and then its expiry.</summary>
        public Deadline? Timer { get; set; }

        public bool IsCancelled { get; set; }

        public QueueSessions.Channel? Channel { get; set; }
    }
}
