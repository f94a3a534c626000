using Newtonsoft.Json.Linq;

namespace PeerPigeon.Hub.Tests;

/// <summary>The hub pushes a network's counts to the peers whose home it is.</summary>
public sealed class HomeCountsSpecs
{
    private const string Counts = ",\"capabilities\":[\"counts/1\"]";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    [Fact]
    public void Small_network_pushes_each_change_at_once_to_all_capable_peers()
    {
        using VirtualHub hub = new();
        VirtualClient first = hub.Join(HubClient.Name(1), "gaming", Counts);
        VirtualClient old = hub.Join(HubClient.Name(2), "gaming");
        VirtualClient second = hub.Join(HubClient.Name(3), "gaming", Counts);
        second.Break();
        Assert.Equal(["1+0", "2+0", "3+0", "2+0"], ReceivedCounts(first));
        Assert.Equal(["3+0"], ReceivedCounts(second));
        Assert.Empty(ReceivedCounts(old));
        Assert.Equal(5, hub.Gate.Counters.CountsPushed);
    }

    [Fact]
    public void Peer_of_an_earlier_release_is_refused_with_the_remedy_and_not_counted()
    {
        using VirtualHub hub = new();
        VirtualClient member = hub.Join(HubClient.Name(1), "gaming", Counts);

        VirtualClient old = hub.Join(HubClient.Name(2), "gaming", ""","capabilities":["topology/1","level/6"],"agent":"peerpigeon-actors/0.6.0" """);

        Assert.Matches("version 0.6.0.*upgrade it to 0.7.0", $"{Assert.Single(old.Of("error"))}");
        Assert.Empty(member.Of("peer-discovered"));
        Assert.Equal(["1+0"], ReceivedCounts(member));
    }

    [Fact]
    public void Counts_message_names_the_network_and_up_to_eight_present_and_away_peers()
    {
        using VirtualHub hub = new();
        VirtualClient away = hub.Join(HubClient.Name(9), "global", $"{Home("gaming")}{Counts}");
        VirtualClient member = hub.Join(HubClient.Name(1), "gaming", Counts);
        JObject message = member.Of("network-counts").Last();
        Assert.Equal(("gaming", "system"), ((string?)message["networkName"], (string?)message["fromPeerId"]));
        Assert.Equal(
            $$"""{"active":1,"away":1,"ids":["{{member.Id}}"],"awayIds":["{{away.Id}}"]}""",
            message["data"]!.ToString(Newtonsoft.Json.Formatting.None));

        foreach (int other in Enumerable.Range(20, 20))
            hub.Join(HubClient.Name(other), "gaming");
        hub.Time.Advance(Interval);
        message = away.Of("network-counts").Last();
        Assert.Equal((21, 8), ((int)message["data"]!["active"]!, message["data"]!["ids"]!.Count()));
    }

    [Fact]
    public void Large_network_gets_the_latest_counts_every_five_seconds_including_the_last_change()
    {
        using VirtualHub hub = new();
        VirtualClient listener = hub.Join(HubClient.Name(1), "gaming", Counts);
        List<VirtualClient> crowd = [.. Enumerable.Range(2, 7).Select(i => hub.Join(HubClient.Name(i), "gaming"))];
        Assert.Equal(8, ReceivedCounts(listener).Count);
        crowd.Add(hub.Join(HubClient.Name(9), "gaming"));
        crowd.Add(hub.Join(HubClient.Name(10), "gaming"));
        Assert.Equal("8+0", ReceivedCounts(listener)[^1]);
        hub.Time.Advance(Interval);
        Assert.Equal(["8+0", "10+0"], ReceivedCounts(listener).Skip(7));

        crowd[0].Break();
        Assert.Equal("10+0", ReceivedCounts(listener)[^1]);
        hub.Time.Advance(Interval);
        Assert.Equal("9+0", ReceivedCounts(listener)[^1]);
        Assert.Equal(3, hub.Gate.Counters.CountsCoalesced);
        hub.Time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(10, ReceivedCounts(listener).Count);

        crowd[1].Break();      // the push interval has elapsed, and eight peers are a small network
        crowd[2].Break();
        Assert.Equal(["8+0", "7+0"], ReceivedCounts(listener).Skip(10));
    }

