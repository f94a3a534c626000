using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Readiness waits for the buckets of a peer.</summary>
public sealed class BucketReadinessTests : IDisposable
{
    private readonly TestWorld _world = new(Seeds.Of(5));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData("sales")]
    [InlineData("*")]
    public void Peer_is_ready_once_its_buckets_have_arrived_and_later_buckets_do_not_change_that(string kept)
    {
        TestPeer office = Add("*");
        _world.Run(() => office.Mesh.Storage.Bucket("sales").StoreAsync("monday", 7, new() { Space = DocumentSpace.Shared }));
        _world.Advance(TimeSpan.FromMinutes(1));

        var spare = (PeerPigeonMesh)Add(kept).Mesh;
        _world.WaitUntil(() => !spare.IsCatchingUp, TimeSpan.FromSeconds(20));
        Assert.Equal(CatchUpState.Compared, spare.Storage.Bucket("sales").CatchUp);
        Assert.Contains(_world.Run(() => spare.Storage.GetUsageAsync()).Buckets, bucket => bucket is { Name: "sales", Entries: 2 });

        Add("stock");
        for (var i = 0; i < 300; i++)
        {
            _world.Advance(TimeSpan.FromMilliseconds(10));
            Assert.False(spare.IsCatchingUp);
        }
    }

    private TestPeer Add(string bucket) =>
        _world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.Buckets) = ("fleet", false, [bucket]));
}
