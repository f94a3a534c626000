using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Hocon;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The limits and problems of a peer with little memory.</summary>
public sealed class MemoryBudgetTests() : MessagingSpec("peerpigeon.memory = 64 MiB")
{
    private const long MiB = 1 << 20;

    [Fact]
    public void Budget_lowers_only_defaults()
    {
        MeshSettings small = Parse("link.backlog-bytes = 50 MiB", 96 * MiB), large = Parse("", 2048 * MiB);

        Assert.Equal(
            (12 * MiB, 24 * MiB, 50 * MiB), (small.Dht.Store.MaxBytes * small.Dht.Shards, small.Documents.Store.MaxBytes, small.Link.BacklogBytes));
        Assert.Equal(
            (256 * MiB, 64 * MiB, 256 * MiB), (large.Dht.Store.MaxBytes * large.Dht.Shards, large.Memory.BufferBytes, large.Memory.SessionBytes));
        Assert.Equal(small.Dht, Parse("memory = 96 MiB", 2048 * MiB).Dht);
        Assert.Equal(small.Dht, Parse("memory = 4 GiB", 96 * MiB).Dht);
    }

    [Theory]
    [InlineData("63 MiB")]
    [InlineData("plenty")]
    public void Invalid_budget_is_refused(string value) => Assert.Contains(
        "peerpigeon.memory", Assert.ThrowsAny<ConfigurationException>(() => Parse($"memory = {value}", 96 * MiB)).Message, StringComparison.Ordinal);

    [Fact]
    public void Records_beyond_their_share_are_refused_and_reported_until_there_is_room()
    {
        TestPeer shop = Add("shop");
        Pass(5);
        string value = new('x', 60_000);
        var stored = 0;

        Fails(MeshErrors.StoreFull, () =>
        {
            for (; stored < 150; stored++)
                World.Run(() => shop.Mesh.Dht.PutAsync($"k{stored}", value));
        });

        Assert.Equal(MeshStatus.Problem.Memory, Assert.Single(shop.Mesh.GetProblems()).Code);
        foreach (string key in Enumerable.Range(0, stored).Select(number => $"k{number}"))
        {
            Assert.NotNull(World.Run(() => shop.Mesh.Dht.GetAsync(key)));
            World.Run(() => shop.Mesh.Dht.DeleteAsync(key));
        }

        Assert.Empty(shop.Mesh.GetProblems());
    }

    [Fact]
    public void Slow_watcher_gets_the_documents_that_exceed_its_share()
    {
        IMeshStorage storage = Add("shop").Mesh.Storage;
        Pass(5);
        string value = new('x', 1_500_000);
        IAsyncEnumerable<DocumentChange> changes = storage.SubscribeAsync();
        foreach (string name in (string[])["a", "b", "c", "d"])
            World.Run(() => storage.StoreAsync(name, name + value, new() { Space = DocumentSpace.Shared }));

        Assert.All(
            World.Run(() => changes.Take(4).ToListAsync().AsTask()),
            change => Assert.Equal(change.Name + value, change.Document!.GetValue<string>()));
    }

    [Fact]
    public void Full_heap_refuses_large_values_only_after_a_collection_and_reports_it_for_a_while()
    {
        long live = 20 * MiB;
        var reports = 0;
        HeapGuard heap = new(new FullHeap(() => live, World.Time), World.Time) { MayAlwaysCollect = true, ShortageBegan = () => reports++ };
        Assert.True(heap.Admits(4 * MiB));

        live = 80 * MiB;
        Assert.Equal(MeshErrors.Busy, Assert.Throws<MeshException>(() => heap.Require(MiB)).Code);
        Pass(2);
        Assert.Equal((false, true, 1), (heap.Admits(MiB), heap.Admits(1000), reports));

        live = 20 * MiB;
        Pass(2);
        Assert.True(heap.Admits(MiB));
        Assert.Contains("80 of its 96 MiB", heap.Shortage?.Detail, StringComparison.Ordinal);
        Pass(600);
        Assert.Null(heap.Shortage);
    }

    [Fact]
    public void Full_heap_refuses_another_room_by_name()
    {
        long live = 20 * MiB;
        HeapGuard heap = new(new FullHeap(() => live, World.Time), World.Time) { MayAlwaysCollect = true };
        heap.RequireSpaceForRoom("acme", nativeBytes: 30 * MiB);

        live = 50 * MiB;
        MeshException refusal = Assert.Throws<MeshException>(() => heap.RequireSpaceForRoom("acme", nativeBytes: 30 * MiB));

        Assert.Equal(MeshErrors.Busy, refusal.Code);
        Assert.StartsWith("the room 'acme' cannot open, because the process is using 80 of its 96 MiB", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Application_is_paused_for_a_collection_only_by_a_value_of_megabytes()
    {
        var forced = 0;
        FullHeap measured = new(Collect, World.Time) { Last = (1, 20 * MiB) };
        HeapGuard heap = new(measured, World.Time);
        Assert.True(heap.Admits(MiB));
        Assert.Null(heap.RefuseIndex(1000));

        measured.Last = (2, 80 * MiB);
        Assert.False(heap.Admits(20_000));

        // An idle application that has released its memory causes no further collection.
        Pass(11);
        Assert.True(heap.Admits(20_000));
        Assert.Equal(0, forced);

        Assert.True(heap.Admits(4 * MiB));
        Assert.Equal(1, forced);

        long Collect()
        {
            forced++;
            return 20 * MiB;
        }
    }

    private static MeshSettings Parse(string settings, long processBytes) =>
        MeshSettings.Parse(HoconConfig.Parse($"peerpigeon {{ {settings} }}"), new(), processBytes);

    /// <summary>A heap of 96 MiB, of which objects and garbage occupy 90.</summary>
    private sealed class FullHeap(Func<long> collect, TimeProvider time) : LiveHeap(96 * MiB, time)
    {
        public (long Index, long Survivors) Last { get; set; }

        public override long ReadCommitted() => 90 * MiB;

        public override long Collect() => collect();

        protected override (long Index, long Survivors) FindLastCollection() => Last;
    }
}