    [Fact]
    public void Only_the_newcomer_of_a_large_network_gets_the_counts_at_once()
    {
        using VirtualHub hub = new();
        VirtualClient listener = hub.Join(HubClient.Name(1), "gaming", Counts);
        foreach (int other in Enumerable.Range(2, 10))
            hub.Join(HubClient.Name(other), "gaming");
        int before = ReceivedCounts(listener).Count;
        Assert.Equal(["12+0"], ReceivedCounts(hub.Join(HubClient.Name(50), "gaming", Counts)));
        Assert.Equal(before, ReceivedCounts(listener).Count);
    }

    [Fact]
    public void Network_switch_is_atomic_and_keeps_the_home()
    {
        using VirtualHub hub = new();
        VirtualClient mover = hub.Join(HubClient.Name(1), "gaming", Counts);
        VirtualClient friend = hub.Join(HubClient.Name(2), "gaming", Counts);
        VirtualClient host = hub.Join(HubClient.Name(3), "global");
        mover.Announce("global", $"{Home("gaming")}{Counts}");

        Assert.Equal(["2+0", "1+1"], ReceivedCounts(friend));      // never 1+0
        Assert.Equal(["1+0", "2+0", "1+1"], ReceivedCounts(mover));
        Assert.Equal(mover.Id, (string?)Assert.Single(friend.Of("peer-disconnected"))["data"]!["peerId"]);
        JObject seen = Assert.Single(host.Of("peer-discovered"));
        Assert.Equal(mover.Id, (string?)seen["data"]!["peerId"]);
        Assert.DoesNotContain("gaming", seen.ToString(), StringComparison.Ordinal);
        Assert.Equal(["gaming 2/1/1", "global 1/2/0"], Listed(hub));

        mover.Offer(friend, "gaming");
        Assert.Empty(friend.Of("offer"));
        mover.Offer(host, "global");
        Assert.Single(host.Of("offer"));
    }

    [Fact]
    public void Peer_can_switch_between_two_networks_indefinitely()
    {
        using VirtualHub hub = new("limits.networks-per-session = 2");
        VirtualClient mover = hub.Join(HubClient.Name(1), "gaming", Counts);
        for (var i = 0; i < 100; i++)
        {
            mover.Announce(i % 2 == 0 ? "global" : "gaming", Home("gaming") + Counts);
            hub.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Empty(mover.Of("error"));
        Assert.Equal(["gaming 1/1/0"], Listed(hub));
        Assert.Equal(101, ReceivedCounts(mover).Count);
    }

    [Fact]
    public void Counts_of_an_unlisted_network_go_only_to_its_members()
    {
        using VirtualHub hub = new();
        VirtualClient member = hub.Join(HubClient.Name(1), "hidden", $",\"unlisted\":true{Counts}");
        VirtualClient away = hub.Join(HubClient.Name(2), "global", $"{Home("hidden")},\"unlisted\":true{Counts}");
        VirtualClient stranger = hub.Join(HubClient.Name(3), "global", Counts);
        VirtualClient guest = hub.Join(HubClient.Name(4), "hidden", $"{Home("global")}{Counts}");
        Assert.Equal("2+1", ReceivedCounts(member)[^1]);
        Assert.Equal("2+1", ReceivedCounts(away)[^1]);
        Assert.All((VirtualClient[])[stranger, guest], client =>
            Assert.All(client.Of("network-counts"), message => Assert.Equal("global", (string?)message["networkName"])));
        Assert.Equal(["global 2/2/1"], Listed(hub));
        Assert.All(stranger.Frames, frame => Assert.DoesNotContain("hidden", frame, StringComparison.Ordinal));
    }

    [Fact]
    public void Hub_network_as_home_requires_a_hub_proof()
    {
        using VirtualHub hub = new();
        VirtualClient liar = hub.Join(HubClient.Name(1), "global", Home("pigeonhub-mesh") + Counts);
        Assert.Equal("unproven_hub", (string?)Assert.Single(liar.Of("error"))["data"]!["reason"]);
        Assert.Empty(ReceivedCounts(liar));
    }

    private static string Home(string network) => $",\"homeNetwork\":\"{network}\"";

    private static List<string> ReceivedCounts(VirtualClient client) =>
        [.. client.Of("network-counts").Select(message => $"{(int)message["data"]!["active"]!}+{(int)message["data"]!["away"]!}")];

    private static IEnumerable<string> Listed(VirtualHub hub) =>
        hub.Snapshot.Listed.Select(network => $"{network.Name} {network.Peers}/{network.Active}/{network.Fallback}");
}
