using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

public sealed class DurableFallbackTests : MessagingSpec
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1), Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void Batches_messages_to_all_retries_and_revivals_during_a_fallback_reach_only_the_home_network()
    {
        TestPeer office = Add("office", mesh => (mesh.StatePath, mesh.AllowGlobalFallback) = ("office", true));
        TestPeer shop = Add("shop-1", mesh => mesh.StatePath = "shop");
        TestPeer stranger = Add("shop-2", mesh => (mesh.StatePath, mesh.NetworkName) = ("stranger", "global"));
        List<int> leaked = HandleBatches(stranger);
        CallOptions keyed = new() { DeduplicationKey = "sale" };
        Pass(15);
        World.Run(() => office.Mesh.EnqueueAsync(To.Tag("role", "shop"), "work", 1, Minute));
        World.Run(() => office.Mesh.EnqueueAsync(To.Any, "work", 0, Minute, keyed));
        shop.Leave();
        Pass(600);
        Assert.Contains(office.Mesh.GetPeers(), link => link.PeerId == stranger.Id);

        World.Run(() => office.Mesh.EnqueueAsync(To.Any, "work", 2, Day, keyed));
        Assert.Equal(1, World.Run(() => office.Mesh.Queue.RetryAllAsync(expiresIn: Day)));
        Assert.Equal([shop.Id], World.Run(() => office.Mesh.EnqueueAllAsync(To.All, "work", 3, Day)).Addressees);
        MeshPubSub.Enqueue[] batch = [new(To.Any, "work", 4, Day), new(To.Name("shop-1"), "work", 5, Day)];
        World.Run(() => office.Mesh.EnqueueBatchAsync(batch));
        Pass(600);
        Assert.Equal(0, stranger.State!.Disk.QueueRows);
        shop.Start();
        List<int> handled = HandleBatches(shop);
        Pass(1800);

        Assert.Equal([1, 2, 3, 4, 5], handled.Order());
        Assert.Empty(leaked);
    }

    private static List<int> HandleBatches(TestPeer peer)
    {
        List<int> handled = [];
        peer.Mesh.HandleBatch<int>("work", (batch, _) =>
        {
            handled.AddRange(batch.Select(message => message.Value));
            return Task.CompletedTask;
        });
        return handled;
    }
}
