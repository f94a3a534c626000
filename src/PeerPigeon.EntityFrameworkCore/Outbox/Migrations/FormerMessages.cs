using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Fills the columns that the rows of releases before 0.8.0 lack. Several replicas can do so at once.</summary>
/// <remarks>
/// It leaves the options as they are, so a replica of 0.7.0 can still send the row. The relay also sends a row that such a replica has just
/// saved, so only a room's registration and its deletion wait for this.
/// </remarks>
internal static class FormerMessages
{
    public static async Task ConvertAllAsync(DbContext db, CancellationToken cancel)
    {
        bool hasMore;
        do
            hasMore = await ConvertSomeAsync(db, cancel);
        while (hasMore);
    }

    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> ConvertSomeAsync(DbContext db, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> former = db.AllRows<OutboxMessage>().Where(row => row.Layout == null);
        List<FormerRow> page = await former.OrderBy(row => row.Room).Take(Pages.MaxRows)
            .Select(row => new FormerRow(row.Sequence, row.Addressee, row.State, row.Error, row.Options)).ToListAsync(cancel);
        if (page.Count > 0)
            await db.InTransactionAsync(token => UpdateAsync(former, page, token), cancel);
        return page.Count == Pages.MaxRows;
    }

    private static async Task UpdateAsync(IQueryable<OutboxMessage> former, List<FormerRow> page, CancellationToken cancel)
    {
        foreach (IGrouping<Columns, long> alike in page.OrderBy(row => row.Sequence).GroupBy(ColumnsOf, row => row.Sequence))
        {
            long[] sequences = [.. alike];
            Columns values = alike.Key;
            IQueryable<OutboxMessage> rows = former.Where(row => sequences.Contains(row.Sequence));
            if (values.WasUnread)
            {
                await rows.Where(row => row.State == OutboxState.Failed).ExecuteUpdateAsync(
                    set => set.SetProperty(row => row.State, OutboxState.Pending).SetProperty(row => row.Error, (string?)null), cancel);
            }

            await rows.ExecuteUpdateAsync(
                set =>
                {
                    set.SetProperty(row => row.Layout, OutboxSchema.Layout).SetProperty(row => row.Room, values.Room)
                        .SetProperty(row => row.IsEarly, values.IsEarly).SetProperty(row => row.OrderingKey, values.OrderingKey)
                        .SetProperty(row => row.IsRejected, values.IsRejected);
                    if (values.IsScheduled)
                        set.SetProperty(row => row.DueAt, row => row.CreatedAt);
                },
                cancel);
        }
    }

    private static Columns ColumnsOf(FormerRow row)
    {
        var options = FormerOptions.Parse(row.Options);
        string error = row.State == OutboxState.Failed ? row.Error ?? "" : "";
        bool isUnreadEvent = row.Addressee == StoredAddressee.Subscribers && error.StartsWith("FormatException: 'any:", StringComparison.Ordinal);
        bool isUnreadKey = options.OrderingKey is not null && error.StartsWith(nameof(JsonException), StringComparison.Ordinal);
        bool isRejected = error.StartsWith($"{MeshErrors.Rejected}:", StringComparison.Ordinal);
        return new(
            options.Room,
            IsEarly: options.Early ? true : null,
            options.OrderingKey,
            IsRejected: isRejected ? true : null,
            IsScheduled: row.State == OutboxState.Scheduled,
            WasUnread: isUnreadEvent || isUnreadKey);
    }

    private sealed record FormerRow(long Sequence, string Addressee, OutboxState State, string? Error, string Options);

    /// <param name="WasUnread">Whether a relay of version 0.6.0 has failed the row, because it is an event or has an ordering key.</param>
    private sealed record Columns(string? Room, bool? IsEarly, string? OrderingKey, bool? IsRejected, bool IsScheduled, bool WasUnread);
}
