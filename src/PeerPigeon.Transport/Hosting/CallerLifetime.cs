using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Transport;

/// <summary>The lifetime of a host inside another program: that program handles the process's signals, and stops the host itself.</summary>
internal sealed class CallerLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
