using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class LeafTests() : MessagingSpec("peerpigeon.topology.member-leaves = 4")
{
    private static readonly To Shops = To.Tag("role", "shop");

    [Fact]
    [Trait("Tier", "Commit")]
    public void Leaves_link_to_two_servers_and_know_only_the_servers()
    {
        TestPeer[] servers = AddServers(3);
        Add("till");
        TestPeer[] leaves = AddLeaves(12);

        Assert.All(leaves, leaf =>
        {
            Assert.Equal(2, LinksOf(leaf).Count);
            Assert.Subset(IdsOf(servers), LinksOf(leaf));
            Assert.Equal(IdsOf(servers), leaf.Mesh.GetMembers().Members.Select(member => member.PeerId).ToHashSet());
        });
        Assert.All(servers, server => Assert.Equal(12, AskAll(server, Shops).Count(reply => reply.Error is null)));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Leaf_learns_a_member_when_it_needs_it_and_follows_it_from_then_on()
    {
        AddServers(2);
        TestPeer[] leaves = AddLeaves(6);
        List<TopicMessage<int>> received = Subscribe<int>(leaves[2], "prices.*");
        Pass(1);

        Assert.Equal("shop-1", Ask(leaves[0], To.Name("shop-1")));
        Publish(leaves[0], "prices.tea", 1, 2, 3);
        Pass(2);

        Assert.Equal([1, 2, 3], received.Select(message => message.Value));
        Assert.Equal(["shop-1", "shop-2"], NamesKnownTo(leaves[0]));
        Fails(MeshErrors.UnknownPeer, () => Ask(leaves[0], To.Name("shop-6")));

        leaves[1].Leave();
        leaves[2].Crash(isNoticed: false);
        Add("shop-6", AsLeaf);
        Pass(70);
        Assert.Equal(["shop-6"], NamesKnownTo(leaves[0]));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Ask_all_from_a_leaf_reaches_every_match_on_every_server()
    {
        AddServers(3);
        TestPeer[] leaves = AddLeaves(10);

        Assert.Equal(10, AskAll(leaves[0], Shops).Count(reply => reply.Error is null));
    }

    [Fact]
    public void Leaf_that_keeps_publishing_to_new_topics_loses_no_message()
    {
        AddServers(1);
        TestPeer[] leaves = AddLeaves(3);
        List<TopicMessage<int>> received = Subscribe<int>(leaves[1], $"sales.{3 * MemberSelector.MaxCount}");
        Pass(1);

        for (var number = 0; number <= 3 * MemberSelector.MaxCount; number++)
            Publish(leaves[0], $"sales.{number}", number);
        Pass(3);

        Assert.Equal(3 * MemberSelector.MaxCount, Assert.Single(received).Value);
        Assert.Equal(["shop-1"], NamesKnownTo(leaves[0]));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void First_burst_of_a_leaf_reaches_the_subscribers_that_it_does_not_know_yet()
    {
        TestPeer server = AddServers(1)[0];
        TestPeer[] leaves = AddLeaves(2);
        List<TopicMessage<string>> atServer = Subscribe<string>(server, "sales"), atLeaf = Subscribe<string>(leaves[1], "sales");
        Pass(2);

        World.Run(() => Task.WhenAll(Enumerable.Range(0, 300).Select(_ => leaves[0].Mesh.PublishAsync("sales", new string('x', 10_000)))));
        Pass(10);

        Assert.Equal((300, 300), (atServer.Count, atLeaf.Count));
    }

    [Fact]
    public void Leaf_encrypts_for_members_that_it_has_not_used()
    {
        AddServers(1);
        TestPeer[] leaves = AddLeaves(4);
        IPeerPigeonMesh mesh = leaves[0].Mesh;
        World.Run(() => mesh.Storage.StoreAsync("secret", new JValue(1), new() { Space = DocumentSpace.Private }));

        World.Run(() => mesh.Storage.GrantAsync("secret", leaves[1].Id));
        DhtPutResult record = World.Run(() => mesh.Dht.PutAsync("secret", new JValue(2), new() { Readers = [leaves[2].Id] }));
        World.Run(() => mesh.EnqueueAsync(leaves[3].Id, "orders", 3, TimeSpan.FromHours(1)));
        Pass(10);

        Assert.Equal(1, (int)World.Run(() => leaves[1].Mesh.Storage.GetAsync("secret", new() { Owner = leaves[0].Id }))!.Value);
        Assert.Equal(2, (int)World.Run(() => leaves[2].Mesh.Dht.GetAsync(record.Key))!.Value);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Leaf_enqueues_for_an_offline_member_that_it_has_not_used(bool byId)
    {
        AddServers(1);
        TestPeer[] leaves = AddLeaves(2);
        leaves[1].Leave();
        Pass(600);

        Fails(MeshErrors.UnknownPeer, () => Enqueue(To.Name("shop-9")));
        Enqueue(byId ? leaves[1].Id : To.Name("shop-1"));
        leaves[1].Start();
        List<int> received = Serve(leaves[1], "orders");
        Pass(60);

        Assert.Equal([3], received);

        void Enqueue(To to) => World.Run(() => leaves[0].Mesh.EnqueueAsync(to, "orders", 3, TimeSpan.FromHours(1)));
    }

    [Fact]
    public void Subscriber_on_a_congested_line_keeps_its_links_and_gets_every_message()
    {
        AddServers(2);
        TestPeer[] leaves = AddLeaves(2);
        World.Links.LimitBandwidth(leaves[0].Id, 4000, 4000);
        List<TopicMessage<string>> received = Subscribe<string>(leaves[0], "prices");
        var lost = 0;
        leaves[0].Mesh.PeerDisconnected += (_, _) => lost++;
        Pass(20);

        Publish(leaves[1], "prices", Enumerable.Repeat(new string('x', 5000), 40));
        Pass(100);

        Assert.Equal((40, 0), (received.Count, lost));
    }

    [Theory, InlineData(18), InlineData(20), InlineData(24)]
    [Trait("Tier", "Commit")]
    public void Leaf_lists_a_member_whose_links_failed_one_after_the_other(int seconds)
    {
        TestPeer[] servers = AddServers(2), leaves = AddLeaves(3);
        Assert.Equal(3, AskAll(leaves[0], Shops).Count);
        Pass(100);

        IDisposable first = World.Links.Partition([leaves[1].Id], [servers[0].Id]);
        Pass(14);
        using (World.Links.Partition([leaves[1].Id], [servers[1].Id]))
        {
            Pass(seconds - 14);
            first.Dispose();
            Pass(14);
        }

        Pass(300);
        Assert.Equal(3, AskAll(leaves[0], Shops).Count(reply => reply.Error is null));
        Assert.All(servers, server => Assert.DoesNotContain(server.Mesh.GetMembers().Members, member => member.IsSuspected));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Leaves_use_their_other_server_when_one_loses_power()
    {
        TestPeer[] servers = AddServers(2);
        TestPeer[] leaves = AddLeaves(8);

        servers[0].Crash(isNoticed: false);
        Task<string>[] calls = [.. leaves[1..].Select(leaf => BeginAsk(leaf, To.Name("shop-0")))];
        Pass(11);

        Assert.All(calls, call => Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message));
    }

    [Fact]
    public void Leaves_get_broadcasts_records_and_documents_but_forward_and_store_nothing_for_others()
    {
        TestPeer[] servers = AddServers(2);
        TestPeer[] leaves = AddLeaves(6);
        var received = 0;
        Array.ForEach(leaves, leaf => leaf.Mesh.MessageReceived += (_, _) => received++);

        for (var round = 0; round < 10; round++)
        {
            World.Run(() => leaves[0].Mesh.SendMessageAsync("hello"));
            World.Run(() => leaves[0].Mesh.Dht.PutAsync($"key-{round}", new JValue(round)));
            Pass(1);
        }

        World.Run(() => servers[0].Mesh.Storage.StoreAsync("config", new JValue(7), new() { Space = DocumentSpace.Public }));
        Pass(30);

        Assert.Equal(10 * 5, received);
        Assert.Equal(4, (int)World.Run(() => leaves[3].Mesh.Dht.GetAsync("key-4"))!.Value);
        var owned = new DocumentOptions { Owner = servers[0].Id };
        Assert.All(leaves, leaf => Assert.Equal(7, (int)World.Run(() => leaf.Mesh.Storage.GetAsync("config", owned))!.Value));
        Assert.All(leaves, leaf => Assert.Equal(0, leaf.Mesh.GetStatus().Traffic.Forwarding.Sent));
        Assert.All(leaves[1..], leaf => Assert.Equal(0, leaf.Mesh.Dht.GetShards().Sum()));
    }

    [Fact]
    public void Leaf_with_two_uplinks_receives_each_broadcast_once()
    {
        TestPeer[] servers = AddServers(2);
        TestPeer leaf = AddLeaves(1)[0];
        long before = leaf.Mesh.GetPeers().Sum(link => link.BytesIn);

        for (var round = 0; round < 20; round++)
        {
            World.Run(() => servers[0].Mesh.SendMessageAsync(new string('x', 5000)));
            Pass(1);
        }

        Assert.InRange(leaf.Mesh.GetPeers().Sum(link => link.BytesIn) - before, 20 * 5000, 26 * 5000);
    }

    [Fact]
    public void Broadcasts_to_and_from_a_leaf_catch_up_after_its_link_was_lost()
    {
        TestPeer server = AddServers(1)[0], leaf = AddLeaves(1)[0];
        List<string> received = [];
        server.Mesh.MessageReceived += (_, message) => received.Add(message.Content.ToString());
        leaf.Mesh.MessageReceived += (_, message) => received.Add(message.Content.ToString());

        using (World.Partition([leaf]))
        {
            World.Run(() => leaf.Mesh.SendMessageAsync("up"));
            World.Run(() => server.Mesh.SendMessageAsync("down"));
            Pass(20);
        }

        Pass(30);
        Assert.Equal(["down", "up"], received.Order(StringComparer.Ordinal));
    }

    [Fact, Trait("Category", "Long")]
    public void Idle_leaf_uses_less_than_100_kB_of_frames_a_day_whatever_other_leaves_do()
    {
        AddServers(2);
        TestPeer[] leaves = AddLeaves(8);
        Pass(3600);
        long before = leaves[0].Mesh.GetPeers().Sum(link => link.BytesIn + link.BytesOut);

        for (var hour = 0; hour < 24; hour++)
        {
            leaves[1].Crash(isNoticed: hour % 2 == 0);
            Pass(1800);
            leaves[1].Start();
            Pass(1800);
        }

        Assert.InRange(leaves[0].Mesh.GetPeers().Sum(link => link.BytesIn + link.BytesOut) - before, 1, 100_000);
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Tier", "Commit")]
    public void Leaves_are_served_again_soon_after_their_only_server_restarts(bool losesPower)
    {
        TestPeer server = AddServers(1)[0];
        TestPeer[] leaves = AddLeaves(30);
        Pass(3600);

        if (losesPower)
            server.Crash(isNoticed: false);
        else
            server.Leave();
        Pass(5);
        server.Start();
        Serve(server);

        Assert.Equal(30, AskAll(server, Shops).Count(reply => reply.Error is null));
        Assert.All(leaves, leaf => Assert.Equal("office-0", Ask(leaf, To.Name("office-0"))));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Network_of_leaves_works_and_moves_to_a_server_that_appears()
    {
        TestPeer[] leaves = AddLeaves(8);
        World.Run(() => leaves[0].Mesh.Dht.PutAsync("key", new JValue(1)));
        leaves[0].Leave();
        Pass(30);
        Assert.Equal(7, AskAll(leaves[1], Shops).Count(reply => reply.Error is null));
        Assert.NotNull(World.Run(() => leaves[5].Mesh.Dht.GetAsync("key")));

        TestPeer server = AddServers(1)[0];
        Pass(60);

        Assert.All(leaves[1..], leaf => Assert.Equal([server.Id], LinksOf(leaf)));
        Assert.Equal(7, AskAll(leaves[1], Shops).Count(reply => reply.Error is null));
        Assert.NotNull(World.Run(() => leaves[5].Mesh.Dht.GetAsync("key")));
        Assert.Empty(NamesKnownTo(leaves[2]));

        server.Crash();
        Pass(120);
        Assert.Equal(7, AskAll(leaves[2], Shops).Count(reply => reply.Error is null));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Leaves_that_linked_with_each_other_become_idle_when_their_server_returns()
    {
        TestPeer server = AddServers(1)[0];
        TestPeer[] leaves = AddLeaves(8);
        long before = StepsOfAnIdleHour();

        server.Leave();
        Pass(120);
        Assert.All(leaves, leaf => Assert.Empty(LinksOf(leaf)));
        Assert.Contains("reaches no server", Fails(MeshErrors.NotConnected, () => AskAll(leaves[3], Shops)).Message, StringComparison.Ordinal);
        Array.ForEach(leaves[1..3], leaf => Ask(leaf, leaves[0].Id));
        Assert.Equal(2, LinksOf(leaves[0]).Count);
        server.Start();

        Assert.InRange(StepsOfAnIdleHour(), 1, before * 1.2);
        Assert.All(leaves, leaf => Assert.Equal([server.Id], LinksOf(leaf)));

        long StepsOfAnIdleHour()
        {
            Pass(600);
            long start = World.Runtime.Steps;
            Pass(3600);
            return World.Runtime.Steps - start;
        }
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Ordinary_member_serves_a_limited_number_of_leaves_and_the_others_join_the_overlay()
    {
        TestPeer member = Add("till");
        Pass(1);
        TestPeer[] leaves = AddLeaves(8);
        Pass(60);

        Assert.Equal(4, leaves.Count(leaf => NamesKnownTo(leaf).Length == 0));
        Assert.Equal(8, AskAll(member, Shops).Count(reply => reply.Error is null));
    }

    [Fact]
    public void Leaf_counts_as_a_peer_for_fallback()
    {
        TestPeer server = Add("office", mesh => (mesh.NodeType, mesh.AllowGlobalFallback) = (NodeType.Server, true));
        TestPeer leaf = Add("shop", mesh => (mesh.NodeType, mesh.AllowGlobalFallback) = (NodeType.Leaf, true));
        Pass(300);
        Assert.False(server.Mesh.GetStatus().IsInFallbackMode);

        server.Leave();
        Pass(30);
        Assert.True(leaf.Mesh.GetStatus().IsInFallbackMode);

        server.Start();
        Pass(20);
        Assert.False(leaf.Mesh.GetStatus().IsInFallbackMode);
        Assert.Equal([server.Id], LinksOf(leaf));
    }

    private static void AsLeaf(MeshOptions mesh) => mesh.NodeType = NodeType.Leaf;

    private static HashSet<PeerId> IdsOf(IEnumerable<TestPeer> peers) => [.. peers.Select(peer => peer.Id)];

    private static HashSet<PeerId> LinksOf(TestPeer peer) => [.. peer.Mesh.GetPeers().Select(link => link.PeerId)];

    private static string[] NamesKnownTo(TestPeer leaf) => [.. leaf.Mesh.GetMembers().Members
        .Where(member => member.NodeType == NodeType.Leaf).Select(member => member.Name!).Order(StringComparer.Ordinal)];

    private TestPeer[] AddServers(int count) => AddAll(count, "office", mesh => mesh.NodeType = NodeType.Server);

    private TestPeer[] AddLeaves(int count) => AddAll(count, "shop", AsLeaf);

    private TestPeer[] AddAll(int count, string role, Action<MeshOptions> configure)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, count).Select(number => Add($"{role}-{number}", mesh =>
        {
            mesh.StatePath = mesh.Name;
            configure(mesh);
        }))];
        Array.ForEach(peers, peer => Serve(peer));
        Pass(30);
        return peers;
    }
}
