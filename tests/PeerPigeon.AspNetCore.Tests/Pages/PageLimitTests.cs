using System.Net.WebSockets;
using System.Text;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore.Tests.Pages;

[Trait("Tier", "Commit")]
public sealed class PageLimitTests
{
    [Fact]
    public async Task Pages_share_one_subscription_until_the_last_one_leaves()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme");
        await using TestPage anna = await TestPage.JoinAsync(replica), ben = await TestPage.JoinAsync(replica, user: "ben");
        await anna.SubscribeAsync("news.*");
        await ben.SubscribeAsync("news.*");
        Assert.Single(SubscriptionsOf(room));

        await anna.UnsubscribeAsync("news.*");
        await room.Mesh.PublishAsync("news.today", 1);

        Assert.Contains("news.today", await ben.NextAsync());
        await ben.DisposeAsync();
        await Polling.UntilAsync(() => SubscriptionsOf(room).Length == 0, TestPage.HangGuard, "end of the subscription");
    }

    [Fact]
    public async Task Loss_of_the_last_message_in_the_mesh_is_reported_without_a_next_one()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme");
        await using TestPage page = await TestPage.JoinAsync(replica);
        await page.SubscribeAsync("news");

        Assert.Single(SubscriptionsOf(room)).AddMissed(1);

        Assert.Equal("""gap ["news"]""", await page.NextAsync());
    }

    [Fact]
    public async Task Page_that_does_not_read_gets_a_gap_and_delays_no_other()
    {
        const int Messages = 300;
        string padding = new('x', 100_000);
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme");
        using ClientWebSocket slow = await SubscribeWithoutReadingAsync(replica, "news");
        await Polling.UntilAsync(() => SubscriptionsOf(room).Length == 1, TestPage.HangGuard, "subscription");
        await using TestPage fast = await TestPage.JoinAsync(replica);
        await fast.SubscribeAsync("news");

        for (var number = 0; number < Messages; number++)
        {
            await room.Mesh.PublishAsync("news", $"{number} {padding}");
            Assert.StartsWith($"message [\"news\",\"news\",\"{number} ", await fast.NextAsync());
        }

        Assert.InRange(await CountBytesUntilAsync(slow, "\"gap\""), 1, Messages * padding.Length / 2);
        await room.Mesh.PublishAsync("news", "after the gap");
        await CountBytesUntilAsync(slow, "after the gap");
    }

    [Fact]
    public async Task Page_beyond_its_rate_is_refused_while_another_is_served()
    {
        await using PageReplica replica = await new PageReplica { Options = new() { MaxCallsPerSecond = 1 } }.StartAsync();
        await replica.OpenAsync("acme");
        await using TestPage flooding = await TestPage.JoinAsync(replica), other = await TestPage.JoinAsync(replica);

        Assert.Equal("ok", await flooding.PublishAsync("news", new string('x', 250_000)));

        Assert.Equal("busy", await flooding.PublishAsync("news"));
        Assert.Equal("ok", await other.PublishAsync("news"));
    }

    [Fact]
    public async Task New_connections_gain_a_user_no_calls()
    {
        await using PageReplica replica = await new PageReplica { Options = new() { MaxCallsPerSecond = 1, MaxValueBytes = 1 << 20 } }.StartAsync();
        await replica.OpenAsync("acme");
        await using (TestPage flooding = await TestPage.JoinAsync(replica))
            Assert.Equal("ok", await flooding.PublishAsync("news", new string('x', 1_000_000)));

        await using TestPage again = await TestPage.JoinAsync(replica), other = await TestPage.JoinAsync(replica, user: "ben");

        Assert.Equal("busy", await again.PublishAsync("news"));
        Assert.Equal("ok", await other.PublishAsync("news"));
    }

    [Fact]
    public async Task Pages_of_a_user_share_a_limit_of_different_subscriptions()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        await replica.OpenAsync("acme");
        await using TestPage first = await TestPage.JoinAsync(replica), second = await TestPage.JoinAsync(replica);
        await using TestPage third = await TestPage.JoinAsync(replica);
        await Task.WhenAll(Enumerable.Range(0, PageLimits.MaxFeeds).Select(number => first.SubscribeAsync($"first.{number}")));
        await Task.WhenAll(Enumerable.Range(0, PageLimits.MaxFeeds).Select(number => second.SubscribeAsync($"second.{number}")));

        Assert.Equal("too_large", await third.SubscribeAsync("third"));
        Assert.Equal("ok", await third.SubscribeAsync("first.0"));
        await second.UnsubscribeAsync("second.0");
        Assert.Equal("ok", await third.SubscribeAsync("third"));
    }

    [Fact]
    public async Task Size_subscriptions_requests_and_pages_have_limits()
    {
        TaskCompletionSource<int> reply = new();
        await using PageReplica replica = await new PageReplica { Options = new() { MaxValueBytes = 10, MaxPagesPerUser = 1 } }.StartAsync();
        await replica.OpenAsync("acme", room => room.AddHandler("slow", (TopicMessage<int?> _) => reply.Task));
        await using TestPage page = await TestPage.JoinAsync(replica);
        Task<string>[] requests = [.. Enumerable.Range(0, PageLimits.MaxRequests).Select(_ => page.AskAsync("slow"))];
        string[] subscribed = await Task.WhenAll(Enumerable.Range(0, PageLimits.MaxFeeds).Select(number => page.SubscribeAsync($"news.{number}")));

        Assert.All(subscribed, result => Assert.Equal("ok", result));
        Assert.Equal("too_large", await page.SubscribeAsync("one.more"));
        Assert.Equal("too_large", await page.PublishAsync("news", "123456789"));
        Assert.Equal("busy", await page.AskAsync("slow"));
        Assert.Contains("MaxPagesPerUser", await TestPage.RefusalAsync(replica, "acme", "anna"));
        reply.SetResult(1);
        Assert.All(await Task.WhenAll(requests), result => Assert.Equal("1", result));
    }

    private static Subscription[] SubscriptionsOf(MeshHandle room) =>
        [.. ((PeerPigeonMesh)room.Mesh).View.Endpoints.Current.Endpoints.OfType<Subscription>().Where(one => one.Options.IsMonitor == true)];

    private static async Task<ClientWebSocket> SubscribeWithoutReadingAsync(PageReplica replica, string topic)
    {
        ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws{replica.Url[4..]}/pages?room=acme&access_token=slow"), CancellationToken.None);
        string[] messages = ["""{"protocol":"json","version":1}""", $$"""{"type":1,"target":"Subscribe","arguments":["topic","{{topic}}"]}"""];
        foreach (string message in messages)
            await socket.SendAsync(Encoding.UTF8.GetBytes($"{message}\u001e"), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        return socket;
    }

    private static async Task<long> CountBytesUntilAsync(ClientWebSocket socket, string text)
    {
        using CancellationTokenSource guard = new(TestPage.HangGuard);
        var buffer = new byte[65_536];
        string recent = "";
        long bytes = 0;
        while (!recent.Contains(text, StringComparison.Ordinal))
        {
            int read = (await socket.ReceiveAsync(buffer, guard.Token)).Count;
            recent = recent[Math.Max(0, recent.Length - text.Length)..] + Encoding.UTF8.GetString(buffer, 0, read);
            bytes += read;
        }

        return bytes;
    }
}
