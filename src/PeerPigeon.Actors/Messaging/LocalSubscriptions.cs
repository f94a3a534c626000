using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>A member whose publications arrive here.</summary>
/// <param name="Name">The name that it claims.</param>
/// <param name="Journal">The id of its sequence numbers.</param>
internal sealed record RemotePublisher(PeerId Id, string? Name, long Journal)
{
    public string Label => MemberLabel.Of(Id, Name);
}

/// <summary>Passes publications to the subscriptions that one network can reach, and detects the gaps in each publisher's sequence.</summary>
internal sealed class LocalSubscriptions
{
    private readonly NetworkContext _network;
    private readonly LocalEndpoints _endpoints;
    private readonly TopicCache<Subscription[][]> _twins;     // subscriptions that share their version and their positions
    private readonly TopicCache<Subscription[]> _grouped;

    public LocalSubscriptions(NetworkContext network, LocalEndpoints endpoints)
    {
        _network = network;
        _endpoints = endpoints;
        _twins = new(topic => [.. Match(topic).Where(one => !one.SharesWork).GroupBy(one => one.Positions, (_, twins) => twins.ToArray())]);
        _grouped = new(topic => [.. Match(topic).Where(one => one.SharesWork)]);
    }

    private IEnumerable<Subscription> All => _endpoints.AddedAfter(0).OfType<Subscription>();

    public void OnEndpointsChanged()
    {
        _twins.Clear();
        _grouped.Clear();
    }

    // A pattern may match forbidden topics on purpose, so only an exact subscription misses them.
    public void DeliverOwn(TopicPayload payload, bool isAllowed)
    {
        foreach (Subscription[] twins in _twins[payload.Topic])
        {
            foreach (Subscription subscription in twins)
            {
                if (isAllowed)
                    subscription.Add(new Delivery(payload, _network.Self, _network.OwnName, _network.Name, _network.Context));
                else if (!Topics.HasWildcard(subscription.Pattern))
                    subscription.AddMissed(1);
            }
        }
    }

    public void Deliver(SessionMessage.Publish message, RemotePublisher from, MonotonicTime sentAt)
    {
        MonotonicTime publishedAt = sentAt - message.Age;
        Delivery delivery = new(message.Payload, from.Id, from.Name, _network.Name, _network.Context);
        foreach (Subscription[] twins in _twins[message.Payload.Topic])
        {
            if (!TryAdvance(twins[0], from, (message.After, message.Version), new TimedCount(publishedAt)))
                continue;
            foreach (Subscription subscription in twins)
            {
                if (subscription.StartedAt <= publishedAt)
                    subscription.Add(delivery);
            }
        }
    }

    /// <param name="sentAt">When it was sent.</param>
    /// <param name="report">Receives the receipt, on any thread.</param>
    /// <param name="unread">See <see cref="Delivery.Unread"/>.</param>
    public void Deliver(
        SessionMessage.GroupMessage message, RemotePublisher from, MonotonicTime sentAt, Action<SessionMessage> report, UnreadMessage unread)
    {
        Subscription[] matching =
            Array.FindAll(_grouped[message.Payload.Topic], one => Topics.Comparer.Equals(one.Options.Group, message.Group));
        SessionMessage.GroupReceipt receipt = new(
            message.Id, GroupOutcome.Refused, matching is [var oldest, ..] ? (sentAt - (oldest.StartedAt ?? sentAt), oldest.Options.Capacity) : null);
        if (matching.Where(one => message.Age == TimeSpan.Zero || one.StartedAt <= sentAt - message.Age).MinBy(one => one.Load) is not { } chosen)
        {
            report(receipt);
            return;
        }

        chosen.Add(
            new Delivery(message.Payload, from.Id, from.Name, _network.Name, _network.Context) { Settle = Settle, Unread = unread }, message.Missed);
        if (message.Missed > 0)
            _network.Context.ReportMissed(chosen.Pattern, message.Missed, $"{from.Label} could not pass them to a member of '{message.Group}'");

        void Settle(bool isTaken) => report(receipt with { Outcome = isTaken ? GroupOutcome.Taken : GroupOutcome.HandedBack });
    }

    public void OnSkipped(SessionMessage.Skipped skipped, RemotePublisher from, MonotonicTime sentAt)
    {
        (long after, long version, TimeSpan oldest, TimeSpan newest) = skipped.Scope ?? (0, long.MaxValue, TimeSpan.Zero, TimeSpan.Zero);
        TimedCount lost = new(sentAt - oldest, sentAt - newest, skipped.Count);
        IEnumerable<Subscription> affected = skipped.Topic.Length == 0 ? All : _twins[skipped.Topic]
            .Where(twins => TryAdvance(twins[0], from, (after, version), lost))
            .SelectMany(twins => twins);
        foreach (Subscription subscription in affected)
            ReportMissed(subscription, lost.Since(subscription.StartedAt ?? sentAt), from);
    }

    /// <summary>The subscriptions for which a publisher wants to report its sequence numbers, oldest first.</summary>
    public Subscription[] List(SessionMessage.ListSubscriptions query) =>
    [
        .. _endpoints.AddedAfter(query.After).OfType<Subscription>().Where(one => !one.SharesWork && one.Version <= query.Version)
            .Take(SessionMessage.SubscriptionList.MaxEntries),
    ];

    /// <summary>Reports the publications between each subscription's own position and the publisher's sequence number as missed.</summary>
    public void OnPositions(Subscription[] listed, SessionMessage.Positions positions, RemotePublisher from, MonotonicTime sentAt)
    {
        foreach (var twins in listed.Zip(positions.Entries).GroupBy(entry => entry.First.Positions))
        {
            PublisherPositions.Position own = twins.Key.Of(from.Id, from.Journal);
            long sequence = twins.First().Second.Sequence;
            long gap = sequence - own.Sequence;

            // A publisher also reports 0 for a pattern that this peer may not read at the moment.
            if (sequence == 0)
                continue;
            foreach ((Subscription subscription, (_, long sinceOpened)) in twins)
                ReportMissed(subscription, subscription.StartedAt <= own.Until ? gap : Math.Min(gap, sinceOpened), from);
            own.Sequence = sequence;
            own.Until = sentAt;
        }
    }

    private static bool TryAdvance(Subscription subscription, RemotePublisher from, (long After, long Version) scope, TimedCount publications)
    {
        if (subscription.Version <= scope.After || subscription.Version > scope.Version)
            return false;
        PublisherPositions.Position own = subscription.Positions.Of(from.Id, from.Journal);
        own.Sequence += publications.Count;
        own.Until = own.Until > publications.Last ? own.Until : publications.Last;
        return true;
    }

    private IEnumerable<Subscription> Match(string topic) => _endpoints.Match(topic).OfType<Subscription>();

    private void ReportMissed(Subscription subscription, long count, RemotePublisher from)
    {
        if (count <= 0)
            return;
        subscription.AddMissed(count);
        _network.Context.ReportMissed(subscription.Pattern, count, $"the connection from {from.Label} was too slow, interrupted or not yet open");
    }
}
