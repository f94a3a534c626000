using System.Text;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Peers and hubs of releases before 0.7.0 are refused.</summary>
public sealed class OutdatedPeerTests : IDisposable
{
    private const string Agent = "peerpigeon-actors/0.6.0", Declared = """["topology/1","probe/1","fake/1","level/6"]""";

    private readonly MeshBench _bench = new();
    private readonly List<string> _warnings;

    public OutdatedPeerTests() => _warnings = _bench.Actors.Warnings();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Introduced_peer_is_offered_no_link_and_is_reported_once()
    {
        _bench.Connect();

        for (var i = 0; i < 2; i++)
        {
            _bench.DeliverFromHub($$"""
                {"type":"peer-discovered","data":{"peerId":"{{Peer(1)}}","capabilities":{{Declared}},"agent":"{{Agent}}"},"fromPeerId":"system","networkName":"team"}
                """);
            _bench.Actors.Time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Empty(_bench.Actors.Links.Attempts);
        AssertReported("version 0.6.0");
    }

    [Fact]
    public void Peer_behind_a_legacy_hub_is_refused_at_its_hello_and_not_taken_for_a_browser()
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWithUnidentified(Peer(1));

        _bench.Deliver(link, Encoding.UTF8.GetString(new LinkControl.Hello(Agent, [Capabilities.Topology, "level/6"], 1, 3).Encode()));
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(0, _bench.Mesh.GetStatus().ConnectedCount);
        Assert.Contains("version 0.6.0", _bench.Fails(() => _bench.Mesh.SendDirectMessageAsync(Peer(1), "hello")).Message, StringComparison.Ordinal);
        AssertReported("version 0.6.0");
    }

    [Fact]
    public void Hub_is_left_and_reported_once()
    {
        _bench.Run(() => _bench.Mesh.ConnectAsync());

        for (var i = 0; i < 2; i++)
        {
            _bench.DeliverFromHub($$$"""
                {"type":"connected","data":{"peerId":"{{{_bench.Actors.Self}}}","hub":{"name":"peerpigeon-hub","version":"0.6.0","epoch":"1"} },"fromPeerId":"system"}
                """);
            Assert.False(_bench.Mesh.GetStatus().Connected);
            AssertReported("version 0.6.0");
            _bench.Actors.Time.Advance(TimeSpan.FromSeconds(3));
        }
    }

    private void AssertReported(string version)
    {
        MeshStatus.Problem problem = Assert.Single(_bench.Mesh.GetProblems(), problem => problem.Code == MeshStatus.Problem.OutdatedVersion);
        Assert.Contains(version, problem.Detail, StringComparison.Ordinal);
        Assert.Contains("upgrade it to 0.7.0", problem.Remedy, StringComparison.Ordinal);
        Assert.Single(_warnings, line => line.Contains(version, StringComparison.Ordinal));
    }
}
