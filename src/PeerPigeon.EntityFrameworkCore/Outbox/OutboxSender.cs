using System.Threading.Channels;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The outbox of one mesh: it checks the rows that <see cref="MeshOutbox{TContext}"/> adds, and runs the loop that sends them.</summary>
/// <param name="mesh">The mesh, which the application may have decorated.</param>
/// <param name="undecorated">The mesh itself.</param>
/// <param name="environment">The options, the clock and the log.</param>
internal abstract class OutboxSender(IPeerPigeonMesh mesh, PeerPigeonMesh undecorated, OutboxEnvironment environment)
{
    // It holds an item while there may be new work.
    private readonly Channel<bool> _signal =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private long _wakes;

    public IPeerPigeonMesh Mesh => mesh;

    public MeshView View => undecorated.View;

    public OutboxMonitor Monitor { get; } = new(undecorated, environment);

    public Maintenance Maintenance { get; } = new(environment);

    public QueueSweep Sweep { get; } = new(mesh, undecorated.View);

    /// <summary>The number of calls of <see cref="Wake"/>.</summary>
    public long Wakes => Interlocked.Read(ref _wakes);

    protected OutboxEnvironment Environment => environment;

    /// <exception cref="InvalidOperationException">The outbox must not use this home network.</exception>
    public abstract void RequireNetwork(NetworkName home);

    /// <param name="db">The context that gets a message.</param>
    /// <param name="scope">The services of the caller.</param>
    /// <exception cref="InvalidOperationException">No relay would send the message from the database of the context.</exception>
    public abstract void RequireRelay(DbContext db, IServiceProvider scope);

    /// <summary>The rows that the application may read and change.</summary>
    public abstract IQueryable<OutboxMessage> RowsOf(DbContext db);

    /// <summary>Adds what identifies the owner of a new row.</summary>
    public virtual StoredOptions Label(StoredOptions options) => options;

    /// <summary>The table may have changed.</summary>
    public void Wake()
    {
        Interlocked.Increment(ref _wakes);
        _signal.Writer.TryWrite(true);
    }

    /// <summary>A batch has ended, and its results have to be stored.</summary>
    public void WakeForResults() => _signal.Writer.TryWrite(true);

    public void WakeWhenSaved(DbContext db)
    {
        // Removing the handler first subscribes it only once, however many messages the context gets.
        db.SavedChanges -= OnSaved;
        db.SavedChanges += OnSaved;
    }

    /// <returns>False if the time has passed without anything waking it.</returns>
    protected async Task<bool> WaitForWorkAsync(TimeSpan limit, CancellationToken stop)
    {
        await using ITimer timer = environment.Time.CreateTimer(_ => _signal.Writer.TryWrite(false), null, limit, Timeout.InfiniteTimeSpan);
        return await _signal.Reader.ReadAsync(stop);
    }

    protected async Task PauseAfterFailureAsync(CancellationToken stop) =>
        await Task.Delay(environment.Options.RetryDelay, environment.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void OnSaved(object? sender, SavedChangesEventArgs saved) => CommitWatch.WhenVisible((DbContext)sender!, Wake);
}
