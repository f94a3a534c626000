using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Adds the rows of an outbox to the counts of the peer's queue.</summary>
internal sealed class TableUsage(OutboxSender sender, OutboxTable table, DateTimeOffset now)
{
    public async Task<QueueUsage> AddToAsync(QueueUsage usage, CancellationToken cancel)
    {
        List<DeliveryCounts> deliveries = await DeliveryCounts.ReadAsync(table, cancel);
        List<ReplayRow> replays =
            await table.Context.AllRows<ReplayRow>().AsNoTracking().Where(replay => replay.Network == table.NetworkHash).ToListAsync(cancel);
        List<QueueDepth> added = [.. await ReadDepthsAsync(cancel), .. deliveries.Select(DepthOf)];

        // The queue counts the copies of deliveries too.
        IEnumerable<QueueDepth> copies = (sender.Relay?.Events.WaitingCopies ?? [])
            .Select(copy => new QueueDepth(LabelOf(copy.Part.Subscriber), Id: null) { Waiting = -1, Bytes = -copy.Bytes });
        QueueDepth[] outgoing =
        [
            .. usage.Outgoing.Concat(added).Concat(copies).GroupBy(depth => depth.Member, StringComparer.Ordinal).Select(Sum)
                .OrderByDescending(depth => depth.Bytes),
        ];
        IEnumerable<string> names =
            deliveries.Select(one => one.Subscriber).Concat(replays.Select(one => one.Subscriber)).Except([DeliveryRow.Unknown]);
        IEnumerable<SubscriberStatus> subscribers = usage.Subscribers.UnionBy(names.Select(Unlisted), subscriber => subscriber.Name);
        return usage with { Outgoing = outgoing, Subscribers = [.. subscribers.Select(Describe).OrderBy(one => one.Name, StringComparer.Ordinal)] };

        SubscriberStatus Describe(SubscriberStatus subscriber)
        {
            QueueDepth depth = Array.Find(outgoing, one => one.Member == LabelOf(subscriber.Name)) ?? new QueueDepth("", Id: null);
            int remaining = deliveries.Where(one => one.Subscriber == subscriber.Name && one is { IsWaiting: true, ReplayId: not null })
                .Sum(one => one.Count);
            ReplayRow? replay = replays.Find(one => one.Subscriber == subscriber.Name && !one.IsCancelled);
            return subscriber with
            {
                Waiting = depth.Waiting, Bytes = depth.Bytes, OldestAge = depth.OldestAge, Failed = depth.Failed,
                Replay = replay is null ? subscriber.Replay : new(replay.Since, replay.BooksAgain, replay.Total, remaining),
            };
        }
    }

    private static string LabelOf(string subscriber) => To.ParseSubscriber(subscriber).Label;

    private static QueueDepth Sum(IEnumerable<QueueDepth> alike) => alike.First() with
    {
        Waiting = Math.Max(alike.Sum(depth => depth.Waiting), 0),
        Scheduled = alike.Sum(depth => depth.Scheduled),
        Bytes = Math.Max(alike.Sum(depth => depth.Bytes), 0),
        OldestAge = alike.Max(depth => depth.OldestAge),
        Dead = alike.Sum(depth => depth.Dead),
        Failed = alike.Sum(depth => depth.Failed),
    };

    /// <summary>A subscriber that is only expected, or that has not registered yet.</summary>
    private SubscriberStatus Unlisted(string name) => new(
        name, [.. sender.Peer.QueueView.Snapshot.KnownSubscribers.Where(topic => topic.Subscriber == name).Select(topic => topic.Pattern)]);

    private QueueDepth DepthOf(DeliveryCounts counts)
    {
        QueueDepth none = new(LabelOf(counts.Subscriber), Id: null);
        return counts.IsWaiting ? Waiting(none, counts.Count, counts.Bytes, counts.Oldest)
            : counts.State == DeliveryState.Failed ? Failed(none, counts.Count, counts.IsRejected)
            : none;
    }

    private QueueDepth Waiting(QueueDepth depth, int count, long bytes, DateTimeOffset oldest) =>
        depth with { Waiting = count, Bytes = bytes, OldestAge = oldest <= now ? now - oldest : null };

    private static QueueDepth Failed(QueueDepth depth, int count, bool isRejected) => depth with { Failed = count, Dead = isRejected ? 0 : count };

    private async Task<IEnumerable<QueueDepth>> ReadDepthsAsync(CancellationToken cancel)
    {
        IQueryable<OutboxMessage> rows = new RowList(sender, table).Rows.Where(OutboxTable.IsUnfinished)
            .Where(row => row.IsSelected == null && row.State != OutboxState.Discarding);

        // The queue of the instance that sends has the enqueued rows.
        if (sender.Relay is not null)
            rows = rows.Where(row => row.State != OutboxState.Enqueued);
        var groups = await rows.GroupBy(row => new { row.Addressee, row.State, row.IsRejected })
            .Select(alike => new
            {
                alike.Key.Addressee, alike.Key.State, alike.Key.IsRejected, Count = alike.Count(), Bytes = alike.Sum(row => (long)row.Payload.Length),
                Oldest = alike.Min(row => row.CreatedAt),
            })
            .ToListAsync(cancel);
        return groups.Select(group =>
        {
            To? to = StoredAddressee.TryParse(group.Addressee);
            QueueDepth none = new(to?.Label ?? group.Addressee, to?.MemberId) { Scheduled = group.State == OutboxState.Scheduled ? group.Count : 0 };
            return group.State == OutboxState.Failed
                ? Failed(none, group.Count, group.IsRejected == true)
                : Waiting(none, group.Count, group.Bytes, group.Oldest);
        });
    }
}
