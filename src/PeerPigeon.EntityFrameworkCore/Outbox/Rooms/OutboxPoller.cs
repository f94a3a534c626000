using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Polls one database for all of its rooms with one query, and deletes the expired keys of their callers.</summary>
/// <remarks>The rooms lend it their contexts in turn, so it notices a room that has moved to another database, or cannot reach its own.</remarks>
internal sealed class OutboxPoller : IAsyncDisposable
{
    private readonly OutboxEnvironment _environment;
    private readonly List<RoomOutbox> _rooms = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly StallWatch _stall;
    private readonly Maintenance _maintenance;
    private readonly KeyCleanup _keys;
    private readonly Task _run;
    private long _polls;
    private long? _signalsReadAt;

    public OutboxPoller(OutboxEnvironment environment)
    {
        _environment = environment;
        _stall = new(environment.Time);
        _maintenance = new(environment);
        _keys = new(_maintenance, environment.Time);

        // It outlives the room that has created it, and must not keep that room's log scope.
        using (ExecutionContext.SuppressFlow())
            _run = Task.Run(() => RunAsync(_ending.Token));
    }

    public bool IsStalled => _stall.IsStalled;

    public void Add(RoomOutbox room)
    {
        lock (_rooms)
            _rooms.Add(room);
    }

    public void Remove(RoomOutbox room)
    {
        lock (_rooms)
            _rooms.Remove(room);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    // The index has all of these columns. The states are added up here, because a convention may store them as text.
    private static async Task<Dictionary<string, RowSummary>> SummarizeAsync(DbContext db, CancellationToken stop)
    {
        IQueryable<LeaseRow> leases = db.AllRows<LeaseRow>();
        var groups = await db.AllRows<OutboxMessage>().GroupBy(row => new { row.Network, row.State })
            .Select(rows => new
            {
                rows.Key.Network, rows.Key.State, Count = rows.Count(), LastSequence = rows.Max(row => row.Sequence),
                IsLeased = leases.Any(lease => lease.Network == rows.Key.Network),
            })
            .ToListAsync(stop);
        return groups.GroupBy(group => group.Network, StringComparer.Ordinal).ToDictionary(
            network => network.Key,
            network => new RowSummary(
                network.Sum(group => group.Count), network.Max(group => group.LastSequence), network.Sum(group => group.Count * (long)group.State),
                network.First().IsLeased),
            StringComparer.Ordinal);
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(_environment.Options.PollInterval, _environment.Time, stop);
            RoomOutbox[] rooms;

            // A room that has failed retries by itself.
            lock (_rooms)
                rooms = [.. _rooms.Where(room => !room.Monitor.IsFailing)];
            if (rooms.Length == 0)
                continue;

            RoomOutbox lender = rooms[_polls++ % rooms.Length];
            try
            {
                await PollAsync(lender, rooms, stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                lender.OnPollFailed(error);
            }
        }
    }

    private async Task PollAsync(RoomOutbox lender, RoomOutbox[] rooms, CancellationToken stop)
    {
        using IDisposable watch = _stall.Start();
        await using AsyncServiceScope scope = lender.CreateScope();
        DbContext db = _environment.ContextOf(scope.ServiceProvider);
        if (!lender.IsRegisteredAt(DatabaseIdentity.AddressOf(db)))
        {
            lender.Wake();
            return;
        }

        Dictionary<string, RowSummary> networks = await SummarizeAsync(db, stop);
        foreach (RoomOutbox room in rooms)
            room.OnPolled(networks.GetValueOrDefault(room.Mesh.OriginalNetworkName.WireName));
        await _maintenance.RunWholeAsync(MaintenanceTask.ReadWithdrawals, db, () => ReadSignalsIfDueAsync(db, rooms, stop), stop);
        await _keys.RunIfDueAsync(db, stop);
        Diagnosis[] problems = _maintenance.Report();
        foreach (RoomOutbox room in rooms)
            room.Monitor.OnPollerMaintained(problems);
    }

    // A room without rows may still have the copy of one that another replica has discarded.
    private async Task ReadSignalsIfDueAsync(DbContext db, RoomOutbox[] rooms, CancellationToken stop)
    {
        if (_signalsReadAt is { } last && _environment.Time.GetElapsedTime(last) < _environment.Options.RetryDelay)
            return;
        RoomOutbox[] queuing = Array.FindAll(rooms, room => room.Sweep.HasCandidates);
        Dictionary<NetworkName, Guid> signals = await Withdrawals.ReadSignalsAsync(db, queuing.Select(room => room.Mesh.OriginalNetworkName), stop);
        _signalsReadAt = _environment.Time.GetTimestamp();
        foreach (RoomOutbox room in queuing)
        {
            if (signals.TryGetValue(room.Mesh.OriginalNetworkName, out Guid signal))
                room.OnSignal(signal);
        }
    }
}

/// <summary>Changes when a row of a network is added or deleted, or gets another state.</summary>
internal sealed record RowSummary(int Count, long LastSequence, long SumOfStates, bool IsLeased);
