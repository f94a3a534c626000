using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Leaves a backlog in the database if the mesh has no state directory, and would keep it in memory.</summary>
internal static class MemoryWindow
{
    public const long MaxBytes = 1024 * 1024;

    private const int MaxRows = 100;

    /// <summary>The queues that have enough enqueued rows. Work has a queue for each topic, and other messages one for each addressee.</summary>
    /// <remarks>
    /// An ordering key spans topics, so a full topic with such rows holds back all work of its selection. Events have no window, because one
    /// absent subscriber would fill it. The quota and the memory budget bound them.
    /// </remarks>
    public static async Task<IEnumerable<(string Addressee, string? Topic)>> FindFullAsync(OutboxTable table, CancellationToken cancel)
    {
        const string Keyed = StoredOptions.KeyedSuffix;
        var topics = await table.Rows.Where(row => row.State == OutboxState.Enqueued && row.Addressee != StoredAddressee.Subscribers)
            .GroupBy(row => new { row.Addressee, row.Topic })
            .Select(rows => new
            {
                rows.Key.Addressee, rows.Key.Topic, Count = rows.Count(), Bytes = rows.Sum(row => (long)row.Payload.Length),
                WithKey = rows.Count(row => row.Options.Substring(row.Options.Length - Keyed.Length, Keyed.Length) == Keyed),
            })
            .ToListAsync(cancel);
        return topics.GroupBy(topic => (topic.Addressee, Topic: StoredAddressee.IsWork(topic.Addressee) ? topic.Topic : null))
            .Where(queue => queue.Sum(topic => topic.Count) >= MaxRows || queue.Sum(topic => topic.Bytes) >= MaxBytes)
            .Select(queue => queue.Any(topic => topic.WithKey > 0) ? (queue.Key.Addressee, null) : queue.Key);
    }
}
