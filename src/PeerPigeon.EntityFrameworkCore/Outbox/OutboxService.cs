using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs an <see cref="OutboxRelay"/> for as long as this instance holds the lease of its home network.</summary>
internal sealed class OutboxService<TContext>(MeshOutbox<TContext> outbox, IServiceScopeFactory scopes, ILogger<MeshOutbox<TContext>> logger)
    : BackgroundService
    where TContext : DbContext
{
    // A database that is down must not delay the host's stop for long.
    private readonly TimeSpan _releaseTimeout = TimeSpan.FromSeconds(5);

    private OutboxLease? _lease;
    private OutboxRelay? _relay;
    private long _checkedAt = outbox.Time.GetTimestamp();
    private long? _cleanedAt;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Tables.RequireInModel<TContext, OutboxMessage>(scopes, nameof(MeshModelExtensions.AddMeshOutbox));
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                bool hasMore = await StepAsync(stoppingToken);
                outbox.Monitor.OnSucceeded();
                await CheckIfDueAsync(stoppingToken);
                hasMore |= await CleanUpIfDueAsync(stoppingToken);
                if (!hasMore)
                    await WaitForWorkAsync(stoppingToken);
            }
            catch (Exception error)
            {
                if (stoppingToken.IsCancellationRequested)
                    break;
                outbox.Monitor.OnFailed(error);
                logger.OutboxFailed(error, outbox.Options.RetryDelay);
                await Task.Delay(outbox.Options.RetryDelay, outbox.Time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await ReleaseLeaseAsync();
    }

    /// <returns>Whether more work is ready.</returns>
    private async Task<bool> StepAsync(CancellationToken stop)
    {
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        TContext db = scope.ServiceProvider.GetRequiredService<TContext>();
        await outbox.Databases.MarkAsync(db, stop);
        NetworkName home = outbox.Mesh.OriginalNetworkName;
        if (_lease?.Network != home)
        {
            await ReleaseLeaseAsync();
            outbox.Networks.Require(home);
            await outbox.Networks.RememberAsync(db, home, stop);
            if (await db.AllRows<OutboxMessage>().CountAsync(row => row.Network != home.WireName, stop) is > 0 and var foreign)
                logger.OutboxOfOtherNetwork(foreign, home.Value);
            _lease = new(home, outbox.Mesh.PeerId, outbox.Options.LeaseTimeout, outbox.Time);
        }

        MeshStatus status = outbox.Mesh.GetStatus();
        _lease.SetLinked(!status.IsInFallbackMode && status.ConnectedCount + status.OnDemandLinkCount > 0);
        OutboxTable table = new(db, home);
        if (!await _lease.ObserveAsync(db, stop))
            await EndRelayAsync();

        // An empty outbox writes nothing. Its lease then lapses, which costs no repetitions.
        if (!await table.Rows.AnyAsync(stop) || !await _lease.TryHoldAsync(db, stop))
            return false;
        _relay ??= new(outbox.Mesh, home, outbox.Options, outbox.Time, logger, outbox.Wake);
        return await _relay.StepAsync(table, stop);
    }

    // The application may have no health check, or nobody may call it.
    private async Task CheckIfDueAsync(CancellationToken stop)
    {
        if (outbox.Time.GetElapsedTime(_checkedAt) < outbox.Options.RetryDelay)
            return;
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        await outbox.Monitor.CheckAsync(scope.ServiceProvider.GetRequiredService<TContext>(), stop);
        _checkedAt = outbox.Time.GetTimestamp();
    }

    /// <returns>Whether more work is ready.</returns>
    private async Task<bool> CleanUpIfDueAsync(CancellationToken stop)
    {
        if (_cleanedAt is { } last && outbox.Time.GetElapsedTime(last) < CallerKeys.CleanupInterval)
            return false;

        // Set first, so that a cleanup that keeps failing does not pause every step.
        _cleanedAt = outbox.Time.GetTimestamp();
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        bool hasMore = await CallerKeys.CleanUpSomeAsync(scope.ServiceProvider.GetRequiredService<TContext>(), outbox.Time.GetUtcNow(), stop);
        if (hasMore)
            _cleanedAt = null;
        return hasMore;
    }

    private async Task WaitForWorkAsync(CancellationToken stop)
    {
        await using ITimer poll = outbox.Time.CreateTimer(_ => outbox.Wake(), null, outbox.Options.PollInterval, Timeout.InfiniteTimeSpan);
        await outbox.Signal.Reader.ReadAsync(stop);
    }

    private async Task ReleaseLeaseAsync()
    {
        await EndRelayAsync();
        OutboxLease? lease = _lease;
        _lease = null;
        if (lease is not { NamesThisPeer: true })
            return;
        try
        {
            using CancellationTokenSource limit = new(_releaseTimeout, outbox.Time);
            await using AsyncServiceScope scope = scopes.CreateAsyncScope();
            TContext db = scope.ServiceProvider.GetRequiredService<TContext>();

            // SQLite ignores the token while it waits for a lock.
            db.Database.SetCommandTimeout(_releaseTimeout);
            await lease.ReleaseAsync(db, limit.Token);
        }
        catch (Exception error)
        {
            logger.OutboxLeaseKept(error, outbox.Options.LeaseTimeout);
        }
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
