using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.AspNetCore;

/// <summary>Aborts a request that is still running some time after its host has begun to stop. Dispose it before the request ends.</summary>
internal sealed class StopDeadline : IDisposable
{
    private readonly CancellationTokenSource _expired;
    private readonly CancellationTokenRegistration _aborting, _stopping;

    public StopDeadline(HttpContext http, TimeSpan gracePeriod, TimeProvider time)
    {
        _expired = new(Timeout.InfiniteTimeSpan, time);
        _aborting = _expired.Token.Register(http.Abort);
        _stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
            .Register(() => _expired.CancelAfter(gracePeriod));
    }

    // Disposing a registration waits for its callback, so the request is never aborted after the server has reused its context.
    public void Dispose()
    {
        _stopping.Dispose();
        _aborting.Dispose();
        _expired.Dispose();
    }
}
