using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests.Fallback;

/// <summary>One mesh of network "team" loses its other members, falls back to global and returns. Hub and links are fakes.</summary>
public sealed class FallbackTests : FallbackBench
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(30);

    [Fact]
    public void Switch_on_a_native_hub_is_one_announce_on_the_same_connection_and_reveals_home_only_to_the_hub()
    {
        ConnectToOurHub();

        Advance(13);

        Assert.Equal(["team", "global"], Bench.SentToHub("announce").Select(message => (string)message["networkName"]!));
        JToken data = Bench.SentToHub("announce").Last()["data"]!;
        Assert.Equal("team", (string?)data["homeNetwork"]);
        Assert.Null(data["sighting"]);
        Assert.Single(Bench.Actors.Hub.Attempts);
    }

    [Fact]
    public void Switch_on_a_legacy_hub_sends_goodbye_and_closes_and_pauses_and_reconnects()
    {
        Bench.Connect();
        FakeHubConnection first = Bench.Actors.Hub.Last;
        Advance(13);
        Assert.Equal(["announce", "goodbye"], first.Types);
        Assert.Equal("team", (string?)first.Sent[^1]["networkName"]);
        Assert.NotNull(first.Closed);

        Advance(0.9);
        Assert.Single(Bench.Actors.Hub.Attempts);      // the close has not completed yet
        first.Break(1000, "Client disconnect");
        Advance(0.49);
        Assert.Single(Bench.Actors.Hub.Attempts);
        Advance(0.02);
        Bench.DeliverFromHub("""{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""");

        JObject announce = Assert.Single(Bench.SentToHub("announce"));
        Assert.Equal("global", (string?)announce["networkName"]);
        Assert.Null(announce["data"]!["homeNetwork"]);
        Assert.True(Sighting.TryRead(FakeTransport.Json(announce["data"]!["sighting"]!.ToString()), out Sighting? sighting, out _));
        Assert.True(sighting.IsOf(Team, secret: null, Bench.Actors.Self));
        Assert.DoesNotContain(Bench.Changes, change => change.Change == MeshStatusChange.Reconnecting);
    }

    [Fact]
    public void Active_network_switches_at_the_first_link_and_the_application_gets_the_reason()
    {
        ConnectToOurHub();
        Advance(13);
        Assert.Equal((Team, FallbackPhase.Fallback), (Bench.Mesh.NetworkName, Bench.Mesh.GetStatus().Fallback.State));

        LinkIn("global", Peer(1));

        MeshStatusChanged told = Assert.Single(Bench.Changes, change => change.Change == MeshStatusChange.Network);
        Assert.Equal("fell back to 'global': 'team' has 0 peers, fewer than 1", told.Message);
        MeshStatus status = Bench.Mesh.GetStatus();
        Assert.Equal((NetworkName.Global, Team, true), (status.NetworkName, status.OriginalNetworkName, status.IsInFallbackMode));
        Assert.Equal((FallbackPhase.Fallback, 0), (status.Fallback.State, status.Fallback.HomePeers));
    }

    [Fact]
    public void Publications_during_fallback_go_through_the_global_router_and_are_stamped_with_its_network()
    {
        FakeLink link = FallBack();

        SentMessage sent = Bench.Run(() => Bench.Mesh.SendMessageAsync("hello strangers"));
        Bench.Actors.Time.RunUntilIdle();

        Assert.Equal(NetworkName.Global, sent.NetworkName);
        Assert.Equal(1, Bench.Actors.Mesh.Counters.Escalated);
        GossipFrame frame = Frames.Read(Assert.Single(link.Texts, text => text.Contains("hello strangers", StringComparison.Ordinal)));
        Assert.Equal((NetworkName.Global, Bench.Actors.Self), (frame.Network, frame.From));
    }

    [Fact]
    public async Task Messages_queued_at_home_are_not_sent_in_global()
    {
        ConnectToOurHub();
        Task<SentMessage> waiting = Publish("secret", carry: false);

        FakeLink link = FallBack(connect: false);

        Assert.DoesNotContain(link.Texts, text => text.Contains("secret", StringComparison.Ordinal));
        Advance(60);
        Assert.Equal(MeshErrors.OutboxExpired, (await Assert.ThrowsAsync<MeshException>(() => waiting.WaitAsync(HangGuard))).Code);
    }

    [Fact]
    public async Task Message_with_carry_over_is_sent_once_in_the_new_network()
    {
        ConnectToOurHub();
        Task<SentMessage> waiting = Publish("come with me", carry: true);

        FakeLink link = FallBack(connect: false);

        Assert.Equal(NetworkName.Global, (await waiting.WaitAsync(HangGuard)).NetworkName);
        Assert.Single(link.Texts, text => text.Contains("come with me", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Messages_queued_at_home_are_sent_when_home_has_a_link_again()
    {
        ConnectToOurHub();
        Task<SentMessage> waiting = Publish("for the team", carry: false);
        FallBack(connect: false);

        FakeLink home = ComeHome();

        Assert.Equal(Team, (await waiting.WaitAsync(HangGuard)).NetworkName);
        Assert.Single(home.Texts, text => text.Contains("for the team", StringComparison.Ordinal));
    }

    [Fact]
    public void Return_waits_for_the_dwell_and_switches_at_the_first_home_link_and_then_leaves_global()
    {
        FakeLink global = FallBack();
        Count(active: [Peer(7)], away: [Bench.Actors.Self]);
        Advance(4.9);
        Assert.Equal(FallbackPhase.Returning, Bench.Mesh.GetStatus().Fallback.State);
        Assert.Equal("global", (string?)Bench.SentToHub("announce").Last()["networkName"]);
        Advance(0.2);
        Assert.Equal("team", (string?)Bench.SentToHub("announce").Last()["networkName"]);
        Assert.Equal(NetworkName.Global, Bench.Mesh.NetworkName);
        Assert.Null(global.Closed);

        LinkIn("team", Peer(7));

        Assert.Equal(
            (Team, false, FallbackPhase.Home), (Bench.Mesh.NetworkName, Bench.Mesh.IsUsingGlobalFallback, Bench.Mesh.GetStatus().Fallback.State));
        Assert.Equal(LinkReasons.LeftNetwork, Assert.Single(global.Controls.OfType<LinkControl.Goodbye>()).Reason);
        Assert.NotNull(global.Closed);
        Assert.Equal(Team, Assert.Single(Bench.Mesh.GetPeers()).NetworkName);
    }

    [Fact]
    public async Task Message_published_before_the_switch_is_sent_before_the_goodbye()
    {
        FakeLink global = FallBack();
        Count(active: [Peer(7)], away: [Bench.Actors.Self]);
        Advance(5.1);
        global.IsFull = true;
        Task<SentMessage> late = Publish("last words", carry: false);
        Bench.Actors.Time.RunUntilIdle();

        LinkIn("team", Peer(7));
        Assert.Null(global.Closed);
        global.IsFull = false;
        Advance(0.1);

        int words = IndexOf(global, "last words"), goodbye = IndexOf(global, "\"goodbye\"");
        Assert.InRange(words, 0, goodbye - 1);
        Assert.Equal(NetworkName.Global, (await late.WaitAsync(HangGuard)).NetworkName);
    }

    [Fact]
    public void Messages_on_draining_links_are_delivered_with_their_own_network()
    {
        FakeLink global = FallBack();
        Count(active: [Peer(7)], away: [Bench.Actors.Self]);
        Advance(5.1);
        Bench.Deliver(global, Frames.Json(Peer(1), network: "global"));
        LinkIn("team", Peer(7));

        Assert.Equal(NetworkName.Global, Assert.Single(Bench.Received).NetworkName);
    }

    [Fact]
    public void Disallowing_fallback_closes_every_global_link_at_once_and_sends_nothing_queued()
    {
        FakeLink global = FallBack();
        global.IsFull = true;
        Publish("queued", carry: false);
        Bench.Actors.Time.RunUntilIdle();

        Bench.Mesh.SetAllowGlobalFallback(false);
        Bench.Actors.Time.RunUntilIdle();
        global.IsFull = false;
        Advance(1);

        Assert.NotNull(global.Closed);
        Assert.DoesNotContain(global.Texts, text => text.Contains("queued", StringComparison.Ordinal));
        Assert.Equal(
            (Team, false, FallbackPhase.Thin), (Bench.Mesh.NetworkName, Bench.Mesh.IsUsingGlobalFallback, Bench.Mesh.GetStatus().Fallback.State));
        Assert.Equal("team", (string?)Bench.SentToHub("announce").Last()["networkName"]);
        Assert.Empty(Bench.Mesh.GetPeers());
        Advance(600);
        Assert.Equal(Team, Bench.Mesh.NetworkName);
    }

    [Fact]
    public void Message_published_after_fallback_was_forbidden_never_goes_to_global()
    {
        FakeLink global = FallBack();

        Bench.Mesh.SetAllowGlobalFallback(false);
        Task<SentMessage> after = Publish("for the team alone", carry: false);
        Advance(1);

        Assert.DoesNotContain(global.Texts, text => text.Contains("alone", StringComparison.Ordinal));
        Assert.False(after.IsCompleted);
    }

    [Fact]
    public void Peers_of_one_home_that_both_fell_back_recognise_each_other_without_hub_counts()
    {
        Bench.Connect();
        Advance(13);
        Reopen();
        Sighting sighting = Sighting.Create(Team, secret: null, Peer(7), new byte[Sighting.SaltBytes]);
        Bench.DeliverFromHub($$$"""{"type":"peer-discovered","data":{"peerId":"{{{Peer(7)}}}","capabilities":["topology/1","level/7","probe/1","fake/1"],"sighting":{"salt":"{{{sighting.Salt}}}","tag":"{{{sighting.Tag}}}"}},"fromPeerId":"system","networkName":"global"}""");
        LinkIn("global", Peer(1));
        Advance(6);
        Reopen();

        Assert.Equal("team", (string?)Bench.SentToHub("announce").Last()["networkName"]);
        LinkIn("team", Peer(7));
        Assert.Equal(Team, Bench.Mesh.NetworkName);
    }

    [Fact]
    public void Sighting_of_another_home_does_not_trigger_a_return()
    {
        Bench.Connect();
        Advance(13);
        Reopen();
        LinkIn("global", Peer(1));
        Sighting sighting = Sighting.Create(NetworkName.Parse("other"), secret: null, Peer(7), new byte[Sighting.SaltBytes]);
        Bench.DeliverFromHub($$$"""{"type":"peer-discovered","data":{"peerId":"{{{Peer(7)}}}","sighting":{"salt":"{{{sighting.Salt}}}","tag":"{{{sighting.Tag}}}"}},"fromPeerId":"system","networkName":"global"}""");
        Advance(30);

        Assert.Equal(FallbackPhase.Fallback, Bench.Mesh.GetStatus().Fallback.State);
    }

    [Fact]
    public void Goodbye_sent_only_to_the_hub_does_not_close_a_native_link()
    {
        Bench.Connect();
        Bench.Discover(Peer(1));
        FakeLink link = Bench.LinkWith(Peer(1));

        Bench.DeliverFromHub($$$"""{"type":"goodbye","data":{"peerId":"{{{Peer(1)}}}","timestamp":1},"fromPeerId":"{{{Peer(1)}}}","networkName":"team"}""");

        Assert.Null(link.Closed);
        Assert.Single(link.Controls.OfType<LinkControl.Ping>());
    }

    [Fact]
    public void Disconnecting_in_fallback_leaves_both_networks_and_resets_the_active_network_to_home()
    {
        FakeLink global = FallBack();

        Bench.Run(() => Bench.Mesh.DisconnectAsync());

        Assert.NotNull(global.Closed);
        Assert.Equal(
            (Team, false, FallbackPhase.Home), (Bench.Mesh.NetworkName, Bench.Mesh.IsUsingGlobalFallback, Bench.Mesh.GetStatus().Fallback.State));
        Bench.Mesh.SetNetworkName("other");
    }

    [Fact]
    public void Peer_stays_in_its_network_when_the_hub_is_lost()
    {
        ConnectToOurHub();
        Advance(3);
        Bench.Actors.Hub.IsDown = true;
        Bench.Actors.Hub.Last.Break();
        Advance(600);

        Assert.Equal((Team, null), (Bench.Mesh.NetworkName, Bench.Mesh.GetStatus().Fallback.HomePeers));
    }

    private static int IndexOf(FakeLink link, string part) => link.Texts.ToList().FindIndex(text => text.Contains(part, StringComparison.Ordinal));
}
