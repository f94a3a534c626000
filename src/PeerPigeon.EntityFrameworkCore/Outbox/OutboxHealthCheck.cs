using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The <see cref="OutboxReport"/> as a health check.</summary>
internal sealed class OutboxHealthCheck<TContext>(OutboxService<TContext> outbox, IServiceProvider scope) : IHealthCheck
    where TContext : DbContext
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        outbox.CheckAsync(scope, cancellationToken);
}
