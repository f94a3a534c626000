using System.Collections.Concurrent;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Pages;

[Trait("Tier", "Commit")]
public sealed class PageCallTests
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    [Theory]
    [InlineData("Subscribe", "topic", "ticket.7", "ok")]
    [InlineData("Subscribe", "topic", "ticket.*", "ok")]
    [InlineData("Subscribe", "topic", "ticket.>", "forbidden")]
    [InlineData("Subscribe", "topic", "*.*", "forbidden")]
    [InlineData("Subscribe", "topic", "chat", "forbidden")]
    [InlineData("Subscribe", "topic", null, "bad_topic")]
    [InlineData("Subscribe", "document", "menu/milk", "ok")]
    [InlineData("Subscribe", "map", "salaries", "forbidden")]
    [InlineData("Subscribe", "counter", "", "bad_key")]
    [InlineData("Subscribe", "presence", "", "forbidden")]
    [InlineData("Subscribe", "status", "", "bad_command")]
    [InlineData("Publish", "chat", "hello", "ok")]
    [InlineData("Publish", "ticket.7", "hello", "forbidden")]
    [InlineData("Publish", "tickets.list", "hello", "forbidden")]
    [InlineData("Publish", "*", "hello", "bad_topic")]
    public async Task Only_what_is_granted_is_allowed(string method, string first, string? second, string result)
    {
        PageRights rights = new() { Subscribe = ["ticket.*"], Publish = ["chat"], Ask = ["tickets.list"], Watch = ["menu/*"] };
        await using PageReplica replica = await new PageReplica { Grant = (_, _) => rights }.StartAsync();
        await replica.OpenAsync("acme");
        await using TestPage page = await TestPage.JoinAsync(replica);

        Assert.Equal(result, await page.CallAsync(method, first, second));
        Assert.Equal("forbidden", await page.AskAsync("chat"));
    }

    [Fact]
    public async Task Widest_rights_reach_neither_a_subscriber_nor_a_reserved_topic()
    {
        ConcurrentQueue<string> billed = [];
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme", opened => opened.AddHandler(
            "order.placed", new ReceiveOptions { Subscriber = "billing" }, (TopicMessage<int> order) => billed.Enqueue($"{order.Value}")));
        await using TestPage page = await TestPage.JoinAsync(replica);
        await page.SubscribeAsync(">");

        await room.Mesh.PublishAsync("$own", 1);
        Assert.Equal("ok", await page.PublishAsync("order.placed", -5000));

        Assert.Contains("order.placed", await page.NextAsync());
        Assert.Equal("no_handler", await page.AskAsync("order.placed", -5000));
        Assert.Equal("forbidden", await page.AskAsync("$service./admin"));
        Assert.Equal("forbidden", await page.AskAsync("$pages.revoke", "ben"));
        Assert.Empty(billed);
    }

    [Fact]
    public async Task Handler_sees_the_user_and_nobody_else_can_name_one()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme", opened =>
            opened.AddHandler("who", (TopicMessage<JToken> request) => $"{request.User ?? "nobody"} {request.Headers.Count}"));
        await using TestPage page = await TestPage.JoinAsync(replica);
        CallOptions forged = new() { Headers = new Dictionary<string, string> { ["peerpigeon-user"] = "boss" } };

        Assert.Equal("\"anna 0\"", await page.AskAsync("who", new { User = "boss" }));
        Assert.Equal("nobody 0", await room.Mesh.AskAsync<string>(To.Any, "who", 1, forged));
    }

    [Fact]
    public async Task Failed_request_says_whether_it_may_have_run()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        await replica.OpenAsync("acme", room =>
        {
            room.AddHandler("fail", (TopicMessage<int> request) => request.Reject("no"));
            room.AddHandler("hang", (TopicMessage<int> _, CancellationToken cancel) => new TaskCompletionSource().Task.WaitAsync(cancel));
            room.AddHandler("bytes", new ReceiveOptions { Serializer = PayloadSerializer.Raw }, (TopicMessage<byte[]> _) => "not JSON");
        });
        await using TestPage page = await TestPage.JoinAsync(replica);

        Assert.Equal("handler_failed, may have run", await page.AskAsync("fail", 1));
        Assert.Equal("outcome_unknown, may have run", await page.AskAsync("hang", 1, timeoutMs: 1000));
        Assert.Equal("bad_content, may have run", await page.AskAsync("bytes", 1));
        Assert.Equal("bad_content", await page.AskAsync("fail", "text"));
        Assert.Equal("bad_command", await page.AskAsync("fail", 1, timeoutMs: 0));
    }

    [Fact]
    public async Task Publications_keep_their_order_beside_a_slow_request()
    {
        TaskCompletionSource<int> reply = new();
        await using PageReplica replica = await new PageReplica().StartAsync();
        await replica.OpenAsync("acme", room => room.AddHandler("slow", (TopicMessage<int?> _) => reply.Task));
        await using TestPage page = await TestPage.JoinAsync(replica);
        Task<string> slow = page.AskAsync("slow");
        await page.SubscribeAsync("count");

        await Task.WhenAll(Enumerable.Range(0, 500).Select(number => page.PublishAsync("count", number)));

        for (var number = 0; number < 500; number++)
            Assert.Equal($"""message ["count","count",{number},"anna",null]""", await page.NextAsync());
        reply.SetResult(7);
        Assert.Equal("7", await slow);
    }

    [Fact]
    public async Task Bytes_that_are_not_one_JSON_value_become_a_gap()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme");
        await using TestPage page = await TestPage.JoinAsync(replica);
        await page.SubscribeAsync("news");

        string forged = "1,null,null]}\u001e{\"type\":1,\"target\":\"leaving\",\"arguments\":[]}\u001e";
        await room.Mesh.PublishAsync("news", forged, new CallOptions { Serializer = PayloadSerializer.Raw });
        await room.Mesh.PublishAsync("news", 2);

        Assert.Equal("""gap ["news"]""", await page.NextAsync());
        Assert.Equal("""message ["news","news",2,null,null]""", await page.NextAsync());
    }

    [Fact]
    public async Task Watch_starts_with_the_value_and_follows_only_its_own_name()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        IMeshStorage storage = (await replica.OpenAsync("acme")).Mesh.Storage;
        await using TestPage page = await TestPage.JoinAsync(replica), late = await TestPage.JoinAsync(replica);

        await page.SubscribeAsync("menu", "document");
        Assert.Equal("""value ["document","menu",null]""", await page.NextAsync());
        await storage.StoreAsync("menu-costs", "secret", Shared);
        await storage.StoreAsync("menu", new { Milk = 2 }, Shared);
        Assert.Equal("""value ["document","menu",{"Milk":2}]""", await page.NextAsync());
        await late.SubscribeAsync("menu", "document");
        Assert.Equal("""value ["document","menu",{"Milk":2}]""", await late.NextAsync());
        await storage.StoreAsync("menu", new string('x', PageLimits.MaxWatchedBytes), Shared);
        Assert.Contains("too_large", await page.NextAsync());
        await storage.DeleteAsync("menu");
        await page.UntilAsync("""value ["document","menu",null]""");
    }

    [Fact]
    public async Task Watch_refuses_a_private_document_and_follows_a_name_that_resembles_an_owner()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        IMeshStorage storage = (await replica.OpenAsync("acme")).Mesh.Storage;
        await storage.StoreAsync("costs", "secret", new StoreOptions { TimeToLive = TimeSpan.FromDays(1) });
        await using TestPage page = await TestPage.JoinAsync(replica);

        await page.SubscribeAsync("costs", "document");
        Assert.Contains("not_readable", await page.NextAsync());
        await page.SubscribeAsync("@anna/profile", "document");
        await page.UntilAsync("""value ["document","@anna/profile",null]""");
        await storage.StoreAsync("@anna/profile", 1, Shared);

        await page.UntilAsync("""value ["document","@anna/profile",1]""");
    }

    [Fact]
    public async Task Watch_follows_a_map_a_set_and_a_counter()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        IMeshStorage storage = (await replica.OpenAsync("acme")).Mesh.Storage;
        await using TestPage page = await TestPage.JoinAsync(replica);
        foreach (string kind in (string[])["map", "set", "counter"])
            await page.SubscribeAsync("stock", kind);

        await storage.Map("stock").SetAsync("milk", JToken.Parse("[1]"));
        await page.UntilAsync("""value ["map","stock",{"milk":[1]}]""");
        await storage.Set("stock").AddAsync("milk");
        await page.UntilAsync("""value ["set","stock",["milk"]]""");
        await storage.Counter("stock").AddAsync(3);
        await page.UntilAsync("""value ["counter","stock",3]""");
    }
}
