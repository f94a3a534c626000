using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A service starts its watchers at once, and an exception from one would stop its host.</summary>
public sealed class NewcomerWatchTests : ManagedSpec
{
    [Fact]
    public void Watchers_wait_for_an_admin_that_is_away()
    {
        Store(Office, "price", 7);
        TestPeer shop = RedeemWithoutAdmin();
        List<DocumentChange> documents = [];
        List<long> counts = [];
        Task[] watchers = [Collect(shop.Mesh.Storage.WatchAsync(), documents), Collect(shop.Mesh.Storage.Counter("sold").WatchAsync(), counts)];
        Pass(600);

        Office.Start();
        AwaitAdmission(shop);
        Pass(60);

        Assert.DoesNotContain(watchers, watcher => watcher.IsCompleted);
        Assert.Equal(7, (int?)documents[^1].Document?.Value);
        Assert.Equal([0], counts);
    }

    [Fact]
    public void Waiting_watcher_ends_without_an_error_when_its_peer_stops()
    {
        TestPeer shop = RedeemWithoutAdmin();
        Task watcher = Collect(shop.Mesh.Storage.WatchAsync(), []);
        Pass(60);

        shop.Leave();
        Pass(60);

        Assert.True(watcher.IsCompletedSuccessfully);
    }

    private TestPeer RedeemWithoutAdmin()
    {
        string invitation = Invite("shop");
        Office.Crash();
        return Redeem(invitation);
    }

    private Task Collect<T>(IAsyncEnumerable<T> changes, List<T> seen) => World.Begin(async () =>
    {
        await foreach (T change in changes)
            seen.Add(change);
    });
}
