using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The deliveries of one subscriber that are alike.</summary>
/// <param name="Subscriber">Its name, or <see cref="DeliveryRow.Unknown"/>.</param>
/// <param name="State">Their state.</param>
/// <param name="IsRejected">Whether they have failed because they were rejected.</param>
/// <param name="ReplayId">The replay that has added them.</param>
/// <param name="Count">Their number.</param>
/// <param name="Bytes">The size of their values.</param>
/// <param name="Oldest">The first creation time of their events.</param>
internal sealed record DeliveryCounts(
    string Subscriber, DeliveryState State, bool IsRejected, Guid? ReplayId, int Count, long Bytes, DateTimeOffset Oldest)
{
    public bool IsWaiting => State is DeliveryState.Waiting or DeliveryState.Retrying or DeliveryState.Open;

    public static Task<List<DeliveryCounts>> ReadAsync(OutboxTable table, CancellationToken cancel) => table.Context.AllRows<DeliveryRow>()
        .Where(part => part.Network == table.NetworkHash)
        .Join(
            table.Rows.Where(row => row.State != OutboxState.Discarding), part => part.RowId, row => row.Id,
            (part, row) => new { part.Lane, part.Subscriber, part.State, part.IsRejected, part.ReplayId, row.Payload.Length, row.CreatedAt })
        .GroupBy(one => new { one.Lane, one.Subscriber, one.State, one.IsRejected, one.ReplayId })
        .Select(alike => new DeliveryCounts(
            alike.Key.Subscriber, alike.Key.State, alike.Key.IsRejected, alike.Key.ReplayId, alike.Count(), alike.Sum(one => (long)one.Length),
            alike.Min(one => one.CreatedAt)))
        .ToListAsync(cancel);
}
