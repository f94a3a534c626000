using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Finds the oldest due row that has waited too long, although it could have been handled. It is thread-safe.</summary>
/// <remarks>
/// Time counts only while a lane can move: while its addressee is online, or while none of its rows has reached the mesh or been refused by it.
/// That time is monotonic, so neither the backlog of a night nor a wrong date is a stall.
/// </remarks>
internal sealed class OverdueRows(PeerPigeonMesh mesh, OutboxEnvironment environment)
{
    // Since when each lane has had rows, and has been able to move.
    private volatile Dictionary<Lane, long> _movableSince = [];

    private TimeSpan Limit => environment.Options.StallTimeout;

    private QueueCalls Queue => mesh.OwnQueue;

    /// <summary>Call it when the outbox has no due rows.</summary>
    public void Clear() => _movableSince = [];

    /// <returns>The problem; null if there is none.</returns>
    public async Task<Diagnosis?> CheckAsync(OutboxTable table, CancellationToken cancel)
    {
        DateTimeOffset now = environment.Time.GetUtcNow();
        IQueryable<OutboxMessage> due = table.Unselected.Where(row => row.State == OutboxState.Pending || row.State == OutboxState.Enqueued
            || row.State == OutboxState.Retrying || (row.State == OutboxState.Scheduled && row.CreatedAt <= now));
        OnlineMembers online = new(mesh.View);
        List<Backlog> movable = (await ReadBacklogsAsync(due, cancel)).FindAll(backlog => backlog.IsUntouched || IsOnline(backlog.Lane, online));
        long timestamp = environment.Time.GetTimestamp();
        Dictionary<Lane, long> before = _movableSince;
        Dictionary<Lane, long> since = movable.ToDictionary(backlog => backlog.Lane, backlog => before.GetValueOrDefault(backlog.Lane, timestamp));
        _movableSince = since;

        DateTimeOffset cutoff = now - Limit;
        foreach (Backlog backlog in movable.Where(backlog => backlog.Oldest <= cutoff).OrderBy(backlog => backlog.Oldest))
        {
            if (environment.Time.GetElapsedTime(since[backlog.Lane]) < Limit)
                continue;
            if (backlog.IsUntouched)
                return Describe(backlog.Lane, now - backlog.Oldest, new("no instance has enqueued it", "check the one that holds the lease"));
            if (await FindWaitingAsync(due, backlog.Lane, cutoff, online, cancel) is { } createdAt)
                return Describe(backlog.Lane, now - createdAt, new("its receiver is online", "check that its handler runs and keeps up"));
        }

        return null;
    }

    private static Diagnosis Describe(Lane lane, TimeSpan age, Diagnosis cause) =>
        cause.WithPrefix($"the outbox is stalled: a message on '{lane.Topic}' for '{lane.Addressee}' has waited {age.TotalSeconds:0} s, and ");

    private static async Task<List<Backlog>> ReadBacklogsAsync(IQueryable<OutboxMessage> due, CancellationToken cancel)
    {
        var lanes = await due.GroupBy(row => new { row.Addressee, row.Topic, row.Retries })
            .Select(rows => new
            {
                rows.Key.Addressee, rows.Key.Topic, rows.Key.Retries, Oldest = rows.Min(row => row.CreatedAt),
                Touched = rows.Count(row => row.State == OutboxState.Enqueued || row.Error != null),
            })
            .ToListAsync(cancel);

        // The relay holds rows back behind those of other topics of their addressee.
        HashSet<string> touched = new(lanes.Where(lane => lane.Touched > 0).Select(lane => lane.Addressee), StringComparer.Ordinal);
        return lanes.ConvertAll(
            lane => new Backlog(new Lane(lane.Addressee, lane.Topic, lane.Retries), lane.Oldest, IsUntouched: !touched.Contains(lane.Addressee)));
    }

    // The relay is about to mark a row with a malformed addressee as failed.
    private static bool IsOnline(Lane lane, OnlineMembers online) => StoredAddressee.TryParse(lane.Addressee) is { } to
        && (StoredAddressee.IsWork(lane.Addressee) ? online.HasWorker(to, lane.Topic) : online.HasMember(to));

    /// <summary>Asks this peer's queue, because only the sender knows which messages are postponed, and which members still owe a receipt.</summary>
    /// <returns>The creation time of the first old row that waits for an online member; null if there is none.</returns>
    private async Task<DateTimeOffset?> FindWaitingAsync(
        IQueryable<OutboxMessage> due, Lane lane, DateTimeOffset cutoff, OnlineMembers online, CancellationToken cancel)
    {
        // Other messages are handled in order, so their first one decides.
        int count = StoredAddressee.IsWork(lane.Addressee) ? OutboxTable.PageSize : 1;
        var rows = await due.Where(row => row.Addressee == lane.Addressee && row.Topic == lane.Topic && row.Retries == lane.Retries)
            .Where(row => row.State == OutboxState.Enqueued && row.CreatedAt <= cutoff)
            .OrderBy(row => row.Sequence).Take(count).Select(row => new { row.MessageId, row.CreatedAt }).ToListAsync(cancel);
        foreach (var row in rows)
        {
            if (await Queue.FindAsync(row.MessageId!, cancel) is not { State: QueueState.Waiting } message)
                continue;
            IReadOnlyList<QueuedMessage> parts = message.Parts is null
                ? [message]
                : await Queue.ListAsync(new QueueQuery { ParentId = message.MessageId, State = QueueState.Waiting }, cancel);
            if (parts.Any(part => part.Failure != FailureKind.Postponed && (part.To is not { } member || online.HasMember(member))))
                return row.CreatedAt;
        }

        return null;
    }

    /// <summary>Rows that wait for the same thing. Retried rows are apart, because they are old, but have only just become due.</summary>
    private sealed record Lane(string Addressee, string Topic, int Retries);

    /// <summary>The due rows of a lane. It is untouched if no row of its addressee is enqueued or has an error.</summary>
    private sealed record Backlog(Lane Lane, DateTimeOffset Oldest, bool IsUntouched);
}
