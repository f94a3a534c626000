using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests;

[Trait("Tier", "Commit")]
public sealed class MachineFaultTests : IDisposable
{
    private readonly TestWorld _world = new(seed: 1, "akka.loglevel = ERROR");
    private readonly TestPeer _peer;

    public MachineFaultTests() => _peer = _world.AddPeer(mesh => (mesh.NetworkName, mesh.StatePath, mesh.AllowGlobalFallback) = ("shops", "state", false));

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Restored_disk_has_what_it_had_at_the_backup()
    {
        Store("before");
        (Action restore, long bytes) = (_peer.BackUp(), _peer.DiskBytes);
        Store("after");
        Assert.True(_peer.DiskBytes > bytes);

        restore();

        Assert.Equal((false, bytes), (_peer.IsRunning, _peer.DiskBytes));
        _peer.Start();
        Assert.NotNull(_world.Run(() => _peer.Mesh.Storage.GetAsync("before")));
        Assert.Null(_world.Run(() => _peer.Mesh.Storage.GetAsync("after")));
    }

    [Fact]
    public void Full_disk_refuses_writes()
    {
        _peer.IsDiskFull = true;
        Assert.Equal(MeshErrors.StoreFull, Assert.Throws<MeshException>(() => Store("price")).Code);
    }

    [Fact]
    public void Peer_without_a_state_path_has_no_disk() => Assert.Contains(
        "StatePath", Assert.Throws<InvalidOperationException>(_world.AddPeer("shops").BackUp).Message, StringComparison.Ordinal);

    [Fact]
    public void Outages_overlap_and_outlast_a_restart()
    {
        TestPeer other = _world.AddPeer("shops");
        IDisposable first = _world.Disconnect(_peer), second = _world.Disconnect(_peer);
        first.Dispose();
        first.Dispose();
        _peer.Crash();
        _peer.Start();
        _world.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal((false, 0), (_peer.Mesh.GetStatus().Connected, other.Mesh.GetPeers().Count));

        second.Dispose();

        _world.WaitUntil(() => other.Mesh.GetPeers().Count == 1);
    }

    private void Store(string name) => _world.Run(() => _peer.Mesh.Storage.StoreAsync(name, 1));
}
