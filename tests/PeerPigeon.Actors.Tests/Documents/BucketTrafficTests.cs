using PeerPigeon.Simulation;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Only the keepers of a bucket have traffic for it.</summary>
public sealed class BucketTrafficTests(ITestOutputHelper output) : DocumentBench
{
    [Fact]
    public void Keepers_that_are_not_neighbours_synchronize_over_their_own_link()
    {
        SimulatedPeer[] others = Members(8);
        SimulatedPeer[] keepers = [.. Enumerable.Range(0, 3).Select(_ => Add(mesh => (mesh.Buckets, mesh.NodeType) = (["photos"], NodeType.Leaf)))];
        World.Advance(Minute);
        long before = others.Sum(Traffic);

        for (var i = 0; i < 50; i++)
            Put(keepers[i % 3], "photos", $"p{i}", size: 20_000);
        World.Advance(10 * Second);

        Assert.All(keepers, keeper => Assert.Equal(50, Count(keeper, "photos")));
        Assert.InRange(others.Sum(Traffic) - before, 0, 50 * 20_000 / 5);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Keeper_of_one_bucket_in_a_hundred_uses_at_most_a_twentieth_of_the_traffic_and_idle_buckets_are_cheap()
    {
        SimulatedPeer[] servers = [Add(KeepAll), Add(KeepAll)];
        SimulatedPeer[] ones = [Add(mesh => mesh.Buckets = ["b7"]), Add(mesh => (mesh.Buckets, mesh.NodeType) = (["b8"], NodeType.Leaf))];
        World.Advance(Minute);

        for (var round = 0; round < 20; round++)
        {
            for (var bucket = 0; bucket < 100; bucket++)
                Put(servers[0], $"b{bucket}", $"d{round}", size: 1000);
            World.Advance(Minute);
        }

        SimulatedPeer[] measured = [servers[1], .. ones];
        long[] busy = [.. measured.Select(Traffic)];
        long[] disk = [.. measured.Select(peer => peer.StoredEntries.Sum(row => (long)row.Entry!.Entry.Encode().Utf8.Length))];
        World.Advance(Day);
        long[] idle = [.. measured.Select((peer, index) => Traffic(peer) - busy[index])];
        output.WriteLine($"traffic {string.Join(", ", busy)}; disk {string.Join(", ", disk)}; an idle day {string.Join(", ", idle)}");

        Assert.Equal([20, 20, 20], [Count(ones[0], "b7"), Count(ones[1], "b8"), Count(servers[1], "b99")]);
        Assert.All([1, 2], one =>
        {
            Assert.InRange((double)disk[one] / disk[0], 0, 0.05);
            Assert.InRange((double)busy[one] / busy[0], 0, 0.05);
            Assert.InRange(idle[one], 0, 500_000);
        });
        Assert.InRange(idle[0], 0, 1_500_000);

        static void KeepAll(MeshOptions mesh) => (mesh.Buckets, mesh.NodeType) = (["*"], NodeType.Server);
    }

    private static long Traffic(SimulatedPeer peer) => peer.Mesh.GetPeers().Sum(link => link.BytesIn + link.BytesOut);

    private void Put(SimulatedPeer peer, string bucket, string name, int size) =>
        Run(() => peer.Mesh.Storage.Bucket(bucket).StoreAsync(name, new string('x', size), new() { Space = DocumentSpace.Shared }));

    private int Count(SimulatedPeer peer, string bucket) =>
        Run(() => peer.Mesh.Storage.Bucket(bucket).ListAsync(new() { Limit = 1000 })).Documents.Length;
}
