using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The <see cref="OutboxMonitor{TContext}"/> as a health check.</summary>
internal sealed class OutboxHealthCheck<TContext>(MeshOutbox<TContext> outbox, TContext db) : IHealthCheck
    where TContext : DbContext
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        outbox.Monitor.CheckAsync(db, cancellationToken);
}
