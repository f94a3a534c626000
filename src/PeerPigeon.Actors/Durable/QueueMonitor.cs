using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Measures the queues, and publishes the result for metrics and health checks.</summary>
internal sealed class QueueMonitor
{
    private static readonly TimeSpan PublishDelay = TimeSpan.FromSeconds(1), ReportEvery = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly OutboxReports _reports;
    private readonly DurableInbox _inbox;
    private readonly InboxCommands _incoming;
    private readonly HeldItems _held;
    private readonly BlockedTopics _blocked;
    private readonly WorkWarnings _work;
    private readonly QueueStalls _stalls;
    private readonly WorkLog _log;
    private readonly LogReports _jobs;
    private readonly FormerAddressees _former;
    private readonly SubscriberReports _subscribers;
    private MonotonicTime? _reportedAt;
    private bool _isScheduled, _wasHolding;

    public QueueMonitor(
        QueueContext context, DurableOutbox outbox, OutboxReports reports, DurableInbox inbox, InboxCommands incoming, HeldItems held,
        BlockedTopics blocked, (WorkLog Log, LogReports Reports, WorkWarnings Warnings) work, QueueStalls stalls, FormerAddressees former,
        SubscriberReports subscribers)
    {
        _context = context;
        _outbox = outbox;
        _reports = reports;
        _inbox = inbox;
        _incoming = incoming;
        _held = held;
        _blocked = blocked;
        (_log, _jobs, _work) = work;
        _stalls = stalls;
        _former = former;
        _subscribers = subscribers;
        context.Journal.Committed += PublishSoon;
        context.Members.Changed += () =>
        {
            if (_stalls.HasWaiting)
                PublishSoon();
        };
    }

    public QueueUsage Measure() => new(
        Sorted(MeasureOutgoing()), Sorted(_inbox.Depths.Report(_context.Now, _context.Members.NameOf)),
        Sorted(_held.Depths.Report(_context.Now, _context.Members.NameOf)), _context.Settings.QueueBytes)
    {
        Blocked = _blocked.Measure(), Held = Sorted(_incoming.Depths()), Subscribers = _subscribers.Measure(),
    };

    public void Publish()
    {
        QueueUsage usage = Measure();
        ScopedClock clock = _context.Clock;
        MonotonicTime at = clock.Now;
        Diagnosis? held = _incoming.WarningOf(usage.Held);
        Diagnosis? stall = _stalls.Review();
        Diagnosis?[] warnings =
        [
            OutgoingWarning(), StrandedWarning(), _former.DescribeAbandoned(_outbox.Table), RoleWarning(), held,
            BlockedTopics.WarningOf(usage.Blocked), _work.Warning ?? stall, _subscribers.Review(usage.Subscribers),
        ];
        _context.Queue.Snapshot = new(UsageNow, [.. warnings.OfType<Diagnosis>()]);
        if (held is not null && !_wasHolding)
            MeshLog.MessagesHeld.To(_context.Log, held.ToString());
        _wasHolding = held is not null;
        if (_blocked.MayAge(usage.Blocked) || _incoming.MayAge || _work.MayAge)
            clock.Once(_blocked, BlockedTopics.StartupTime / 4, Publish);
        if (_stalls.NextReview is { } delay)
            clock.Once(_stalls, delay, Publish);
        if (_subscribers.NextReview is { } wait)
            clock.Once(_subscribers, wait, Publish);

        QueueUsage UsageNow() => usage with
        {
            Outgoing = Aged(usage.Outgoing), Incoming = Aged(usage.Incoming), Custody = Aged(usage.Custody),
            Subscribers = [.. usage.Subscribers.Select(subscriber => subscriber with { OldestAge = subscriber.OldestAge + (clock.Now - at) })],
            Blocked = [.. usage.Blocked.Select(topic => topic with { OldestAge = topic.OldestAge + (clock.Now - at) })],
        };

        QueueDepth[] Aged(IReadOnlyList<QueueDepth> depths) =>
            [.. depths.Select(depth => depth with { OldestAge = depth.OldestAge + (clock.Now - at) })];
    }

    public void PublishSoon()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        _context.Clock.Once(this, PublishDelay, () =>
        {
            _isScheduled = false;
            Publish();
        });
    }

    public void OnCommitFailed(string error)
    {
        if (_context.Clock.Now - _reportedAt < ReportEvery)
            return;
        _reportedAt = _context.Clock.Now;
        MeshLog.DocumentsUnusable.To(_context.Log, error);
    }

    public void End() => _context.Queue.Snapshot = QueueSnapshot.NotLoaded;

    // Finished work that an earlier version has stored counts among the messages to members.
    private IEnumerable<QueueDepth> MeasureOutgoing() => _jobs.Depths().Concat(_reports.Depths())
        .GroupBy(depth => (depth.Member, depth.Id))
        .Select(same => same.Aggregate((jobs, records) => jobs with
        {
            Handled = jobs.Handled + records.Handled, Rejected = jobs.Rejected + records.Rejected, Expired = jobs.Expired + records.Expired,
            Cancelled = jobs.Cancelled + records.Cancelled,
        }));

    private Diagnosis? OutgoingWarning()
    {
        string? shortage = _outbox.Table.Quota.FindShortage() ?? _inbox.Quota.FindShortage() ?? _held.Quota.FindShortage();
        if (shortage is not null)
            return new(shortage, "pigeon queue shows what is waiting");
        int failed = _outbox.Table.Failed + _log.Consumers.All.Sum(consumer => consumer.Counts.Failed);
        return failed > 0
            ? new(
                $"{Plural.Of(failed, "durable message is a dead letter", "durable messages are dead letters")}, rejected or expired",
                "see pigeon queue list, and then retry or purge them")
            : null;
    }

    private Diagnosis? StrandedWarning() => _outbox.Successions.FindStranded().FirstOrDefault() is { } queue
        ? new(
            $"{Plural.Of(queue.Counts.Waiting, "durable message waits", "durable messages wait")} for a machine whose name "
            + $"'{queue.Name}' now has another id",
            "if it was replaced, enqueue once with AcceptChangedId, and then retry the messages for that name (pigeon queue retry --to)")
        : null;

    private Diagnosis? RoleWarning()
    {
        if (_context.Managed is not null)
            return null;
        string? role = _log.Consumers.All.FirstOrDefault(consumer => consumer is { To.RequiredRole: not null, Counts.Waiting: > 0 })?.To.RequiredRole;
        return role is null ? null : UnmanagedRoles.Explain(role).After("durable messages are waiting, but ");
    }

    private static QueueDepth[] Sorted(IEnumerable<QueueDepth> depths) =>
        [.. depths.OrderByDescending(depth => depth.Bytes).ThenBy(depth => depth.Member, StringComparer.Ordinal)];
}
