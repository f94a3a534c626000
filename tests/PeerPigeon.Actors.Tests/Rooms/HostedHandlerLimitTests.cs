using System.Collections.Concurrent;

namespace PeerPigeon.Actors.Tests;

public sealed class HostedHandlerLimitTests
{
    [Fact]
    public async Task Rooms_of_a_real_host_share_its_limit()
    {
        const int Limit = 3, Rooms = 4, Calls = 200;
        await using RoomService service = await RoomService.StartAsync($"peerpigeon.messaging.host-handlers = {Limit}");
        ConcurrentBag<int> concurrency = [];
        TaskCompletionSource limitReached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = 0;
        MeshHandle[] rooms = await Task.WhenAll(Enumerable.Range(0, Rooms).Select(number => service.OpenAsync($"room-{number}")));
        Array.ForEach(rooms, room => room.AddHandler("job", (TopicMessage<int> _) => RunAsync()));

        CallOptions patient = new() { Timeout = HostedNetwork.HangGuard };
        await Task.WhenAll(rooms.SelectMany(room => Enumerable.Repeat(room.Mesh, Calls))
            .Select(mesh => mesh.AskAsync<object>(mesh.PeerId, "job", 0, patient)));

        Assert.Equal((Rooms * Calls, Limit), (concurrency.Count, concurrency.Max()));

        async Task RunAsync()
        {
            int now = Interlocked.Increment(ref running);
            concurrency.Add(now);
            if (now == Limit)
                limitReached.TrySetResult();
            await limitReached.Task;
            await Task.Yield();
            Interlocked.Decrement(ref running);
        }
    }
}
