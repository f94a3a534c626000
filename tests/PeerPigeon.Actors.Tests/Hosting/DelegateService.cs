using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors.Tests;

/// <summary>A hosted service that the host awaits at its start and stop.</summary>
internal sealed class DelegateService : IHostedService
{
    public Func<Task> OnStart { get; init; } = () => Task.CompletedTask;

    public Func<Task> OnStop { get; init; } = () => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => OnStart();

    public Task StopAsync(CancellationToken cancellationToken) => OnStop();
}
