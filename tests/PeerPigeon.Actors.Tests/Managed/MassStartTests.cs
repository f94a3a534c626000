using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Category", "Long")]
public sealed class MassStartTests : ManagedSpec
{
    private const int SlowLine = 8_000;

    // Their announcements fill every line. Timeouts then cause retries, searches and suspicions, which must not keep the lines full.
    [Theory]
    [InlineData(40, 8_000, 20)]
    [InlineData(80, 32_000, 6)]
    public void Members_on_slow_lines_that_start_together_deliver_and_fall_silent(int count, int bytesPerSecond, int minutes)
    {
        TestPeer[] shops = AdmitShops(count);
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

    // Copies for custodians would share the lines with the messages themselves, and the office's answers must not wait behind its receipts.
    [Theory]
    [InlineData(100, 1_000, 20)]
    [InlineData(100, 12_000, 40)]
    public void Backlogs_on_slow_lines_are_delivered_and_the_lines_fall_silent(int messages, int bytes, int minutes)
    {
        TestPeer[] shops = AdmitShops(30);
        IDisposable[] outages = [.. shops.Select(World.Disconnect)];
        Random random = new(1);
        foreach (TestPeer shop in shops)
        {
            for (var i = 0; i < messages; i++)
                World.Run(() => shop.Mesh.EnqueueAsync(Office.Id, "work", random.GetHexString(bytes), TimeSpan.FromDays(1)));
            shop.Crash(isNoticed: false);
            World.Links.LimitBandwidth(shop.Id, SlowLine, SlowLine);
        }

        Pass(1800);
        List<string> handled = [];
        Office.Mesh.Handle<string, bool>("work", (text, _) =>
        {
            handled.Add(text[..32]);
            return Task.FromResult(true);
        });
        Array.ForEach(outages, outage => outage.Dispose());
        Array.ForEach(shops, shop => shop.Start());
        Pass(60 * minutes);
        long before = World.Links.Counters.BytesDelivered;
        Pass(300);

        Assert.InRange(World.Links.Counters.BytesDelivered - before, 0, 300L * shops.Length * SlowLine / 1000);
        Assert.Equal((shops.Length * messages, handled.Count), (handled.Count, handled.Distinct().Count()));
        Assert.All(World.Peers.Select(peer => World.Run(() => peer.Mesh.Queue.GetUsageAsync())), usage =>
            Assert.Equal(0, usage.Outgoing.Concat(usage.Custody).Sum(queue => queue.Waiting)));
    }

    [Fact]
    public void Polls_do_not_congest_slow_lines()
    {
        TestPeer[] shops = AdmitShops(100);
        Pass(600);
        Array.ForEach(shops, shop => World.Links.LimitBandwidth(shop.Id, SlowLine, SlowLine));
        long before = World.Links.Counters.BytesDelivered;

        MeshRoster.Snapshot[] polls = [.. Enumerable.Range(0, 3).Select(_ => World.Run(() => Office.Mesh.Roster.PollAsync()))];
        Pass(300);

        Assert.All(polls[^1].Members, member => Assert.True(member.HasLatestRoster));
        Assert.InRange(World.Links.Counters.BytesDelivered - before, 0, 40_000 * shops.Length);
    }

    private TestPeer[] AdmitShops(int count)
    {
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(10), MaxLatency = TimeSpan.FromMilliseconds(60) };
        return [.. Enumerable.Range(0, count).Select(number => Admit($"shop-{number}"))];
    }
}
