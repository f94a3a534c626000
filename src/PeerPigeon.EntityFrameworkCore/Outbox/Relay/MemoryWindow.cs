using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Leaves a backlog in the database if the mesh has no state directory, and would keep it in memory.</summary>
internal static class MemoryWindow
{
    public const long MaxBytes = 1024 * 1024;

    public const int MaxRows = 100;

    /// <summary>The queues that have enough enqueued rows. Work has a queue for each topic, and other messages one for each addressee.</summary>
    /// <remarks>An ordering key spans topics, so a full topic with such rows holds back all work of its selection.</remarks>
    public static async Task<RowQueue[]> FindFullAsync(OutboxTable table, CancellationToken cancel)
    {
        var topics = await table.Unselected.Where(row => row.State == OutboxState.Enqueued)
            .GroupBy(row => new { row.Addressee, row.Topic })
            .Select(rows => new
            {
                rows.Key.Addressee, rows.Key.Topic, Count = rows.Count(), Bytes = rows.Sum(row => (long)row.Payload.Length),
                MayHaveKey = rows.Count(row => row.OrderingKey != null || row.Layout == null),
            })
            .ToListAsync(cancel);
        return
        [
            .. topics.GroupBy(topic => new RowQueue(topic.Addressee, StoredAddressee.IsWork(topic.Addressee) ? topic.Topic : null))
                .Where(queue => queue.Sum(topic => topic.Count) >= MaxRows || queue.Sum(topic => topic.Bytes) >= MaxBytes)
                .Select(queue => queue.Any(topic => topic.MayHaveKey > 0) ? new RowQueue(queue.Key.Addressee) : queue.Key),
        ];
    }
}
