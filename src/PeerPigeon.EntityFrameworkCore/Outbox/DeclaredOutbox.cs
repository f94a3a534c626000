using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The outbox of a declared mesh. It polls the database that a new service scope gets.</summary>
internal sealed class DeclaredOutbox<TContext>(
    IPeerPigeonMesh mesh, PeerPigeonMesh undecorated, OutboxEnvironment environment, IServiceScopeFactory scopes)
    : OutboxSender(mesh, undecorated, environment)
    where TContext : DbContext
{
    private readonly OutboxNetworks<TContext> _networks = new(undecorated, scopes);
    private readonly OutboxDatabases<TContext> _databases = new(scopes);
    private readonly StoredSubscribers _subscribers = new(StoredSubscribers.DeclaredPrefix, undecorated);
    private LeasedRelay? _relay;
    private long _checkedAt = environment.Time.GetTimestamp();
    private long? _signalReadAt;

    /// <summary>Whether the rooms send their own rows, which may be in the same table.</summary>
    public bool IsBesideRooms { get; init; }

    private KeyCleanup Keys => field ??= new(Maintenance, Environment.Time);

    public override void RequireNetwork(NetworkName home) => _networks.Require(home);

    /// <summary>Keeps a host from serving an open network if the database remembers a closed one. Only that can tell without a volume.</summary>
    /// <exception cref="InvalidOperationException">The mesh has started without its key or its managed state.</exception>
    public void RequireProtection()
    {
        NetworkName home = Mesh.OriginalNetworkName;
        if (!home.IsPrivate && _networks.TryFindStricter(home) is { } refusal)
            throw new InvalidOperationException(refusal.ToString());
    }

    public override void RequireRelay(DbContext db, IServiceProvider scope) => _databases.RequireRelay(db);

    public override IQueryable<OutboxMessage> RowsOf(DbContext db) => OwnOf(db.Set<OutboxMessage>());

    public async Task<OutboxReport> CheckAsync(IServiceProvider scope, CancellationToken cancel)
    {
        TContext db = scope.GetRequiredService<TContext>();
        NetworkName home = Mesh.OriginalNetworkName;
        int foreign = await CountForeignAsync(db, home, cancel);
        return await Monitor.CheckAsync(new OutboxTable(db, home), foreign, _networks.FindRefusal(home), cancel);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        _subscribers.Start(Wake);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                bool hasMore = await StepAsync(stop);
                Monitor.OnMaintained(Maintenance.Report());
                if (!hasMore)
                    await WaitForWorkAsync(Environment.Options.PollInterval, stop);
            }
            catch (Exception error)
            {
                if (stop.IsCancellationRequested)
                    break;
                Monitor.OnFailed(error, logEvent: 2200);
                Environment.Logger.OutboxFailed(error, Environment.Options.RetryDelay);
                await PauseAfterFailureAsync(stop);
            }
        }

        await ReleaseLeaseAsync();
    }

    private IQueryable<OutboxMessage> OwnOf(IQueryable<OutboxMessage> rows) => IsBesideRooms ? RoomRows.WithoutRoom(rows) : rows;

    private Task<int> CountForeignAsync(TContext db, NetworkName home, CancellationToken cancel) =>
        OwnOf(db.AllRows<OutboxMessage>()).CountAsync(row => row.Network != home.WireName, cancel);

    /// <returns>Whether more work is ready.</returns>
    private async Task<bool> StepAsync(CancellationToken stop)
    {
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        TContext db = scope.ServiceProvider.GetRequiredService<TContext>();
        await Maintenance.RunWholeAsync(MaintenanceTask.MarkDatabase, db, () => _databases.MarkAsync(db, stop), stop);
        RelayProgress progress = await RelayAsync(db, stop);
        Monitor.OnSucceeded();
        await Maintenance.RunWholeAsync(MaintenanceTask.FindProblems, db, () => CheckIfDueAsync(scope.ServiceProvider, stop), stop);
        bool hasMoreKeys = await Keys.RunIfDueAsync(db, stop);
        return progress == RelayProgress.Ready || hasMoreKeys;
    }

    private async Task<RelayProgress> RelayAsync(TContext db, CancellationToken stop)
    {
        NetworkName home = Mesh.OriginalNetworkName;
        if (_relay is null || _relay.Network != home)
        {
            await ReleaseLeaseAsync();
            _networks.Require(home);
            await _networks.RememberAsync(db, home, stop);
            if (await CountForeignAsync(db, home, stop) is > 0 and var foreign)
                Environment.Logger.OutboxOfOtherNetwork(foreign, home.Value);
            _relay = new(this, home, Environment);
        }

        if (_subscribers.IsDue)
            await Maintenance.RunWholeAsync(MaintenanceTask.StoreSubscribers, db, () => _subscribers.SyncAsync(db, home, stop), stop);
        await Maintenance.RunWholeAsync(MaintenanceTask.ReadWithdrawals, db, () => ReadSignalIfDueAsync(db, home, stop), stop);
        return await _relay.StepAsync(db, stop);
    }

    private async Task ReadSignalIfDueAsync(TContext db, NetworkName home, CancellationToken stop)
    {
        bool isDue = _signalReadAt is not { } last || Environment.Time.GetElapsedTime(last) >= Environment.Options.RetryDelay;
        if (!isDue || !Sweep.HasCandidates)
            return;
        Dictionary<NetworkName, Guid> signals = await Withdrawals.ReadSignalsAsync(db, [home], stop);
        _signalReadAt = Environment.Time.GetTimestamp();
        if (signals.TryGetValue(home, out Guid signal))
            Sweep.OnSignal(signal);
    }

    // The application may have no health check, or nobody may call it.
    private async Task CheckIfDueAsync(IServiceProvider scope, CancellationToken stop)
    {
        if (Environment.Time.GetElapsedTime(_checkedAt) < Environment.Options.RetryDelay)
            return;
        await CheckAsync(scope, stop);
        _checkedAt = Environment.Time.GetTimestamp();
    }

    private async Task ReleaseLeaseAsync()
    {
        if (_relay is { } relay)
        {
            _relay = null;
            await relay.ReleaseAsync(scopes.CreateAsyncScope);
        }
    }
}
