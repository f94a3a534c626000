using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests.Fallback;

/// <summary>An actor throws during or after a fallback. Its replacement must know which network the peer is in.</summary>
public sealed class FallbackFaultTests : FallbackBench
{
    [Fact]
    public void Home_network_restarted_during_fallback_still_sends_in_global()
    {
        FakeLink global = FallBack();

        Bench.Actors.Fail("/user/*/networks/team");
        SentMessage sent = Bench.Run(() => Bench.Mesh.SendMessageAsync("hello strangers"));

        Assert.Equal(NetworkName.Global, sent.NetworkName);
        Advance(0.1);
        Assert.Single(global.Texts, text => text.Contains("hello strangers", StringComparison.Ordinal));
    }

    [Fact]
    public void Home_network_restarted_during_the_return_seeks_links()
    {
        FallBack();
        Count(active: [Peer(7)], away: [Bench.Actors.Self]);
        Advance(5.1);
        int before = Bench.Actors.Links.Attempts.Count;

        Bench.Actors.Fail("/user/*/networks/team");
        Bench.Discover(Peer(7));
        Advance(5);

        Assert.True(Bench.Actors.Links.Attempts.Count > before);
    }

    [Fact]
    public void Supervisor_restarted_during_fallback_brings_the_peer_home()
    {
        FakeLink global = FallBack();

        Bench.Actors.Fail("/user/*/fallback");
        Advance(0.1);

        Assert.Equal((Team, false), (Bench.Mesh.NetworkName, Bench.Mesh.IsUsingGlobalFallback));
        Assert.Equal(
            "back home in 'team': internal fault",
            Assert.Single(
                Bench.Changes,
                change => change.Change == MeshStatusChange.Network && change.Message.StartsWith("back", StringComparison.Ordinal)).Message);
        Assert.NotNull(global.Closed);
        FakeLink home = LinkIn("team", Peer(7));
        Assert.Equal(Team, Bench.Run(() => Bench.Mesh.SendMessageAsync("hello team")).NetworkName);
        Advance(0.1);      // the link's actor may still be processing it
        Assert.Single(home.Texts, text => text.Contains("hello team", StringComparison.Ordinal));
    }

    [Fact]
    public void Restarted_supervisor_knows_the_home_links()
    {
        ConnectToOurHub();
        LinkIn("team", Peer(7));

        Bench.Actors.Fail("/user/*/fallback");
        Advance(1);
        Bench.DeliverFromHub("""{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""");
        Advance(60);

        Assert.Equal((FallbackPhase.Home, 1), (Bench.Mesh.GetStatus().Fallback.State, Bench.Mesh.GetStatus().Fallback.HomePeers));
    }

    [Fact]
    public void Restarted_signaling_actor_announces_the_current_network()
    {
        FallBack();

        Bench.Actors.Fail("/user/*/signaling");
        Advance(0.1);
        Bench.DeliverFromHub("""{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000","hub":{"name":"test","version":"1","epoch":"a","capabilities":["counts/1"]}},"fromPeerId":"system"}""");

        Assert.Equal(2, Bench.Actors.Hub.Attempts.Count);
        Assert.Equal(["global"], Bench.SentToHub("announce").Select(message => (string)message["networkName"]!));
        Assert.Equal(NetworkName.Global, Bench.Mesh.NetworkName);
    }

    [Fact]
    public void Messages_queued_in_global_return_home_after_the_global_router_restarted()
    {
        FakeLink global = FallBack();
        global.Break("lost");
        Advance(0.1);
        Task<SentMessage> waiting = Publish("come with me", carry: true);

        Bench.Actors.Fail("/user/*/global-router");
        FakeLink home = ComeHome();

        Assert.Equal(Team, Bench.Run(() => waiting).NetworkName);
        Assert.Single(home.Texts, text => text.Contains("come with me", StringComparison.Ordinal));
    }
}
