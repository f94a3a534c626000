using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Polls one database for all of its senders with one query, and runs its <see cref="Cleanup"/>.</summary>
/// <remarks>The senders lend it their contexts in turn, so it notices one that has moved to another database, or cannot reach its own.</remarks>
internal sealed class OutboxPoller : IAsyncDisposable
{
    private readonly OutboxEnvironment _environment;
    private readonly List<OutboxSender> _senders = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly StallWatch _stall;
    private readonly Maintenance _maintenance;
    private readonly Cleanup _cleanup;
    private readonly RowSummaries _summaries;
    private readonly Task _run;
    private long _polls;
    private long? _newsReadAt;

    public OutboxPoller(OutboxEnvironment environment)
    {
        _environment = environment;
        _stall = new(environment.Time);
        _maintenance = new(environment);
        _cleanup = new(_maintenance, environment);
        _summaries = new(environment);

        // It outlives the room that has created it, and must not keep that room's log scope.
        using (ExecutionContext.SuppressFlow())
            _run = Task.Run(() => RunAsync(_ending.Token));
    }

    public bool IsStalled => _stall.IsStalled;

    public void Add(OutboxSender sender)
    {
        lock (_senders)
            _senders.Add(sender);
    }

    public void Remove(OutboxSender sender)
    {
        lock (_senders)
            _senders.Remove(sender);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    // A sender without rows may still have the copy of one that another replica has discarded.
    private static async Task ReadSignalsAsync(DbContext db, OutboxSender[] senders, CancellationToken stop)
    {
        ILookup<Guid, OutboxSender> queuing = senders.Where(sender => sender.Sweep.HasCandidates).ToLookup(sender => Tables.Hash(sender.Home));
        if (queuing.Count == 0)
            return;
        foreach ((Guid network, WithdrawalSignal signal) in await Withdrawals.ReadSignalsAsync(db, [.. queuing.Select(one => one.Key)], stop))
        {
            foreach (OutboxSender sender in queuing[network].Where(sender => sender.Sweep.OnSignal(signal)))
                sender.Wake();
        }
    }

    // The replica that was asked for a replay may have stopped before it has begun.
    private static async Task FindReplaysAsync(DbContext db, OutboxSender[] senders, CancellationToken stop)
    {
        HashSet<Guid> networks = await db.AllRows<ReplayRow>().Select(replay => replay.Network).ToHashSetAsync(stop);
        foreach (OutboxSender sender in senders.Where(sender => networks.Count > 0 && networks.Contains(Tables.Hash(sender.Home))))
            sender.Wake();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(_environment.Options.PollInterval, _environment.Time, stop);
            OutboxSender[] senders;

            // A sender that has failed retries by itself.
            lock (_senders)
                senders = [.. _senders.Where(sender => !sender.Monitor.IsFailing)];
            if (senders.Length == 0)
                continue;

            OutboxSender lender = senders[_polls++ % senders.Length];
            try
            {
                await PollAsync(lender, senders, stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                lender.OnPollFailed(error);
            }
        }
    }

    private async Task PollAsync(OutboxSender lender, OutboxSender[] senders, CancellationToken stop)
    {
        using IDisposable watch = _stall.Start();
        await using AsyncServiceScope scope = lender.Owner.CreateScope();
        DbContext db = _environment.ContextOf(scope.ServiceProvider);
        if (!lender.IsRegisteredAt(DatabaseIdentity.AddressOf(db)))
        {
            lender.Wake();
            return;
        }

        Dictionary<string, RowSummary> networks = await _summaries.ReadAsync(db, [.. senders.Select(sender => sender.Home.WireName)], stop);
        foreach (OutboxSender sender in senders)
            sender.OnPolled(networks.GetValueOrDefault(sender.Home.WireName));
        await ReadNewsIfDueAsync(db, senders, stop);
        await _cleanup.RunAsync(db, stop);
        Diagnosis[] problems = _maintenance.Report();
        foreach (OutboxSender sender in senders)
            sender.Monitor.OnPollerMaintained(problems);
    }

    private async Task ReadNewsIfDueAsync(DbContext db, OutboxSender[] senders, CancellationToken stop)
    {
        if (_newsReadAt is { } last && _environment.Time.GetElapsedTime(last) < _environment.Options.RetryDelay)
            return;
        await _maintenance.RunWholeAsync(MaintenanceTask.ReadWithdrawals, db, () => ReadSignalsAsync(db, senders, stop), stop);
        if (_environment.Options.KeepEvents is not null)
            await _maintenance.RunWholeAsync(MaintenanceTask.FindReplays, db, () => FindReplaysAsync(db, senders, stop), stop);
        _newsReadAt = _environment.Time.GetTimestamp();
    }
}
