using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Publishes the usage of the queues and their warnings, for metrics and health checks.</summary>
internal sealed class QueueMonitor(
    QueueContext context, QueueMeter meter, QueueWarnings queueWarnings, InboxCommands incoming, BlockedTopics blocked, WorkWarnings work,
    QueueStalls stalls, SubscriberReports subscribers)
{
    private static readonly TimeSpan PublishDelay = TimeSpan.FromSeconds(1), ReportEvery = TimeSpan.FromMinutes(1);

    private MonotonicTime? _reportedAt;
    private bool _isScheduled, _wasHolding;

    public QueueUsage Measure() => meter.Measure();

    public void Publish()
    {
        QueueUsage usage = Measure();
        ScopedClock clock = context.Clock;
        Diagnosis? held = incoming.WarningOf(usage.Held);
        Diagnosis? stall = stalls.Review();
        Diagnosis?[] warnings =
            [.. queueWarnings.Find(), held, BlockedTopics.WarningOf(usage.Blocked), work.Warning ?? stall, subscribers.Review(usage.Subscribers)];
        context.Queue.Publish(queues => queues with { Usage = new(usage, clock), Warnings = [.. warnings.OfType<Diagnosis>()] });
        if (held is not null && !_wasHolding)
            MeshLog.MessagesHeld.To(context.Log, held.ToString());
        _wasHolding = held is not null;
        if (blocked.MayAge(usage.Blocked) || incoming.MayAge || work.MayAge)
            clock.Once(blocked, BlockedTopics.StartupTime / 4, Publish);
        if (stalls.NextReview is { } delay)
            clock.Once(stalls, delay, Publish);
        if (subscribers.NextReview is { } wait)
            clock.Once(subscribers, wait, Publish);
    }

    public void PublishSoon()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        context.Clock.Once(this, PublishDelay, () =>
        {
            _isScheduled = false;
            Publish();
        });
    }

    public void OnCommitFailed(string error)
    {
        if (context.Clock.Now - _reportedAt < ReportEvery)
            return;
        _reportedAt = context.Clock.Now;
        MeshLog.DocumentsUnusable.To(context.Log, error);
    }

    public void OnMembersChanged()
    {
        if (stalls.HasWaiting)
            PublishSoon();
    }

    public void End() => context.Queue.Publish(queues => queues with { Usage = null, Warnings = [] });
}
