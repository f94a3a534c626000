using PeerPigeon.Actors;

namespace PeerPigeon.Simulation.Tests.Documents;

/// <summary>Members that keep different buckets.</summary>
public sealed class BucketTests : DocumentBench
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    [Fact]
    public void Only_keepers_store_a_bucket()
    {
        SimulatedPeer writer = Add("default", "prices"), reader = Add("prices"), all = Add("*"), other = Add("default");
        World.Advance(Minute);

        Do(() => writer.Mesh.Storage.Bucket("prices").StoreAsync("apple", 3, Shared));
        World.Advance(Minute);

        Assert.All([reader, all], peer => Assert.Equal(3, Run(() => peer.Mesh.Storage.Bucket("prices").GetAsync<int>("apple"))));
        Assert.Null(Read(writer, "apple"));
        Assert.Equal(MeshErrors.BucketNotKept, Refused(() => Do(() => other.Mesh.Storage.Bucket("prices").GetAsync("apple"))));
    }

    private SimulatedPeer Add(params string[] buckets) =>
        World.Add(new() { NetworkName = "family", AllowGlobalFallback = false, Buckets = buckets }, TimeSpan.Zero);
}
