using System.Diagnostics;
using System.Net;

namespace PeerPigeon.WebRtc.Tests;

public class EndpointTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    // Steps through the moments after the start by microseconds; at some of them the thread is between two reads of its inbox.
    [Fact]
    [Trait("Category", "Long")]
    public async Task Endpoint_stops_whenever_it_is_disposed()
    {
        for (var step = 0; step < 1000; step++)
        {
            var endpoint = new RtcEndpoint(new() { Bind = IPAddress.Loopback });
            long until = Stopwatch.GetTimestamp() + (step % 250 * Stopwatch.Frequency / 1_000_000);
            while (Stopwatch.GetTimestamp() < until)
                Thread.SpinWait(1);

            await endpoint.DisposeAsync().AsTask().WaitAsync(WaitLimit);
        }
    }
}
