using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class DurableReconnectTests
{
    // Few schedules disconnect the addressee between its first packet and its first member list.
    [Fact]
    [Trait("Category", "Long")]
    public void Addressee_that_reconnects_sends_its_receipts_at_once() => Assert.All(Enumerable.Range(1, 40), seed =>
    {
        using var world = new TestWorld(Seeds.Of((ulong)seed), "akka.loglevel = ERROR");
        world.Links.Options = world.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(1), MaxLatency = TimeSpan.FromMilliseconds(4) };
        TestPeer edge = Add("edge"), office = Add("office");
        int handled = 0, enqueued = 0;
        world.Run(() => Task.FromResult(edge.Mesh.Handle<int, int>("work", (_, _) => Task.FromResult(++handled))));
        world.Advance(TimeSpan.FromSeconds(5));

        foreach (int round in Enumerable.Range(0, 3))
        {
            world.Run(() => Task.WhenAll(
                Enumerable.Range(0, 60).Select(_ => office.Mesh.EnqueueAsync(To.Name("edge"), "work", ++enqueued, TimeSpan.FromHours(1)))));
            world.Advance(TimeSpan.FromSeconds(1));
            if (round > 0)
                world.Run(() => edge.Mesh.ConnectAsync());
            for (var step = 0; step < 5000 && handled < enqueued; step++)
                world.Advance(TimeSpan.FromMilliseconds(2));
            if (round < 2)
                world.Run(() => edge.Mesh.DisconnectAsync());
        }

        world.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(enqueued, handled);
        Assert.Empty(world.Run(() => office.Mesh.Queue.ListAsync(new() { State = QueueState.Waiting })));

        TestPeer Add(string name) =>
            world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.Name, mesh.StatePath) = ("fleet", false, name, name));
    });
}
