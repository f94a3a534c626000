using PeerPigeon.Actors.Mesh;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

public sealed class HandlerQueueTests
{
    [Fact]
    public async Task Handlers_run_one_at_a_time_and_in_order_wherever_they_run()
    {
        var isQuick = true;
        var queue = new HandlerQueue { AreQuick = () => Volatile.Read(ref isQuick) };
        List<int> told = [];
        int running = 0, overlaps = 0;

        for (var i = 0; i < 20_000; i++)
        {
            int number = i;
            LocalRunQueue.Shared.Run(
                queue => queue.Run(() =>
                {
                    if (Interlocked.Increment(ref running) != 1)
                        Interlocked.Increment(ref overlaps);
                    told.Add(number);
                    if (number % 100 == 0)
                        Volatile.Write(ref isQuick, !isQuick);
                    Interlocked.Decrement(ref running);
                }),
                queue);
        }

        Assert.True(await queue.FlushAsync(HangGuard));
        Assert.Equal(0, overlaps);
        Assert.Equal(Enumerable.Range(0, 20_000), told);
    }
}
