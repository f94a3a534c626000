using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs the cleanup of an inbox. Several instances can do so at once.</summary>
internal sealed class InboxService<TContext>(MeshInbox<TContext> inbox, IServiceScopeFactory scopes, ILogger<MeshInbox<TContext>> logger)
    : BackgroundService
    where TContext : DbContext
{
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Tables.RequireInModel<TContext, InboxKey>(scopes, nameof(MeshModelExtensions.AddMeshInbox));
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(InboxRetention.CleanupInterval, inbox.Retention.Time, stoppingToken);
                await using AsyncServiceScope scope = scopes.CreateAsyncScope();
                await inbox.Retention.CleanUpAsync(scope.ServiceProvider.GetRequiredService<TContext>(), stoppingToken);
            }
            catch (Exception error)
            {
                if (!stoppingToken.IsCancellationRequested)
                    logger.InboxCleanupFailed(error);
            }
        }
    }
}
