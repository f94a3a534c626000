using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Answers the application's questions about its work and events, and reports their outcomes.</summary>
internal sealed class LogReports
{
    private readonly QueueContext _context;
    private readonly WorkLog _log;
    private readonly ReceiptWatchers _watchers;

    public LogReports(QueueContext context, WorkLog log, ReceiptWatchers watchers)
    {
        _context = context;
        _log = log;
        _watchers = watchers;
        log.Finished += OnFinished;
    }

    /// <summary>Finds work, an event, or the part of one.</summary>
    /// <returns>Null if the log has nothing with this id.</returns>
    public Subject? Find(string messageId)
    {
        if (DurableId.Parse(messageId) is not { } id)
            return null;
        if (_log.Index.FindMessage(id) is { } message)
            return new(message, message.Segment.IsEvent ? null : message.Work);
        return _log.Index.FindJob(id) is { } part && part.MessageId == id ? new Subject(LogMessage.Of(part), part) : null;
    }

    public static QueuedMessage Describe(Subject subject) => subject.Job is { } job ? Describe(job) : DescribeEvent(subject.Message);

    /// <exception cref="MeshException">Its content is erased or damaged.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public TopicPayload GetContent(Subject subject)
    {
        if (!subject.Jobs.Any(job => job.HasContent))
            throw OutcomeErrors.NoContent(subject.Id);
        ReadOnlyMemory<byte> content = _log.Segments.ReadContent(subject.Message.Segment, subject.Message.Index);
        return MessageContent.Read(content)?.Payload ?? throw DurableOutbox.Damaged(subject.Id);
    }

    /// <exception cref="MeshException">It has failed.</exception>
    public ReceiptState GetReceipt(Subject subject) => subject.State switch
    {
        QueueState.Waiting => _watchers.Watch(subject.Id),
        QueueState.Handled => new(Changed: null),
        _ => throw (subject.Job is { } job ? Explain(job) : ExplainEvent(subject.Message)),
    };

    /// <summary>The listed jobs of a query that follow an id, in order.</summary>
    public IEnumerable<QueuedMessage> List(QueueQuery query, DurableId? after)
    {
        QueueState[] states = query.State is { } only ? [only] : Enum.GetValues<QueueState>();
        IEnumerable<Job> jobs = query.ParentId is null ? Scan(query.To, states, after?.Sequence ?? 0) : PartsOf(query.ParentId);
        return jobs.Where(job => Matches(job, query.To, states) && (after is null || DurableId.BySequence.Compare(job.MessageId, after) > 0))
            .Select(Describe);
    }

    /// <summary>The listed jobs of a selection in some states, in order. See <see cref="LogIndex.Scan"/>.</summary>
    public IEnumerable<Job> Scan(To? selection, QueueState[] states, long sequence = 0)
    {
        Consumer? only = selection is { IsSingle: false } one && one != To.Subscribers ? _log.Consumers.Find(one.AsWorkQueue()) : null;
        if (only is null && selection is not null && selection != To.Subscribers)
            return [];
        return _log.Index.Scan(sequence, LogIndex.FilterOf(only, states)).Where(job => Matches(job, selection, states));
    }

    public IEnumerable<QueueDepth> Depths() =>
        _log.Consumers.All.Where(consumer => consumer.Counts.HasCounted)
            .Select(consumer => consumer.Counts.Describe(consumer.To.Label, null, AgeOf(consumer)));

    /// <summary>For how long the oldest due job has waited; null if there is none.</summary>
    public TimeSpan? AgeOf(Consumer consumer) =>
        _log.Consumers.OldestOf(consumer) is { } oldest ? TimeSpan.FromMilliseconds(Math.Max(_context.Now - oldest, 0)) : null;

    private static bool Matches(Job job, To? selection, QueueState[] states) =>
        states.Contains(job.State) && (selection is not { } wanted || OutboxReports.IsSelectedWork(job.To, wanted));

    private static DateTimeOffset? DueTimeOf(Job job) =>
        job.IsScheduled || job is { IsOpenPart: true, IsWaiting: true, Entry.DueAt: > 0 }
            ? DateTimeOffset.FromUnixTimeMilliseconds(job.Entry.DueAt)
            : null;

