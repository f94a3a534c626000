using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Category", "Long")]
public sealed class MassStartTests : ManagedSpec
{
    // Their announcements fill every line. Timeouts then cause retries, searches and suspicions, which must not keep the lines full.
    [Theory]
    [InlineData(40, 8_000, 20)]
    [InlineData(80, 32_000, 6)]
    public void Members_on_slow_lines_that_start_together_deliver_and_fall_silent(int count, int bytesPerSecond, int minutes)
    {
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(10), MaxLatency = TimeSpan.FromMilliseconds(60) };
        TestPeer[] shops = [.. Enumerable.Range(0, count).Select(number => Admit($"shop-{number}"))];
        Store(Office, "price", 1);
        Pass(60);
        foreach (TestPeer shop in shops)
        {
            World.Run(() => shop.Mesh.EnqueueAsync(Office.Id, "work", Array.IndexOf(shops, shop), TimeSpan.FromDays(1)));
            shop.Crash(isNoticed: false);
            World.Links.LimitBandwidth(shop.Id, bytesPerSecond, bytesPerSecond);
        }

        Store(Office, "price", 2);
        Pass(1800);
        List<int> handled = Serve(Office);
        Array.ForEach(shops, shop => shop.Start());
        Pass(60 * minutes);
        long before = World.Links.Counters.BytesDelivered;
        Pass(300);

        long capacity = 300L * count * bytesPerSecond;
        Assert.InRange(World.Links.Counters.BytesDelivered - before, 0, capacity / 1000);
        Assert.Equal(Enumerable.Range(0, count), handled.Distinct().Order());
        Assert.All(shops, shop => Assert.Equal((2, count), (Read(shop, "price"), shop.Mesh.GetMembers().Members.Length)));
    }
}
