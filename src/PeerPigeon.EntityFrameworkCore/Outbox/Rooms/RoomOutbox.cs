using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The outbox of one room. Without rows, it holds no lease and makes no queries until an <see cref="OutboxPoller"/> wakes it.</summary>
/// <remarks>Its checks of a new row need no connection. The caller may hold the pool's last one, or SQLite's write lock.</remarks>
internal sealed class RoomOutbox(MeshHandle room, MeshRegistry registry, RoomDatabases databases, OutboxEnvironment environment)
    : OutboxSender(room.Mesh, (PeerPigeonMesh)room.Mesh, environment)
{
    private const int PollsBeforeWatching = 3;

    private readonly RoomRows _rows = new(room.Name);
    private readonly StallWatch _stall = new(environment.Time);
    private volatile Registration? _registration;
    private volatile SharedByKey<OutboxPoller>.Rental? _poller;
    private volatile Exception? _pollError;
    private volatile bool _isDeleted, _isIdle = true;
    private RowSummary? _summary;
    private long _pollsWithRows;
    private LeasedRelay? _relay;
    private long? _checkedAt;

    public string Name => room.Name;

    private PeerPigeonMesh Peer => (PeerPigeonMesh)Mesh;

    private StoredSubscribers Subscribers => field ??= new(_rows.SubscriberPrefix, Peer, new StoredExpectations(_rows.Tag));

    private MeshOutboxOptions Options => Environment.Options;

    public override void RequireNetwork(NetworkName home)
    {
        if (_isDeleted)
            throw new InvalidOperationException($"the room '{Name}' has been deleted, so its outbox takes no more messages");
        if (FindRefusal(home) is { } refusal)
            throw new InvalidOperationException(refusal);
    }

    public override void RequireRelay(DbContext db, IServiceProvider scope)
    {
        string address = DatabaseIdentity.AddressOf(db);
        if (address == _registration?.Address)
            return;
        DbContext own = Environment.ContextOf(scope);
        if (!ReferenceEquals(own, db) && DatabaseIdentity.AddressOf(own) != address)
        {
            throw new InvalidOperationException(
                $"this {db.GetType().Name} has another connection string or schema than the one that a scope of the room '{Name}' gets, so the "
                + "message would never be sent; use the context of the room's scope");
        }
    }

    public override IQueryable<OutboxMessage> RowsOf(DbContext db) => _rows.VisibleIn(db, Mesh.OriginalNetworkName);

    public override StoredOptions Label(StoredOptions options) => options with { Room = _rows.Tag, Early = _registration is null };

    public AsyncServiceScope CreateScope() => registry.CreateScope(room);

    public bool IsRegisteredAt(string address) => _registration is { } known && known.Address == address && known.Home == Mesh.OriginalNetworkName;

    /// <summary>Keeps a room that has had a key from opening its network to everybody. Without a state directory, only the database knows.</summary>
    /// <exception cref="InvalidOperationException">It has had one.</exception>
    public async Task RequireFormerKeyAsync(CancellationToken cancel)
    {
        NetworkName home = Mesh.OriginalNetworkName;
        if (NetworkKinds.Of(Peer, home) != NetworkKind.Open)
            return;
        await using AsyncServiceScope scope = CreateScope();
        if (await _rows.FindKindAsync(Environment.ContextOf(scope.ServiceProvider), cancel) is > NetworkKind.Open and var former)
            throw new InvalidOperationException(DescribeLostKey(former, home));
    }

    /// <summary>Whether the room's record has been deleted since the room has registered, or now belongs to another network.</summary>
    public async Task<bool> WasDeletedAsync(CancellationToken cancel)
    {
        if (_registration is not { Home: var home })
            return false;
        await using AsyncServiceScope scope = CreateScope();
        return !await _rows.IsRecordedInAsync(Environment.ContextOf(scope.ServiceProvider), home, cancel);
    }

    /// <summary>What the room has last found, without a query.</summary>
    public OutboxReport Report()
    {
        bool isStalled = _stall.IsStalled || _poller?.Value.IsStalled == true;
        if (!isStalled || Monitor.IsFailing)
            return Monitor.Latest;
        string stall = $"the outbox has waited more than {StallWatch.Limit.TotalSeconds} s for its database";
        return Monitor.Latest with { Problems = [new(stall, "check that it is up and reachable")] };
    }

    public void OnDeleted() => _isDeleted = true;

    /// <param name="summary">Null if the room's network has no rows.</param>
    public void OnPolled(RowSummary? summary)
    {
        // Another replica usually sends its rows within a poll or two. Watching them would multiply the queries by the number of replicas.
        _pollsWithRows = summary is null ? 0 : _pollsWithRows + 1;
        bool isLeftToHolder = summary is { IsLeased: true } && _pollsWithRows <= PollsBeforeWatching;
        bool hasWork = _isIdle ? summary is not null && !isLeftToHolder : summary != _summary;
        _summary = summary;
        if (hasWork)
            Wake();
    }

    /// <param name="signal">The version of the network's <see cref="Withdrawals"/>.</param>
    public void OnSignal(Guid signal)
    {
        bool isSweepDue = Sweep.OnSignal(signal);
        if (isSweepDue)
            Wake();
    }

    public void OnPollFailed(Exception error)
    {
        _pollError = error;
        Wake();
    }

    public async Task RunAsync(CancellationToken stop)
    {
        using IDisposable? logScope = Environment.Logger.BeginScope(new KeyValuePair<string, object?>[] { new("Room", Name) });
        TimeSpan pause = Options.PollInterval;
        Subscribers.Start(Wake);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                RelayProgress progress = await StepAsync(stop);
                Monitor.OnMaintained(Maintenance.Report());
                _isIdle = progress == RelayProgress.Empty && !Maintenance.HasFailures;
                if (progress == RelayProgress.Ready)
                    continue;
                bool isWoken = await WaitForWorkAsync(_isIdle ? Timeout.InfiniteTimeSpan : pause, stop);
                pause = isWoken ? Options.PollInterval : Lengthen(pause);
            }
            catch (Exception error)
            {
                if (stop.IsCancellationRequested)
                    break;
                if (Monitor.OnFailed(error, logEvent: 2209))
                    Environment.Logger.RoomOutboxFailed(error, Name, Options.RetryDelay);
                _checkedAt = null;
                await PauseAfterFailureAsync(stop);
            }
        }

        await LeaveDatabaseAsync();
    }

    // Many tenants can have a till that is off for the night. The lease is still renewed in time.
    private TimeSpan Lengthen(TimeSpan pause)
    {
        long limit = Math.Min(Options.RetryDelay.Ticks, Options.LeaseTimeout.Ticks / 6);
        return TimeSpan.FromTicks(Math.Max(Options.PollInterval.Ticks, Math.Min(2 * pause.Ticks, limit)));
    }

    private string? FindRefusal(NetworkName home)
    {
        if (home.IsGlobal && !Peer.IsNetworkConfigured)
            return $"the outbox of the room '{Name}' does not send to the public network 'global' by default; set the room's NetworkName";
        return _registration is { Record.Kind: var former } && former > NetworkKinds.Of(Peer, home) ? DescribeLostKey(former, home) : null;
    }

    private string DescribeLostKey(NetworkKind former, NetworkName home)
    {
        string lacking = former == NetworkKind.Managed ? "its state directory or a new Invitation" : "its NetworkKey";
        return $"the room '{Name}' has been in a more closed network than '{home}'; open it with {lacking}. To leave that network on purpose, "
            + $"delete the room, or the row '{_rows.RecordName}' of the table PeerPigeonOutboxLease";
    }

    private async Task<RelayProgress> StepAsync(CancellationToken stop)
    {
        if (Interlocked.Exchange(ref _pollError, null) is { } error)
            ExceptionDispatchInfo.Throw(error);

        using IDisposable watch = _stall.Start();
        await using AsyncServiceScope scope = CreateScope();
        DbContext db = Environment.ContextOf(scope.ServiceProvider);
        string address = DatabaseIdentity.AddressOf(db);
        if (_poller is null || !IsRegisteredAt(address))
        {
            await JoinDatabaseAsync(db, address, stop);
            bool needsCheck = Monitor.IsFailing || _registration!.Record.HasChangedNetwork || Subscribers.IsDue;
            if (!needsCheck)
                return RelayProgress.Empty;      // The poller finds the rows of all rooms at once.
        }

        await using IAsyncDisposable turn = await databases.Steps.WaitAsync(address, stop);
        if (Subscribers.IsDue && !_isDeleted)
            await Maintenance.RunWholeAsync(MaintenanceTask.StoreSubscribers, db, () => Subscribers.SyncAsync(db, _registration!.Home, stop), stop);
        return await RelayAsync(db, _registration!, stop);
    }

    private async Task JoinDatabaseAsync(DbContext db, string address, CancellationToken stop)
    {
        await LeaveDatabaseAsync();
        db.RequireInModel<OutboxMessage>(nameof(MeshModelExtensions.AddMeshOutbox));
        NetworkName home = Mesh.OriginalNetworkName;
        NetworkKind kind = NetworkKinds.Of(Peer, home);
        RoomRecord record;
        await using (await databases.Registrations.WaitAsync(address, stop))
            record = await _rows.RegisterAsync(db, home, kind, stop);
        _registration = new(address, home, record);
        RequireNetwork(home);
        _poller = databases.Pollers.Rent($"{record.Database}\n{address}");
        _poller.Value.Add(this);
    }

    private async Task<RelayProgress> RelayAsync(DbContext db, Registration registration, CancellationToken stop)
    {
        _relay ??= new(this, registration.Home, Environment) { IsInMemory = View.Runtime.Stores is null };
        RelayProgress progress = await _relay.StepAsync(db, stop);
        Monitor.OnSucceeded();
        if (progress != RelayProgress.Empty)
        {
            await CheckIfDueAsync(db, registration, stop);
            return progress;
        }

        // The replica that saves the next row can then send it at once, also if this one has crashed by then.
        await ReleaseLeaseAsync();
        int foreign = await CountForeignAsync(db, registration, stop);
        if (foreign == 0)
        {
            Monitor.OnEmpty();
            return RelayProgress.Empty;
        }

        await CheckIfDueAsync(db, registration, stop);
        return RelayProgress.Waiting;
    }

    private async Task CheckIfDueAsync(DbContext db, Registration registration, CancellationToken stop)
    {
        if (_checkedAt is { } last && Environment.Time.GetElapsedTime(last) < Options.RetryDelay)
            return;
        await Maintenance.RunWholeAsync(MaintenanceTask.FindProblems, db, () => CheckAsync(db, registration, stop), stop);
    }

    private async Task CheckAsync(DbContext db, Registration registration, CancellationToken stop)
    {
        int foreign = await CountForeignAsync(db, registration, stop);
        if (foreign > Monitor.Latest.OtherNetworks)
            Environment.Logger.OutboxOfOtherNetwork(foreign, registration.Home.Value);
        await Monitor.CheckAsync(new OutboxTable(db, registration.Home), foreign, refusal: null, stop);
        _checkedAt = Environment.Time.GetTimestamp();
    }

    private async Task<int> CountForeignAsync(DbContext db, Registration registration, CancellationToken stop) =>
        registration.Record.HasChangedNetwork ? await _rows.CountForeignAsync(db, registration.Home, stop) : 0;

    private async Task LeaveDatabaseAsync()
    {
        if (_poller is { } poller)
        {
            _poller = null;
            poller.Value.Remove(this);
            await poller.DisposeAsync();
        }

        if (_relay is null)
            return;

        // All rooms stop at once, so they take turns.
        using CancellationTokenSource limit = new(LeasedRelay.ReleaseTimeout, Environment.Time);
        try
        {
            await using IAsyncDisposable turn = await databases.Steps.WaitAsync(_registration!.Address, limit.Token);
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
            await relay.ReleaseAsync(CreateScope);
        }
    }

    /// <summary>The database and the network in which the room has been registered.</summary>
    private sealed record Registration(string Address, NetworkName Home, RoomRecord Record);
}
