using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The loop that sends the rows of a room or a declared mesh.</summary>
/// <remarks>Without rows, it holds no lease and makes no queries until an <see cref="OutboxPoller"/> wakes it.</remarks>
/// <param name="mesh">The mesh, which the application may have decorated.</param>
/// <param name="peer">The mesh itself.</param>
/// <param name="owner">Has the database, and decides where rows may go.</param>
/// <param name="databases">What it shares with the other senders of its database.</param>
/// <param name="environment">The options, the clock and the log.</param>
internal sealed class OutboxSender(
    IPeerPigeonMesh mesh, PeerPigeonMesh peer, IOutboxOwner owner, SharedDatabases databases, OutboxEnvironment environment)
{
    private const int PollsBeforeWatching = 3, RowsPerRetryDelay = 10_000, MaxRetryDelaysPerCheck = 6;

    private readonly StoredSubscribers _subscribers = new(owner.Room, peer);
    private readonly StallWatch _stall = new(environment.Time);
    private volatile Membership? _membership;
    private volatile LeasedRelay? _relay;
    private volatile Exception? _pollError;
    private volatile bool _isIdle = true, _hasSeenTables;
    private RowSummary? _summary;
    private long _pollsWithRows;
    private long? _checkedAt;

    public IPeerPigeonMesh Mesh => mesh;

    public PeerPigeonMesh Peer => peer;

    public MeshView View => peer.View;

    public NetworkName Home => mesh.OriginalNetworkName;

    public IOutboxOwner Owner => owner;

    public SenderSignal Signal { get; } = new(environment.Time);

    public SavedRows Saved => LazyInitializer.EnsureInitialized(ref field, () => new(this));

    public OutboxMonitor Monitor { get; } = new(peer, environment);

    public Maintenance Maintenance { get; } = new(environment);

    public QueueSweep Sweep { get; } = new(peer, isDecorated: mesh is not PeerPigeonMesh);

    /// <summary>Null unless this instance holds the lease.</summary>
    public OutboxRelay? Relay => _relay?.Current;

    private MeshOutboxOptions Options => environment.Options;

    // A check reads all rows of the network.
    private TimeSpan CheckInterval => Options.RetryDelay * Math.Clamp(Monitor.Latest.Messages / RowsPerRetryDelay, 1, MaxRetryDelaysPerCheck);

    public void Wake() => Signal.Wake();

    /// <summary>Shows the rows in the mesh's queue, and keeps the mesh's events open until the stored subscribers are loaded.</summary>
    public void Attach()
    {
        TableQueue queue = new(this, environment);
        peer.QueueView.ChangeHost(host => host with { Outboxes = host.Outboxes.Add(queue), HasOutbox = true });
    }

    /// <summary>Extends the tables of an earlier version for a call that comes before the loop has reached the database.</summary>
    public void PrepareTables(DbContext db)
    {
        if (_hasSeenTables || db.Database.CurrentTransaction is not null || System.Transactions.Transaction.Current is not null)
            return;
        SchemaState? state = OutboxSchema.TryExtend(db);
        _hasSeenTables = state == SchemaState.Outdated ? throw OutboxSchema.MissingMigration(db) : state == SchemaState.Current;
    }

    /// <summary>Whether replicas of an earlier release may use its database.</summary>
    public bool MayHaveFormerReplicas(DbContext db) => _membership?.HasFormerRelays ?? FormerRecords.RelaysOf(db).Any();

    public bool IsRegisteredAt(string address) => _membership is { } known && known.Address == address && known.Home == Home;

    /// <summary>What it has last found, without a query.</summary>
    public OutboxReport Report()
    {
        bool isStalled = _stall.IsStalled || _membership?.Poller.Value.IsStalled == true;
        if (!isStalled || Monitor.IsFailing)
            return Monitor.Latest;
        string stall = $"the outbox has waited more than {StallWatch.Limit.TotalSeconds} s for its database";
        return Monitor.Latest with { Problems = [new(stall, "check that it is up and reachable")] };
    }

    /// <summary>Searches the database for problems. Any thread may call it.</summary>
    /// <param name="db">A context of the owner.</param>
    /// <param name="refusal">Why the outbox must not use the home network; null if it may.</param>
    /// <param name="cancel">Cancels the queries.</param>
    public async Task<OutboxReport> CheckAsync(DbContext db, Diagnosis? refusal, CancellationToken cancel)
    {
        NetworkName home = Home;
        int foreign = await CountForeignAsync(db, home, cancel);
        if (foreign > Monitor.Latest.OtherNetworks)
            environment.Logger.OutboxOfOtherNetwork(foreign, home.Value);
        return await Monitor.CheckAsync(new OutboxTable(db, home), foreign, refusal, cancel);
    }

    /// <param name="summary">Null if the home network has no rows.</param>
    public void OnPolled(RowSummary? summary)
    {
        // Another replica usually sends its rows within a poll or two. Watching them would multiply the queries by the number of replicas.
        _pollsWithRows = summary is null ? 0 : _pollsWithRows + 1;
        bool isLeftToHolder = summary is { IsLeased: true } && _pollsWithRows <= PollsBeforeWatching;
        bool hasWork = _isIdle ? summary is not null && !isLeftToHolder : summary != _summary || Relay?.TakeNews() == true;
        _summary = summary;
        if (hasWork || _membership?.Home != Home)
            Wake();
    }

    public void OnPollFailed(Exception error)
    {
        _pollError = error;
        Wake();
    }

    public async Task RunAsync(CancellationToken stop)
    {
        using IDisposable? logScope =
            owner.Name is null ? null : environment.Logger.BeginScope(new KeyValuePair<string, object?>[] { new("Room", owner.Name) });
        TimeSpan pause = Options.PollInterval;
        peer.QueueView.RegistryChanged += OnRegistryChanged;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                RelayProgress progress = await StepAsync(stop);
                Monitor.OnMaintained(Maintenance.Report());
                _isIdle = progress == RelayProgress.Empty && !Maintenance.HasFailures;
                if (progress == RelayProgress.Ready)
                    continue;
                bool isWoken = await Signal.WaitAsync(_isIdle ? Timeout.InfiniteTimeSpan : pause, stop);
                pause = isWoken ? Options.PollInterval : Lengthen(pause);
            }
            catch (Exception error)
            {
                if (stop.IsCancellationRequested)
                    break;
                OnFailed(error);
                await Task.Delay(Options.RetryDelay, environment.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        peer.QueueView.RegistryChanged -= OnRegistryChanged;
        await LeaveDatabaseAsync();
    }

    private void OnRegistryChanged()
    {
        if (_subscribers.IsDue || !_isIdle)
            Wake();
    }

    private void OnFailed(Exception error)
    {
        _checkedAt = null;
        if (!Monitor.OnFailed(error, logEvent: owner.Name is null ? 2200 : 2209))
            return;
        if (owner.Name is { } room)
            environment.Logger.RoomOutboxFailed(error, room, Options.RetryDelay);
        else
            environment.Logger.OutboxFailed(error, Options.RetryDelay);
    }

    // Many tenants can have a till that is off for the night. The lease is still renewed in time.
    private TimeSpan Lengthen(TimeSpan pause)
    {
        long limit = Math.Min(Options.RetryDelay.Ticks, Options.LeaseTimeout.Ticks / 6);
        return TimeSpan.FromTicks(Math.Max(Options.PollInterval.Ticks, Math.Min(2 * pause.Ticks, limit)));
    }

    private async Task<RelayProgress> StepAsync(CancellationToken stop)
    {
        if (Interlocked.Exchange(ref _pollError, null) is { } error)
            ExceptionDispatchInfo.Throw(error);

        using IDisposable watch = _stall.Start();
        await using AsyncServiceScope scope = owner.CreateScope();
        DbContext db = environment.ContextOf(scope.ServiceProvider);
        string address = DatabaseIdentity.AddressOf(db);
        if (!IsRegisteredAt(address))
        {
            await JoinDatabaseAsync(db, address, stop);
            bool needsCheck = Monitor.IsFailing || owner.MayHaveForeignRows || _subscribers.IsDue;
            if (!needsCheck)
                return RelayProgress.Empty;      // The poller finds the rows of all rooms at once.
        }
        else if (Monitor.IsFailing)
        {
            // The database may have been restored from a backup.
            await OutboxDatabase.OpenAsync(db, stop);
        }

        NetworkName home = _membership!.Home;
        await using IAsyncDisposable turn = await databases.Steps.WaitAsync(address, stop);
        if (_subscribers.IsDue && !owner.IsDeleted)
            await Maintenance.RunWholeAsync(MaintenanceTask.StoreSubscribers, db, () => _subscribers.SyncAsync(db, home, stop), stop);
        return await RelayAsync(db, home, stop);
    }

    private async Task JoinDatabaseAsync(DbContext db, string address, CancellationToken stop)
    {
        await LeaveDatabaseAsync();
        db.RequireInModel<OutboxMessage>(nameof(MeshModelExtensions.AddMeshOutbox));
        NetworkName home = Home;
        await using IAsyncDisposable turn = await databases.Registrations.WaitAsync(address, stop);
        Guid database = await OutboxDatabase.OpenAsync(db, stop);
        _hasSeenTables = true;
        await owner.RegisterAsync(db, home, stop);
        bool hasFormerRelays = await FormerRecords.RelaysOf(db).AnyAsync(stop);
        _membership = new(address, home, databases.Pollers.Rent($"{database}\n{address}"), hasFormerRelays);
        _membership.Poller.Value.Add(this);
    }

    private async Task<RelayProgress> RelayAsync(DbContext db, NetworkName home, CancellationToken stop)
    {
        _relay ??= new(this, home, environment);
        RelayProgress progress = await _relay.StepAsync(db, stop);
        Monitor.OnSucceeded();
        if (progress == RelayProgress.Empty)
        {
            // The replica that saves the next row can then send it at once, also if this one has crashed by then.
            await ReleaseLeaseAsync();
            if (await CountForeignAsync(db, home, stop) == 0)
            {
                Monitor.OnEmpty();
                return RelayProgress.Empty;
            }
        }

        if (_checkedAt is not { } last || environment.Time.GetElapsedTime(last) >= CheckInterval)
            await Maintenance.RunWholeAsync(MaintenanceTask.FindProblems, db, FindProblemsAsync, stop);
        return progress == RelayProgress.Ready ? progress : RelayProgress.Waiting;

        async Task FindProblemsAsync()
        {
            await CheckAsync(db, refusal: null, stop);
            _checkedAt = environment.Time.GetTimestamp();
        }
    }

    private async Task<int> CountForeignAsync(DbContext db, NetworkName home, CancellationToken cancel) => owner.MayHaveForeignRows
        ? await owner.RowsOf(db, home).Where(OutboxTable.IsUnfinished).CountAsync(row => row.Network != home.WireName, cancel)
        : 0;

    private async Task LeaveDatabaseAsync()
    {
        if (_membership is not { } membership)
            return;
        _membership = null;
        membership.Poller.Value.Remove(this);
        await membership.Poller.DisposeAsync();
        if (_relay is null)
            return;

        // All rooms stop at once, so they take turns.
        using CancellationTokenSource limit = new(LeasedRelay.ReleaseTimeout, environment.Time);
        try
        {
            await using IAsyncDisposable turn = await databases.Steps.WaitAsync(membership.Address, limit.Token);
            await ReleaseLeaseAsync();
        }
        catch (OperationCanceledException)
        {
            // With a database that does not answer, each turn would add its timeout to the host's stop.
            await ReleaseLeaseAsync();
        }
    }

    private async Task ReleaseLeaseAsync()
    {
        if (_relay is { } relay)
        {
            _relay = null;
            await relay.ReleaseAsync();
        }
    }

    /// <summary>The database and the network in which the owner has been registered.</summary>
    private sealed record Membership(string Address, NetworkName Home, SharedByKey<OutboxPoller>.Rental Poller, bool HasFormerRelays);
}
