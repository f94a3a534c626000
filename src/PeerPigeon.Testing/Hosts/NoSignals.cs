using Microsoft.Extensions.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>Replaces the console lifetime, which would take Ctrl+C away from the test runner.</summary>
internal sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
