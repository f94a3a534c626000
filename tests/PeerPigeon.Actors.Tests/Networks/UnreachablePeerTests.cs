using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a mesh reports about peers that it knows but cannot link with.</summary>
public sealed class UnreachablePeerTests : IDisposable
{
    private readonly TestWorld _world = new(Seeds.Of(1));
    private readonly List<MeshStatusChanged> _changes = [];

    private IEnumerable<MeshStatusChanged> Reports => _changes.Where(change => change.ErrorCode == MeshErrors.PeerUnreachable);

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_peer_is_reported_once_after_the_first_failed_attempt_and_cleared_when_a_link_opens()
    {
        TestPeer[] peers = Separated(2, fallback: false);

        _world.Advance(TimeSpan.FromSeconds(13));
        Assert.Equal(peers[1].Id, Assert.Single(peers[0].Mesh.GetStatus().UnreachablePeers).PeerId);
        _world.Advance(TimeSpan.FromMinutes(10));
        Assert.Contains($"found {peers[1].Id.ToShortString()} in 'team', but cannot reach it", Assert.Single(Reports).Message, StringComparison.Ordinal);

        _world.Links.AllowLink(peers[0].Id, peers[1].Id);
        _world.WaitUntil(() => peers[0].Mesh.GetStatus() is { ConnectedCount: 1, UnreachablePeers.IsEmpty: true });
    }

    [Fact]
    public void A_peer_that_leaves_is_no_longer_listed()
    {
        TestPeer[] peers = Separated(2, fallback: false);
        _world.WaitUntil(() => Reports.Any());

        peers[1].Crash();
        _world.Advance(TimeSpan.FromSeconds(15));

        Assert.Empty(peers[0].Mesh.GetStatus().UnreachablePeers);
    }

    [Fact]
    public void A_neighbour_that_crashes_is_not_reported()
    {
        TestPeer[] peers =
            [.. Enumerable.Range(0, 2).Select(_ => _world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("team", false)))];
        _world.WaitUntil(() => peers[0].Mesh.GetStatus().ConnectedCount == 1);
        peers[0].Mesh.StatusChanged += (_, change) => _changes.Add(change);

        peers[1].Crash();
        _world.Advance(TimeSpan.FromMinutes(2));

        Assert.Equal(0, peers[0].Mesh.GetStatus().ConnectedCount);
        Assert.Empty(Reports);
    }

    [Fact]
    public void The_fallback_message_counts_the_peers_that_cannot_be_reached()
    {
        TestPeer[] peers = Separated(3, fallback: true);

        _world.WaitUntil(() => peers[0].Mesh.GetStatus().IsInFallbackMode, TimeSpan.FromMinutes(2));

        MeshStatusChanged fell = _changes.First(change => change.Status.IsInFallbackMode);
        Assert.Equal("fell back to 'global': 'team' has 2 peers, none reachable", fell.Message);
        Assert.Equal(2, fell.Status.Fallback.UnreachableHomePeers);
    }

    [Fact]
    public void Peer_that_can_reach_only_a_full_peer_is_advised_to_raise_its_limit()
    {
        _world.AddPeer("team");
        TestPeer[] homes = Separated(7, fallback: false);

        _world.Advance(TimeSpan.FromMinutes(2));

        MeshStatus[] leftOut = [.. homes.Select(home => home.Mesh.GetStatus()).Where(status => status.ConnectedCount == 0)];
        Assert.NotEmpty(leftOut);
        Assert.All(leftOut, status => Assert.Contains(status.UnreachablePeers, peer => peer.Remedy.Contains("--max-peers", StringComparison.Ordinal)));
    }

    [Fact]
    public void Full_peers_in_a_healthy_network_are_not_reported()
    {
        for (var i = 0; i < 20; i++)
            _world.AddPeer("team").Mesh.StatusChanged += (_, change) => _changes.Add(change);

        _world.Advance(TimeSpan.FromMinutes(2));

        Assert.Empty(Reports);
    }

    // Creates peers that cannot link with each other, and records the status changes of the first.
    private TestPeer[] Separated(int count, bool fallback)
    {
        List<TestPeer> peers = [];
        while (peers.Count < count)
        {
            TestPeer added = _world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("team", fallback));
            peers.ForEach(other => _world.Links.ForbidLink(added.Id, other.Id));
            peers.Add(added);
        }

        peers[0].Mesh.StatusChanged += (_, change) => _changes.Add(change);
        return [.. peers];
    }
}
