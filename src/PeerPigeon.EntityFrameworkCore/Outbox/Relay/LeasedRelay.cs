using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What a step has left to do.</summary>
internal enum RelayProgress
{
    /// <summary>The network has no rows.</summary>
    Empty,

    /// <summary>Its rows wait for the mesh, or another instance sends them.</summary>
    Waiting,

    /// <summary>More work is ready.</summary>
    Ready,
}

/// <summary>Runs an <see cref="OutboxRelay"/> for as long as this instance holds the lease of a network.</summary>
internal sealed class LeasedRelay(OutboxSender sender, NetworkName network, OutboxEnvironment environment)
{
    /// <summary>A database that is down must not delay the host's stop for long.</summary>
    public static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(5);

    private readonly OutboxLease _lease = new(network, sender.Mesh.PeerId, environment.Options.LeaseTimeout, environment.Time);
    private volatile OutboxRelay? _relay;
    private long _readAt, _wakesAtRead, _savesAtRead;
    private RowKinds _kinds = RowKinds.None;

    // No step can have taken the rows of a later save than this one.
    private long _savesAtWork = long.MaxValue;

    /// <summary>Null unless this instance holds the lease. Any thread may ask.</summary>
    public OutboxRelay? Current => _relay;

    private bool HasNews => sender.Signal.Wakes != _wakesAtRead || sender.Signal.Saves != _savesAtRead;

    private bool IsReadFresh => environment.Time.GetElapsedTime(_readAt) < environment.Options.PollInterval / 2;

    public async Task<RelayProgress> StepAsync(DbContext db, CancellationToken stop)
    {
        RelayProgress progress = await SendAsync(db, stop);
        bool hasSwept = await sender.Maintenance.RunAsync(
            MaintenanceTask.SweepQueue, db, () => sender.Sweep.StepAsync(db, isSending: _relay is not null, stop), stop);
        return hasSwept ? RelayProgress.Ready : progress;
    }

    /// <summary>Stops sending, and lets another instance take over at once. It never fails.</summary>
    public async Task ReleaseAsync()
    {
        bool hasDeliveries = _kinds.HasSelected || _kinds.HasReplay || (!_kinds.IsEmpty && _relay?.Events.HasJustSelected == true);
        await EndRelayAsync();
        if (!_lease.NamesThisPeer)
            return;
        try
        {
            using CancellationTokenSource limit = new(ReleaseTimeout, environment.Time);
            await using AsyncServiceScope scope = sender.Owner.CreateScope();
            DbContext db = environment.ContextOf(scope.ServiceProvider);

            // SQLite ignores the token while it waits for a lock.
            db.Database.SetCommandTimeout(ReleaseTimeout);
            await (hasDeliveries ? _lease.VacateAsync(db, limit.Token) : _lease.ReleaseAsync(db, limit.Token));
        }
        catch (Exception error)
        {
            environment.Logger.OutboxLeaseKept(error, environment.Options.LeaseTimeout);
        }
    }

    private async Task<RelayProgress> SendAsync(DbContext db, CancellationToken stop)
    {
        MeshStatus status = sender.Mesh.GetStatus();
        _lease.SetLinked(!status.IsInFallbackMode && status.ConnectedCount + status.OnDemandLinkCount > 0);
        OutboxTable table = new(db, network);

        // Each saved row causes two steps, which need not all read the lease.
        bool isHeld = _lease.IsSafelyHeld(readWithin: environment.Options.PollInterval / 2) || await _lease.ObserveAsync(db, stop);
        if (!isHeld)
            await OnLeaseLostAsync(stop);

        if (sender.Saved.Take() is { } saved && TrySendFromMemory(saved))
            return HasNews ? RelayProgress.Ready : RelayProgress.Waiting;
        if (await TryClearSaveAsync(table, stop))
            return RelayProgress.Waiting;

        // Otherwise the rows that have just been enqueued would look pending, and cause a search.
        bool hasSentAll = _relay is not null && await _relay.RecordBatchesAsync(table, stop);

        // After a lone message, another read would find nothing. The rows of other instances wait for the next poll, as they always may.
        if (hasSentAll && IsReadFresh && !HasNews)
            return RelayProgress.Waiting;
        long savesAtWork = _savesAtWork;
        _savesAtWork = long.MaxValue;
        _wakesAtRead = sender.Signal.Wakes;
        _savesAtRead = sender.Signal.Saves;
        _readAt = environment.Time.GetTimestamp();

        // An empty outbox does not renew its lease. That then lapses, which costs no repetitions.
        RowKinds kinds = await table.ReadKindsAsync(environment.Time.GetUtcNow(), stop);
        _kinds = kinds;
        if (kinds.IsEmpty)
            return RelayProgress.Empty;
        if (!await _lease.TryHoldAsync(db, stop))
            return RelayProgress.Waiting;
        _relay ??= new(sender, network, _lease, environment);
        bool hasMore = await _relay.StepAsync(table, kinds, stop);
        bool hadWork = hasMore || kinds.HasPending || kinds.HasDue || kinds.HasRequests;
        _savesAtWork = hadWork ? sender.Signal.Saves : Math.Min(savesAtWork, sender.Signal.Saves);
        return hasMore ? RelayProgress.Ready : RelayProgress.Waiting;
    }

    /// <summary>Answers the announcement of a save with a smaller query than that of a whole step.</summary>
    /// <returns>Whether no row is pending, and nothing else is due.</returns>
    private async Task<bool> TryClearSaveAsync(OutboxTable table, CancellationToken stop)
    {
        long saves = sender.Signal.Saves;
        bool isOnlyNews = saves != _savesAtRead && sender.Signal.Wakes == _wakesAtRead;
        if (!isOnlyNews || !IsReadFresh || _relay is not { IsIdle: true } || await table.HasPendingAsync(stop))
            return false;
        _savesAtRead = saves;
        return true;
    }

    private bool TrySendFromMemory(CommittedRows saved)
    {
        bool isFirst = saved.Save > _savesAtWork && saved.Save <= _savesAtRead;
        if (isFirst && _relay?.TrySend(saved.Rows) == true)
            return true;
        sender.Wake();
        return false;
    }

    private async Task OnLeaseLostAsync(CancellationToken stop)
    {
        OutboxRelay? former = _relay;
        await EndRelayAsync();
        if (former is not null)
            await former.Events.WithdrawAllAsync(stop);
    }

    private async Task EndRelayAsync()
    {
        if (_relay is { } relay)
        {
            _relay = null;
            await relay.DisposeAsync();
        }
    }
}
