using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs the cleanup of an inbox, in the host's database and in those of its rooms. Several instances can do so at once.</summary>
internal sealed class InboxService<TContext>(
    MeshInbox<TContext> inbox, IServiceScopeFactory scopes, ILogger<MeshInbox<TContext>> logger, MeshRegistry? registry = null)
    : BackgroundService
    where TContext : DbContext
{
    private const int MaxParallelDatabases = 4;

    private int _round;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Tables.RequireInModel<TContext, InboxKey>(scopes, nameof(MeshModelExtensions.AddMeshInbox));
        return base.StartAsync(cancellationToken);
    }

    /// <summary>Cleans each database once, however many rooms share it.</summary>
    internal async Task CleanUpAsync(CancellationToken stop)
    {
        List<(string Address, MeshHandle? Room)> users = [];
        MeshHandle?[] rooms = [null, .. registry?.Rooms ?? []];
        foreach (MeshHandle? room in rooms)
            await UseDatabaseAsync(room, db => NoteAddress(db, room), stop);

        // The rooms of an address take turns, because a connection interceptor may still give each a database of its own.
        int round = _round++;
        IEnumerable<MeshHandle?> chosen = users.GroupBy(user => user.Address, user => user.Room, StringComparer.Ordinal)
            .Select(sharing => sharing.ElementAt(round % sharing.Count()));
        ParallelOptions limits = new() { MaxDegreeOfParallelism = MaxParallelDatabases, CancellationToken = stop };
        await Parallel.ForEachAsync(chosen, limits, (room, cancel) => UseDatabaseAsync(room, db => inbox.Retention.CleanUpAsync(db, cancel), cancel));

        Task NoteAddress(TContext db, MeshHandle? room)
        {
            users.Add((DatabaseIdentity.InboxAddressOf(db), room));
            return Task.CompletedTask;
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(InboxRetention.CleanupInterval, inbox.Retention.Time, stoppingToken);
                await CleanUpAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping.
        }
    }

    /// <summary>Calls back with the context of a room, or with that of a scope without one. It logs a failure.</summary>
    private async ValueTask UseDatabaseAsync(MeshHandle? room, Func<TContext, Task> use, CancellationToken stop)
    {
        try
        {
            await using AsyncServiceScope scope = room is null ? scopes.CreateAsyncScope() : registry!.CreateScope(room);
            IServiceProvider services = scope.ServiceProvider;
            TContext? db = room is null ? Tables.FindWithoutRoom<TContext>(services) : services.GetRequiredService<TContext>();
            if (db is not null)
                await use(db);
        }
        catch (Exception error)
        {
            stop.ThrowIfCancellationRequested();
            if (room is null)
                logger.InboxCleanupFailed(error);
            else
                logger.RoomInboxCleanupFailed(error, room.Name);
        }
    }
}
