namespace PeerPigeon.Actors.Durable;

/// <summary>Measures the usage of all queues.</summary>
internal sealed class QueueMeter(
    QueueContext context, OutboxReports reports, LogReports work, DurableInbox inbox, InboxCommands incoming, HeldItems held, BlockedTopics blocked,
    SubscriberReports subscribers)
{
    public QueueUsage Measure() => new(
        Sorted(MeasureOutgoing()), Sorted(inbox.Depths.Report(context.Now, context.Members.NameOf)),
        Sorted(held.Depths.Report(context.Now, context.Members.NameOf)), context.Settings.QueueBytes)
    {
        Blocked = blocked.Measure(), Held = Sorted(incoming.Depths()), Subscribers = subscribers.Measure(),
    };

    // Finished work that an earlier version has stored counts among the messages to members.
    private IEnumerable<QueueDepth> MeasureOutgoing() => work.Depths().Concat(reports.Depths())
        .GroupBy(depth => (depth.Member, depth.Id))
        .Select(same => same.Aggregate((jobs, records) => jobs with
        {
            Handled = jobs.Handled + records.Handled, Rejected = jobs.Rejected + records.Rejected, Expired = jobs.Expired + records.Expired,
            Cancelled = jobs.Cancelled + records.Cancelled,
        }));

    private static QueueDepth[] Sorted(IEnumerable<QueueDepth> depths) =>
        [.. depths.OrderByDescending(depth => depth.Bytes).ThenBy(depth => depth.Member, StringComparer.Ordinal)];
}