    private static QueuedMessage Describe(Job job) => new(job.MessageId.ToString(), job.To.Label, job.Topic, job.State)
    {
        Worker = job.Worker,
        Attempts = job.Attempts,
        Reason = job.Outcome.Reason.Length > 0 ? job.Outcome.Reason : null,
        Bytes = job.Size,
        HasContent = job.HasContent,
        ParentId = job.Segment.IsEvent ? job.Entry.Id.ToString() : null,
        EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(job.EnqueuedAt),
        NotBefore = DueTimeOf(job),
        ExpiresAt = job.ExpiresAt,
        FinishedAt = job.IsWaiting ? null : DateTimeOffset.FromUnixTimeMilliseconds(job.FinishedAt),
    };

    private static QueuedMessage DescribeEvent(LogMessage whole)
    {
        LogEntry entry = whole.Entry;
        QueueState state = whole.State;
        Job[] all = [.. whole.Jobs];
        Job[] listed = [.. whole.Listed];
        IEnumerable<Job> handled = all.Where(part => whole.HasContent && part is { State: QueueState.Handled, IsOpenPart: false });
        return new(entry.Id.ToString(), To.Subscribers.Label, entry.Topic, state)
        {
            Parts = Enum.GetValues<QueueState>().ToDictionary(one => one, one => all.Count(part => part.State == one)),
            Attempts = listed.Select(part => part.Attempts).DefaultIfEmpty().Max(),
            Reason = listed.Where(part => part.State == state).Select(part => part.Outcome.Reason).FirstOrDefault(reason => reason.Length > 0),
            HandledBy = [.. handled.Select(part => part.To.SubscriberName!)],
            Bytes = entry.Size,
            HasContent = whole.HasContent,
            EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(entry.EnqueuedAt),
            NotBefore = listed.Min(DueTimeOf),
            ExpiresAt = listed.Select(part => part.ExpiresAt).Append(entry.Id.ExpiresAt).Max(),
            FinishedAt = state == QueueState.Waiting ? null : DateTimeOffset.FromUnixTimeMilliseconds(entry.FinishedAt),
        };
    }

    private IEnumerable<Job> PartsOf(string parentId) =>
        Find(parentId) is { Job: null } whole ? whole.Jobs.OrderBy(part => part.MessageId, DurableId.BySequence) : [];

    private void OnFinished(Job job)
    {
        // The open part of an event is gone once the subscribers are selected.
        MeshException? error = job.Exists && job.State != QueueState.Handled ? Explain(job) : null;
        if (error is { Code: not MeshErrors.Cancelled })
            _context.Warn(job.MessageId, error.Message);
        if (!_watchers.IsWatched)
            return;
        _watchers.Notify(job.MessageId, error);
        if (job.Segment.IsEvent && LogMessage.Of(job) is { State: not QueueState.Waiting and var state } whole)
            _watchers.Notify(whole.Entry.Id, state == QueueState.Handled ? null : ExplainEvent(whole));
    }

    private MeshException ExplainEvent(LogMessage failed)
    {
        QueueState state = failed.State;
        MeshException first = Explain(failed.Jobs.First(part => part.State == state));
        Job[] parts = [.. failed.Jobs.Where(part => !part.IsOpenPart)];
        int handled = parts.Count(part => part.State == QueueState.Handled);
        return parts.Length == 0 ? first : new(first.Code, $"{handled} of {parts.Length} subscribers handled the message; {first.Message}");
    }

    private MeshException Explain(Job job) => job switch
    {
        { IsOpenPart: true, Outcome.Reason: DurableOutbox.NoSubscriber } => new(
            MeshErrors.NoHandler,
            $"the event on '{job.Topic}' has no subscriber; check the topic, and then register a subscriber and retry the event, or purge it"),
        { IsOpenPart: true, State: QueueState.Expired } => new(
            MeshErrors.Expired,
            "the event expired before this peer had learned the network's subscribers; check its connection, and then retry the event"),
        _ => OutcomeErrors.Explain(job.Outcome, OutcomeErrors.ReceiverOf(_context, job.To, job.Worker), job.ExpiresAt),
    };

    /// <summary>What an id stands for.</summary>
    /// <param name="Message">The work or the event.</param>
    /// <param name="Job">Null for an event as a whole.</param>
    public sealed record Subject(LogMessage Message, Job? Job)
    {
        public DurableId Id => Job?.MessageId ?? Message.Entry.Id;

        public QueueState State => Job?.State ?? Message.State;

        public Job[] Jobs => Job is { } only ? [only] : [.. Message.Listed];
    }
}
