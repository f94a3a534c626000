using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Creates the components that work on the counters of one bucket.</summary>
internal sealed class BucketCounters
{
    /// <param name="agreedNow">The time that other members agree has passed; null while this peer may not remove the shares of others.</param>
    /// <param name="enqueue">Queues a write behind the application's writes to the same name.</param>
    public BucketCounters(
        StorageContext context, DocumentTable table, DocumentNames names, Writers writers, DocumentCommits commits, PendingEntries pending,
        CatchUp catchUp, Func<long?> agreedNow, Action<IWrite, Action<object>> enqueue)
    {
        MeshContext mesh = context.Mesh;
        Writes = new(mesh, table, names, writers, pending.Contains);
        ExclusiveSums exclusive = new(mesh, table, writers, Writes);
        Backups = new(mesh, table, names, writers, Writes, exclusive);
        Retired = new(mesh, table, writers, Writes, exclusive, Backups, pending.Contains);
        GraceTimers timers = new(table, writers, context.Clock);
        TimeSpan deletionsKept = mesh.Settings.Documents.DeletionsKept;
        Upkeep = new(table, commits, Writes, Retired, timers, agreedNow, deletionsKept, catchUp, enqueue, context.Clock);
    }

    public CounterWrites Writes { get; }

    public CounterBackups Backups { get; }

    public RetiredShares Retired { get; }

    public CounterUpkeep Upkeep { get; }
}
