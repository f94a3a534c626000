using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs an <see cref="OutboxRelay"/> for as long as this instance holds the lease of its home network.</summary>
internal sealed class OutboxService<TContext>(MeshOutbox<TContext> outbox, IServiceScopeFactory scopes, ILogger<MeshOutbox<TContext>> logger)
    : BackgroundService
    where TContext : DbContext
{
    private OutboxLease? _lease;
    private OutboxRelay? _relay;
    private long _checkedAt = outbox.Time.GetTimestamp();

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

        await EndRelayAsync();
    }

    /// <returns>Whether more work is ready.</returns>
    private async Task<bool> StepAsync(CancellationToken stop)
    {
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        TContext db = scope.ServiceProvider.GetRequiredService<TContext>();
        NetworkName home = outbox.Mesh.OriginalNetworkName;
        if (_lease?.Network != home)
        {
            await EndRelayAsync();
            outbox.Networks.Require(home);
            await outbox.Networks.RememberAsync(db, home, stop);
            if (await db.Set<OutboxMessage>().CountAsync(row => row.Network != home.WireName, stop) is > 0 and var foreign)
                logger.OutboxOfOtherNetwork(foreign, home.Value);
            _lease = new(home, outbox.Mesh.PeerId, outbox.Options.LeaseTimeout, outbox.Time);
        }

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

    private async Task WaitForWorkAsync(CancellationToken stop)
    {
        await using ITimer poll = outbox.Time.CreateTimer(_ => outbox.Wake(), null, outbox.Options.PollInterval, Timeout.InfiniteTimeSpan);
        await outbox.Signal.Reader.ReadAsync(stop);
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
