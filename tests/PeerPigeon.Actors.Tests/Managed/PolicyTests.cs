using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class PolicyTests : ManagedSpec
{
    [Fact]
    public void Topics_follow_the_policy_and_a_change_applies_to_running_subscriptions()
    {
        TestPeer shop = Admit("shop-31");
        Allow("'publish': ['sales.{name}'], 'subscribe': ['prices.eu']");
        (List<TopicMessage<int>> sales, List<TopicMessage<int>> prices) = (Subscribe<int>(Office, "sales.*"), Subscribe<int>(shop, "prices.>"));
        Pass(3);

        Publish(shop, "sales.shop-31", 1);
        AssertForbidden("\"publish\": [\"sales.shop-32\"]", () => shop.Mesh.PublishAsync("sales.shop-32", 2));
        AssertForbidden("subscribe", async () => await shop.Mesh.SubscribeAsync<int>("sales.>").FirstAsync());
        PublishPrices(1);
        Allow("'subscribe': ['prices.us']");
        PublishPrices(2);

        Assert.Equal([("shop-31", "shop")], sales.Select(sale => (sale.FromName, sale.FromRoles.Single())));
        Assert.Equal([("prices.eu", 1), ("prices.us", 2)], prices.Select(price => (price.Topic, price.Value)));

        void PublishPrices(int value)
        {
            Publish(Office, "prices.eu", value);
            Publish(Office, "prices.us", value);
            Pass(3);
        }
    }

    [Theory]
    [InlineData(NodeType.Member)]
    [InlineData(NodeType.Leaf)]
    public void Requests_need_both_rules_and_roles_select_members(NodeType type)
    {
        TestPeer server = Admit("server", "admin", configure: mesh => mesh.NodeType = NodeType.Server);
        TestPeer shop = Admit("shop-31", configure: mesh => mesh.NodeType = type), guest = Admit("guest", "guest");
        Array.ForEach([server, shop, guest], peer => Serve(peer));
        Allow("'call': ['work'], 'serve': ['work']");

        Assert.Equal("shop-31", Ask(server, To.Role("shop")));
        Assert.Equal("server", Ask(shop, To.Role("admin")));
        Assert.Equal(["server", "shop-31"], AskAll(Office, To.All).Select(reply => reply.Value).Order(StringComparer.Ordinal));
        AssertForbidden("\"call\"", () => guest.Mesh.AskAsync<string>(To.Name("server"), "work", 1));
        AssertForbidden("\"serve\"", () => shop.Mesh.AskAsync<string>(To.Name("guest"), "work", 1));

        World.Run(() => Office.Mesh.Roster.SetRolesAsync(To.Name("guest"), ["shop"]));
        Pass(3);
        Assert.Equal("guest", Ask(shop, To.Name("guest")));
    }

    [Fact]
    public void Durable_messages_follow_the_rules_of_topics()
    {
        TestPeer shop = Admit("shop-31");
        Allow("'subscribe': ['work']");
        shop.Leave();
        EnqueuedMessage[] sent = [.. new[] { To.Name("shop-31"), To.Role("shop") }.Select(to => World.Run(() => Enqueue(Office, to, "work")))];
        AssertForbidden("\"subscribe\"", () => Enqueue(Office, shop.Id, "secret"));
        shop.Start();
        List<int> handled = Serve(shop);

        World.Run(() => Task.WhenAll(sent.Select(message => Office.Mesh.WaitForReceiptAsync(message.MessageId))));
        Assert.Equal([1, 1], handled);
        AssertForbidden("\"publish\"", () => Enqueue(shop, Office.Id, "work"));

        static Task<EnqueuedMessage> Enqueue(TestPeer from, To to, string topic) => from.Mesh.EnqueueAsync(to, topic, 1, TimeSpan.FromHours(1));
    }

    [Fact]
    public void Waiting_durable_messages_outlast_a_mistake_in_the_policy()
    {
        const string Rules = "'publish': ['work'], 'subscribe': ['work']";
        TestPeer shop = Admit("shop-31");
        Allow(Rules);
        (List<int> atOffice, List<int> atShop) = (Serve(Office), Serve(shop));
        EnqueuedMessage sale;
        using (World.Disconnect(shop))
        {
            Pass(120);
            sale = Enqueue(shop, Office.Id, 1);
            Enqueue(shop, To.Role("admin"), 2);
            Enqueue(Office, shop.Id, 3);
            Allow("'publish': ['wrok'], 'subscribe': ['wrok']");
        }

        Pass(600);
        QueuedMessage denied = World.Run(() => shop.Mesh.Queue.GetAsync(sale.MessageId));
        Assert.Equal(QueueState.Waiting, denied.State);
        Assert.Contains("may not publish", denied.Reason, StringComparison.Ordinal);
        Assert.Empty(atOffice.Concat(atShop));

        Allow(Rules);
        Pass(120);
        Assert.Equal([1, 2, 3], atOffice.Order().Concat(atShop));

        EnqueuedMessage Enqueue(TestPeer from, To to, int value) => World.Run(() => from.Mesh.EnqueueAsync(to, "work", value, TimeSpan.FromDays(1)));
    }

    [Fact]
    public void Handler_of_durable_messages_needs_only_the_rule_for_subscribing()
    {
        TestPeer shop = Admit("shop-31");
        Allow("'subscribe': ['work']");
        Pass(60);

        List<int> handled = Serve(shop);
        EnqueuedMessage sent = World.Run(() => Office.Mesh.EnqueueAsync(shop.Id, "work", 1, TimeSpan.FromHours(1)));
        World.Run(() => Office.Mesh.WaitForReceiptAsync(sent.MessageId));

        AssertForbidden("\"serve\"", () => Office.Mesh.AskAsync<string>(To.Name("shop-31"), "work", 2));
        Assert.Equal([1], handled);
        AssertForbidden("\"serve\"", () => Register("other", new()));
        AssertForbidden("\"serve\"", () => Register("*", new() { AcceptDurable = false }));

        Task<IAsyncDisposable> Register(string topic, ReceiveOptions options) =>
            Task.FromResult(shop.Mesh.Handle<int, int>(topic, (value, _) => Task.FromResult(value), options));
    }

    [Theory]
    [InlineData("broadcast")]
    [InlineData("direct")]
    [InlineData("files")]
    [InlineData("records")]
    public void Other_traffic_needs_its_rule(string feature)
    {
        TestPeer shop = Admit("shop-31");
        var received = 0;
        Office.Mesh.MessageReceived += (_, _) => received++;
        Office.Mesh.StreamReceived += (_, stream) =>
        {
            received++;
            _ = stream.CopyToAsync(Stream.Null);
        };
        Func<Task> call = feature switch
        {
            "broadcast" => () => shop.Mesh.SendMessageAsync("hello"),
            "direct" => () => shop.Mesh.SendDirectMessageAsync(To.Name("office"), "hello"),
            "files" => () => shop.Mesh.SendStreamAsync(Office.Id, new MemoryStream(new byte[100])),
            _ => () => shop.Mesh.Dht.PutAsync("record", 1),
        };

        Allow("");
        AssertForbidden($"\"use\": [\"{feature}\"]", call);
        Allow($"'use': ['{feature}']");
        World.Run(call);
        Pass(3);

        Assert.Equal(1, received + (World.Run(() => Office.Mesh.Dht.GetAsync<int?>("record")) ?? 0));
    }

    [Fact]
    public void Remoting_needs_a_policy_rule_and_ends_when_the_rule_is_removed()
    {
        var shop = (PeerPigeonMesh)Admit("shop-31").Mesh;
        ((PeerPigeonMesh)Office.Mesh).View.Endpoints.RemotingListener = static _ => true;
        using ServiceStream stream = World.Run(() => shop.OpenRemotingAsync(Office.Id));

        Allow("");

        Assert.Equal(MeshErrors.Forbidden, stream.Tunnel.Error?.Code);
        AssertForbidden("\"use\": [\"remoting\"]", () => shop.OpenRemotingAsync(Office.Id));
    }

    [Fact]
    public void Streams_follow_the_rules_of_requests_and_end_with_a_removal()
    {
        TestPeer shop = Admit("shop-31"), other = Admit("shop-32");
        List<(MeshMember Caller, ServiceStream Stream)> accepted = [];
        Array.ForEach([shop, Office], peer => peer.Mesh.Accept("ssh", (stream, caller, cancel) =>
        {
            accepted.Add((caller, stream));
            return stream.CopyToAsync(Stream.Null, cancel);
        }));
        Allow("'serve': ['ssh']");

        AssertForbidden("\"call\": [\"ssh\"]", () => other.Mesh.OpenAsync(To.Name("shop-31"), "ssh"));
        AssertForbidden("\"call\": [\"ssh\"]", () => other.Mesh.OpenAsync(To.Any, "ssh"));
        using ServiceStream stream = World.Run(() => Office.Mesh.OpenAsync(To.Role("shop"), "ssh"));
        Pass(1);
        Assert.Equal(("office", "admin"), (accepted.Single().Caller.Name, accepted.Single().Caller.Roles.Single()));

        Remove(shop);
        Pass(1);
        Assert.All([stream, accepted[0].Stream], end => Assert.Equal(MeshErrors.Forbidden, end.Tunnel.Error?.Code));
    }

    [Fact]
    public void Bucket_replicates_only_to_its_readers()
    {
        Allow("'read': ['config'], 'write': ['shop-{name}']");
        TestPeer one = Admit("1", configure: mesh => mesh.Buckets = ["*"]), two = Admit("2", configure: mesh => mesh.Buckets = ["*"]);
        Store(Office, "rate", 19, "config");
        Store(one, "sale", 7, "shop-1");
        Pass(60);

        Assert.Equal((19, 7), (Read(two, "rate", "config"), Read(Office, "sale", "shop-1")));
        AssertForbidden("\"read\"", () => two.Mesh.Storage.Bucket("shop-1").GetAsync("sale"));
        AssertForbidden("\"write\"", () => two.Mesh.Storage.Bucket("config").StoreAsync("rate", 0));
        Assert.Equal(Stored(Office) / 2, Stored(two));

        Allow("'read': ['*']");
        Pass(60);
        Assert.Equal(7, Read(two, "sale", "shop-1"));

        int Stored(TestPeer peer) => World.Run(() => peer.Mesh.Storage.GetUsageAsync()).Entries;
    }

    [Fact]
    public void Write_that_was_made_offline_survives_a_change_of_policy()
    {
        Allow("'write': ['default']");
        TestPeer writer = Admit("writer"), reader = Admit("reader");
        using (World.Partition(writer))
        {
            Pass(30);
            Allow("'read': ['default']");
            World.Advance(TimeSpan.FromHours(3));
            Store(writer, "late", 1);
        }

        World.WaitUntil(() => writer.Mesh.Roster.GetSnapshot().Revision == Office.Mesh.Roster.GetSnapshot().Revision, TimeSpan.FromHours(2));
        World.Advance(TimeSpan.FromHours(2));
        TestPeer newcomer = Admit("newcomer");
        Pass(30);

        Assert.All([Office, reader, newcomer], peer => Assert.Equal(1, Read(peer, "late")));
        AssertForbidden("\"write\"", () => writer.Mesh.Storage.StoreAsync("later", 2));
    }

    [Fact]
    public void Name_that_two_admins_gave_out_grants_nothing_until_one_is_removed()
    {
        TestPeer deputy = Admit("deputy", "admin");
        Allow("'publish': ['sales.{name}']");
        deputy.Leave();
        TestPeer first = Admit("shop-31");
        Array.ForEach([Office, first], peer => peer.Leave());
        deputy.Start();
        TestPeer second = Admit("shop-31", admin: deputy);
        Array.ForEach([Office, first], peer => peer.Start());
        Pass(30);

        Assert.Equal(2, Office.Mesh.Roster.GetSnapshot().Members.Count(member => member.HasConflict));
        AssertForbidden("another member has its name", () => first.Mesh.PublishAsync("sales.shop-31", 1));
        Fails(MeshErrors.AmbiguousName, () => World.Run(() => Office.Mesh.Roster.RemoveAsync(To.Name("shop-31"))));

        Remove(second);
        Pass(3);
        Assert.True(first.Mesh.Roster.Check(To.Name("shop-31"), "publish", "sales.shop-31").IsAllowed);
    }

    [Fact]
    public void Invalid_policy_changes_nothing()
    {
        Assert.Contains("unknown rule 'publsh'", Fails(MeshErrors.BadContent, () => Allow("'publsh': []")).Message, StringComparison.Ordinal);
        Assert.Null(Office.Mesh.Roster.GetSnapshot().Policy);
    }
}
