namespace PeerPigeon.Actors;

/// <summary>Measures the queues, and publishes the result for metrics and health checks.</summary>
internal sealed class QueueMonitor
{
    private static readonly TimeSpan PublishDelay = TimeSpan.FromSeconds(1), ReportEvery = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly OutgoingTable _outgoing;
    private readonly OutboxReports _reports;
    private readonly DurableInbox _inbox;
    private readonly HeldItems _held;
    private readonly BlockedTopics _blocked;
    private TimeSpan? _reportedAt;
    private bool _isScheduled;

    public QueueMonitor(
        QueueContext context, OutgoingTable outgoing, OutboxReports reports, DurableInbox inbox, HeldItems held, BlockedTopics blocked)
    {
        (_context, _outgoing, _reports, _inbox, _held, _blocked) = (context, outgoing, reports, inbox, held, blocked);
        context.Journal.Committed += PublishSoon;
    }

    public QueueUsage Measure() => new(
        Sorted(_reports.Depths()), Sorted(_inbox.Depths.Report(_context.Now, _context.Members.NameOf)),
        Sorted(_held.Depths.Report(_context.Now, _context.Members.NameOf)), _context.Settings.QueueBytes)
    {
        Blocked = _blocked.Measure(),
    };

    public void Publish()
    {
        (QueueUsage usage, BucketClock clock, TimeSpan at) = (Measure(), _context.Clock, _context.Clock.Monotonic);
        _context.Queue.Usage = () => usage with
        {
            Outgoing = Aged(usage.Outgoing), Incoming = Aged(usage.Incoming), Custody = Aged(usage.Custody),
            Blocked = [.. usage.Blocked.Select(topic => topic with { OldestAge = topic.OldestAge + (clock.Monotonic - at) })],
        };
        string? warning = (_outgoing.Quota.FindShortage() ?? _inbox.Quota.FindShortage() ?? _held.Quota.FindShortage()) is { } shortage
            ? $"{shortage}; pigeon queue shows what is waiting"
            : _outgoing.Failed.Count is > 0 and var failed
                ? $"{failed} durable messages are dead letters, rejected or expired; see pigeon queue list, and then retry or purge them"
            : null;
        if (BlockedTopics.WarningOf(usage.Blocked) is { } blocked)
            warning = warning is null ? blocked : $"{warning}. {blocked}";
        _context.Queue.Warning = warning;
        if (_blocked.MayAge(usage.Blocked))
            clock.Once(_blocked, BlockedTopics.StartupTime / 4, Publish);

        QueueDepth[] Aged(IReadOnlyList<QueueDepth> depths) =>
            [.. depths.Select(depth => depth with { OldestAge = depth.OldestAge + (clock.Monotonic - at) })];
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
        if (_context.Clock.Monotonic - _reportedAt < ReportEvery)
            return;
        _reportedAt = _context.Clock.Monotonic;
        MeshLog.DocumentsUnusable.To(_context.Log, error);
    }

    public void End() => (_context.Queue.Usage, _context.Queue.Warning) = (null, null);

    private static QueueDepth[] Sorted(IEnumerable<QueueDepth> depths) =>
        [.. depths.OrderByDescending(depth => depth.Bytes).ThenBy(depth => depth.Member, StringComparer.Ordinal)];
}
