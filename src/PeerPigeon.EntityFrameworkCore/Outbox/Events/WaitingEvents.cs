using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Finds the events in the table that no lane will take. The mesh reports the lanes that are stuck. It is thread-safe.</summary>
internal sealed class WaitingEvents(PeerPigeonMesh mesh, OutboxEnvironment environment)
{
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1), OpenLimit = TimeSpan.FromMinutes(1);

    // The oldest open event, and since when it has been that.
    private volatile OldestOpen? _oldestOpen;

    public async Task<IEnumerable<Diagnosis>> CheckAsync(OutboxTable table, CancellationToken cancel)
    {
        // While this peer is offline, that is the problem to report.
        MeshStatus status = mesh.GetStatus();
        if (status.IsInFallbackMode || (!status.Connected && status.ConnectedCount == 0))
        {
            _oldestOpen = null;
            return [];
        }

        List<DeliveryCounts> counts = await MayHaveProblemAsync(table, cancel) ? await DeliveryCounts.ReadAsync(table, cancel) : [];
        return ((Diagnosis?[])[ReviewOpen(counts.Find(one => one.State == DeliveryState.Open)), ReviewAbsent(counts)]).OfType<Diagnosis>();
    }

    // It reads only indexes, whereas the counts read a whole backlog.
    private async Task<bool> MayHaveProblemAsync(OutboxTable table, CancellationToken cancel)
    {
        DateTimeOffset limit = environment.Time.GetUtcNow() - AbandonedAfter;
        IQueryable<DeliveryRow> parts = table.Context.AllRows<DeliveryRow>();
        return await parts.AnyAsync(part => part.Network == table.NetworkHash && part.State == DeliveryState.Open, cancel)
            || await table.Rows.AnyAsync(row => row.State == OutboxState.Enqueued && row.CreatedAt <= limit, cancel);
    }

    private Diagnosis? ReviewOpen(DeliveryCounts? open)
    {
        OldestOpen? oldest = _oldestOpen;
        if (oldest?.CreatedAt != open?.Oldest)
            _oldestOpen = oldest = open is null ? null : new OldestOpen(open.Oldest, environment.Time.GetTimestamp());
        if (open is null || environment.Time.GetElapsedTime(oldest!.SeenAt) < OpenLimit)
            return null;
        return new(
            $"{Plural.Of(open.Count, "event waits", "events wait")} for the selection of subscribers, because this peer has not learned them all",
            "start a subscriber, check the members' health, or cancel the events");
    }

    private Diagnosis? ReviewAbsent(List<DeliveryCounts> counts)
    {
        IReadOnlyList<SubscriberStatus> known = mesh.QueueView.Snapshot.Usage?.Read().Subscribers ?? [];
        DateTimeOffset limit = environment.Time.GetUtcNow() - AbandonedAfter;
        DeliveryCounts? abandoned = counts.Where(one => one is { State: DeliveryState.Waiting, ReplayId: null } && one.Oldest <= limit)
            .Where(one => !known.Any(subscriber => subscriber.Name == one.Subscriber && subscriber.Replicas.Count > 0)).MinBy(one => one.Oldest);
        return abandoned is null
            ? null
            : new(
                $"the subscriber '{abandoned.Subscriber}' has no running replica, and "
                + $"{Plural.Of(abandoned.Count, "event waits", "events wait")} for it",
                "start it, or delete it (pigeon queue unsubscribe)");
    }

    private sealed record OldestOpen(DateTimeOffset CreatedAt, long SeenAt);
}
