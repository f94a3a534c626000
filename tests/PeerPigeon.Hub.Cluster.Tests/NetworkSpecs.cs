namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A network spans all processes that its members are connected to.</summary>
public sealed class NetworkSpecs
{
    private const string Counts = ",\"capabilities\":[\"counts/1\"]";

    [Fact]
    public void Members_at_different_processes_are_introduced_and_signal_in_order()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming"), bob = hub.Join(1, 2, "gaming"), carol = hub.Join(1, 3, "work");
        Assert.Equal([bob.Id], alice.Discovered);
        Assert.Equal([alice.Id], bob.Discovered);
        for (var i = 0; i < 5; i++)
        {
            alice.Offer(bob, "gaming", $"{i}");
            bob.Offer(alice, "gaming", $"{i}");
        }

        Assert.Equal(["0", "1", "2", "3", "4"], bob.Offers);
        Assert.Equal(["0", "1", "2", "3", "4"], alice.Offers);
        alice.Offer(carol, "gaming");
        Assert.Empty(carol.Offers);
        Assert.Empty(carol.Discovered);
        Assert.Equal(10, hub[0].Counters.Relayed + hub[1].Counters.Relayed);
    }

    [Fact]
    public void Contacts_are_notified_when_a_member_leaves()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming"), bob = hub.Join(1, 2, "gaming");
        bob.Break();
        Assert.Equal(bob.Id, (string?)alice.Of("peer-disconnected").Single()["data"]!["peerId"]);
    }

    [Fact]
    public void Contacts_are_notified_when_the_process_of_a_member_is_killed()
    {
        using VirtualCluster hub = new(processes: 3);
        VirtualClient alice = hub.Join(1, 1, "gaming", Counts), bob = hub.Join(2, 2, "gaming");
        hub.Kill(2);
        Assert.Equal(bob.Id, (string?)alice.Of("peer-disconnected").Single()["data"]!["peerId"]);
        Assert.Equal(["1+0", "2+0", "1+0"], alice.Counts);
    }

    [Fact]
    public void Signals_follow_a_member_that_comes_back_to_another_process()
    {
        using VirtualCluster hub = new(processes: 3);
        VirtualClient alice = hub.Join(0, 1, "gaming"), bob = hub.Join(1, 2, "gaming");
        alice.Offer(bob, "gaming");
        alice.Offer(bob, "gaming");
        bob.AnswersPings = false;      // its connection hangs
        VirtualClient again = hub.Connect(2, 2);
        hub.Time.Advance(TimeSpan.FromSeconds(4));
        again.Announce("gaming");
        alice.Offer(again, "gaming", "later");
        Assert.Equal(["later"], again.Offers);
    }

    [Fact]
    public void Signals_follow_a_member_that_leaves_for_another_process()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming"), bob = hub.Join(0, 2, "gaming");
        alice.Offer(bob, "gaming");
        alice.Offer(bob, "gaming");
        bob.Break();
        VirtualClient again = hub.Join(1, 2, "gaming");
        alice.Offer(again, "gaming", "later");
        Assert.Equal(["later"], again.Offers);
    }

    [Fact]
    public void Counts_cover_the_whole_cluster_and_include_away_members()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming", Counts);
        VirtualClient bob = hub.Join(1, 2, "gaming", Counts);
        VirtualClient carol = hub.Join(1, 3, "global", $",\"homeNetwork\":\"gaming\"{Counts}");
        Assert.Equal(["1+0", "2+0", "2+1"], alice.Counts);
        Assert.Equal(["2+0", "2+1"], bob.Counts);
        Assert.Equal(["2+1"], carol.Counts);
        carol.Announce("gaming", Counts);
        Assert.Equal("3+0", alice.Counts.Last());
    }

    [Fact]
    public void Restarted_network_entity_pushes_no_partial_counts()
    {
        using VirtualCluster hub = new(processes: 3);
        VirtualClient[] members = [.. Enumerable.Range(0, 6).Select(i => hub.Join(i % 3, i + 1, "gaming", Counts))];
        hub.LoseEntities();
        hub.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.All(members, member => Assert.DoesNotContain(member.Counts.SkipWhile(counts => counts != "6+0"), counts => counts != "6+0"));
        members[0].Offer(members[1], "gaming", "after");
        Assert.Equal(["after"], members[1].Offers);
        members[5].Break();
        Assert.Equal("5+0", members[0].Counts.Last());
    }

    [Fact]
    public void Restarted_network_entity_learns_members_that_changed_at_a_process()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming", Counts);
        hub.Join(1, 2, "gaming").Break();
        VirtualClient bob = hub.Join(1, 3, "gaming", Counts);
        hub.LoseEntities();
        hub.Time.Advance(TimeSpan.FromSeconds(10));
        hub.Join(0, 4, "gaming");
        Assert.Equal(["3+0", "3+0"], [alice.Counts.Last(), bob.Counts.Last()]);
    }

    [Fact]
    public void Peer_that_joins_while_the_network_entity_moves_becomes_a_member()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming", Counts);
        hub.DropNetworkMessages(true);
        VirtualClient bob = hub.Join(1, 2, "gaming", Counts);
        hub.LoseEntities();
        hub.DropNetworkMessages(false);
        hub.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(["2+0", "2+0"], [alice.Counts.Last(), bob.Counts.Last()]);
        alice.Offer(bob, "gaming");
        Assert.Single(bob.Offers);
    }

    [Fact]
    public void Bans_and_hidden_names_hold_at_every_process()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "secret", ",\"unlisted\":true"), bob = hub.Join(1, 2, "secret");
        Assert.Empty(hub.Time.Run(hub[1].GetNetworksAsync, TimeSpan.FromSeconds(1)));
        alice.Break();
        Assert.Empty(hub.Time.Run(hub[1].GetNetworksAsync, TimeSpan.FromSeconds(1)));

        PeerPigeon.Protocol.PeerId id = PeerPigeon.Protocol.PeerId.Parse(bob.Id);
        hub[0].Ban(id);
        hub.Time.RunUntilIdle();
        Assert.Equal((1008, "Banned"), bob.Closed);
        Assert.Equal(id, Assert.Single(hub[1].Bans).PeerId);
        hub[1].Unban(id);
        hub.Time.RunUntilIdle();
        Assert.Empty(hub[0].Bans);
    }

    [Fact]
    public void Members_that_left_during_a_broken_connection_are_removed_when_it_is_restored()
    {
        using VirtualCluster hub = new();
        VirtualClient alice = hub.Join(0, 1, "gaming", Counts), bob = hub.Join(1, 2, "gaming"), carol = hub.Join(1, 3, "gaming");
        hub.Time.Advance(TimeSpan.FromSeconds(10));
        hub.DropNetworkMessages(true);
        bob.Break();
        hub.DropNetworkMessages(false);
        hub.Reconnect();
        hub.Time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(bob.Id, (string?)alice.Of("peer-disconnected").Single()["data"]!["peerId"]);
        Assert.Equal("2+0", alice.Counts.Last());
        Assert.Equal([alice.Id, carol.Id], hub.Join(0, 4, "gaming").Discovered.Order(StringComparer.Ordinal));
    }
}
