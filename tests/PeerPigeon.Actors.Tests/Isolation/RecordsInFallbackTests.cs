using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

public sealed class RecordsInFallbackTests : IDisposable
{
    private readonly TestWorld _world = new(Seeds.Of(1));

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Records_of_peers_in_fallback_stay_home_and_reach_a_later_member()
    {
        TestPeer acme = _world.AddPeer("acme"), globex = _world.AddPeer("globex");
        List<string?> changes = [];
        _world.Run(() => acme.Mesh.Dht.SubscribeAsync("offer", change => changes.Add((string?)change.Value?.Value)));
        _world.Run(() => acme.Mesh.Dht.PutAsync("offer", "before"));
        WaitForFallback(acme, globex);
        Assert.Equal("before", Read(acme));
        Assert.Null(Read(globex));

        DhtPutResult written = _world.Run(() => acme.Mesh.Dht.PutAsync("offer", "acme's"));
        _world.Run(() => globex.Mesh.Dht.PutAsync("offer", "globex's"));

        Assert.Equal(("acme", 0), (written.NetworkName.Value, written.Owners));
        Assert.Equal(("acme's", "globex's"), (Read(acme), Read(globex)));
        Assert.Null(Read(acme, new() { InGlobal = true }));

        TestPeer till = _world.AddPeer("acme");
        _world.WaitUntil(() => !acme.Mesh.IsUsingGlobalFallback);
        _world.Advance(TimeSpan.FromSeconds(60));
        Assert.Equal(["before", "acme's"], changes);
        acme.Leave();
        Assert.Equal("acme's", Read(till));
    }

    [Fact]
    public void Call_during_a_fallback_uses_global_or_fails_only_on_request()
    {
        TestPeer acme = _world.AddPeer("acme"), stranger = _world.AddPeer("global");
        WaitForFallback(acme);

        _world.Run(() => acme.Mesh.Dht.PutAsync("offer", "public", new() { InGlobal = true }));

        Assert.Equal(("public", null), (Read(stranger), Read(acme)));
        Assert.Equal(MeshErrors.HomeAway, Assert.Throws<MeshException>(() => Read(acme, new() { HomeOnly = true })).Code);
    }

    [Fact]
    public void Members_that_fall_back_together_send_no_record_through_global()
    {
        using TestWorld world = new(Seeds.Of(1), "peerpigeon.fallback { threshold = 2, return-threshold = 2 }");
        TestPeer anna = world.AddPeer("acme"), ben = world.AddPeer("acme");
        world.WaitUntil(() => anna.Mesh.IsUsingGlobalFallback && ben.Mesh.IsUsingGlobalFallback);
        world.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal(0, world.Run(() => anna.Mesh.Dht.PutAsync("offer", "anna's")).Owners);

        Assert.Equal("anna's", world.Run(() => anna.Mesh.Dht.GetAsync<string>("offer")));
        Assert.Null(world.Run(() => ben.Mesh.Dht.GetAsync("offer")));
    }

    private void WaitForFallback(params TestPeer[] peers) =>
        _world.WaitUntil(() => peers.All(peer => peer.Mesh.GetStatus() is { IsInFallbackMode: true, ConnectedCount: > 0 }));

    private string? Read(TestPeer peer, DhtGetOptions? options = null) => _world.Run(() => peer.Mesh.Dht.GetAsync<string>("offer", options));
}
