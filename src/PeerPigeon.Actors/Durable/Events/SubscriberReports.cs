using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Describes the subscribers for operators, and reports events that are not getting to them.</summary>
internal sealed class SubscriberReports(
    QueueContext context, WorkLog log, LogReports jobs, Audience audience, SubscriberRegistry registry, RegistrySync sync, OwnSubscribers own)
{
    // The backlog of a subscriber can reach half of the quota before events are refused.
    private const int QuotaDivisor = 16;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);

    // Since when events have been open without any being completed.
    private MonotonicTime? _openSince;
    private long _selected;

    /// <summary>The time until <see cref="Review"/> may find a problem without any other change; null for never.</summary>
    public TimeSpan? NextReview { get; private set; }

    private long[] Quotas => [context.Settings.QueueBytes, context.Settings.QueueSenderBytes, context.Settings.QueueAddresseeBytes];

    private long LargeBacklog => Quotas.Where(quota => quota > 0).Min() / QuotaDivisor;

    // While this peer is offline, that is the problem to report.
    private bool IsOnline => context.Members.HasLinks || sync.KnowsMembers;

    /// <summary>A subscriber that is only expected is listed once it has a backlog, because its name comes from another room.</summary>
    public SubscriberStatus[] Measure() =>
        [.. DescribeAll().Where(subscriber => subscriber.Waiting + subscriber.Failed > 0 || IsRegistered(subscriber))];

    public IEnumerable<SubscriberStatus> DescribeAll() => audience.Topics.GroupBy(topic => topic.Subscriber, topic => topic.Pattern).Select(Describe);

    /// <summary>Describes the first problem; null if there is none.</summary>
    public Diagnosis? Review(IReadOnlyList<SubscriberStatus> subscribers)
    {
        NextReview = null;
        Diagnosis? open = ReviewOpenEvents();
        Diagnosis? abandoned = IsOnline ? ReviewAbsent([.. subscribers.Where(one => one is { Replicas.Count: 0, Waiting: > 0 })]) : null;
        return own.Warning ?? open ?? abandoned;
    }

    private bool IsRegistered(SubscriberStatus subscriber) =>
        subscriber.Topics.Any(pattern => registry.Current.Find(new SubscriberTopic(subscriber.Name, pattern)) is not null);

    private SubscriberStatus Describe(IGrouping<string, string> topics)
    {
        var to = To.ParseSubscriber(topics.Key);
        Consumer? consumer = log.Consumers.Find(to);
        QueueCounts counts = consumer?.Counts ?? new();
        IEnumerable<PeerId> others = context.Memory.Members
            .Where(member => context.Members.HasLinks && !member.IsSuspected && to.Matches(member.Id, member.Profile))
            .Select(member => member.Id);
        return new(topics.Key, [.. topics])
        {
            Replicas = [.. (own.Runs(topics.Key) ? others.Append(context.Self) : others).Order()],
            Waiting = counts.Waiting,
            Bytes = counts.Bytes,
            OldestAge = consumer is null ? null : jobs.AgeOf(consumer),
            Failed = counts.Failed,
        };
    }

    private Diagnosis? ReviewOpenEvents()
    {
        long selected = log.Consumers.Find(To.Subscribers)?.Counts[QueueState.Handled] ?? 0;
        bool isWaiting = log.OpenEvents > 0 && IsOnline;
        if (!isWaiting || selected != _selected)
            _openSince = null;
        _selected = selected;
        if (!isWaiting)
            return null;

        _openSince ??= context.Clock.Now;
        return HasPassed(context.Clock.Now - _openSince, BlockedTopics.StartupTime)
            ? ExplainOpenEvents().WithPrefix($"{Plural.Of(log.OpenEvents, "event waits", "events wait")} for the selection of subscribers, because ")
            : null;
    }

    private Diagnosis ExplainOpenEvents()
    {
        if (registry.Stored.Digest != 0 && context.Queue.AwaitsStoredRegistry)
            return new("the outbox has not read the subscribers in its database", "check the outbox's health");
        return sync.HasSources
            ? new("this peer cannot fetch the subscribers from a member", "check the members' health")
            : new("no other member that knows the network's subscribers is present", "start a subscriber, or cancel the events");
    }

    private Diagnosis? ReviewAbsent(SubscriberStatus[] absent)
    {
        SubscriberStatus? abandoned = Array.Find(absent, one => one.Bytes >= LargeBacklog || HasPassed(one.OldestAge, AbandonedAfter));
        return abandoned is null
            ? null
            : new(
                $"the subscriber '{abandoned.Name}' has no running replica, and "
                + $"{Plural.Of(abandoned.Waiting, "event")} with {abandoned.Bytes} bytes {(abandoned.Waiting == 1 ? "waits" : "wait")} for it",
                "start it, or delete it (pigeon queue unsubscribe) before its events fill the quota");
    }

    private bool HasPassed(TimeSpan? age, TimeSpan limit)
    {
        TimeSpan? left = limit - age;
        if (left > TimeSpan.Zero && !(NextReview <= left))
            NextReview = left;
        return left <= TimeSpan.Zero;
    }
}
