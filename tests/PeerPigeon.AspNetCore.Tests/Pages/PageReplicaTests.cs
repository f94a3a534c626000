using System.Collections.Concurrent;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests.Pages;

/// <summary>Two replicas, which share only the mesh.</summary>
[Trait("Tier", "Commit")]
public sealed class PageReplicaTests : IAsyncLifetime
{
    private HubServer _hub = null!;
    private PageReplica _east = null!, _west = null!;

    public async Task InitializeAsync()
    {
        _hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        _east = await new PageReplica { Hub = _hub.Urls[0] }.StartAsync();
        _west = await new PageReplica { Hub = _hub.Urls[0] }.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _east.DisposeAsync();
        await _west.DisposeAsync();
        await _hub.DisposeAsync();
    }

    [Fact]
    public async Task Publication_reaches_the_other_replica_with_its_user_and_no_other_room()
    {
        await OpenAtBothAsync("acme");
        await OpenAtBothAsync("globex");
        await using TestPage anna = await TestPage.JoinAsync(_east), ben = await TestPage.JoinAsync(_west, user: "ben");
        await using TestPage cleo = await TestPage.JoinAsync(_east, "globex", "cleo"), dora = await TestPage.JoinAsync(_west, "globex", "dora");
        await ben.SubscribeAsync(">");
        await dora.SubscribeAsync(">");

        await anna.PublishAsync("chat", "for acme");
        Assert.Contains("\"for acme\",\"anna\"", await ben.NextAsync());
        await cleo.PublishAsync("chat", "for globex");

        Assert.Contains("\"for globex\",\"cleo\"", await dora.NextAsync());
    }

    [Fact]
    public async Task Presence_lists_the_users_of_all_replicas_until_their_last_page_leaves()
    {
        await OpenAtBothAsync("acme");
        await using TestPage anna = await TestPage.JoinAsync(_east);
        await anna.SubscribeAsync("", "presence");
        Assert.Equal("""value ["presence","",["anna"]]""", await anna.NextAsync());

        await using TestPage ben = await TestPage.JoinAsync(_west, user: "ben");
        Assert.Equal("""presence [["ben"],[]]""", await anna.NextAsync());
        TestPage benAgain = await TestPage.JoinAsync(_east, user: "ben");
        await benAgain.DisposeAsync();
        await using TestPage cleo = await TestPage.JoinAsync(_west, user: "cleo");
        Assert.Equal("""presence [["cleo"],[]]""", await anna.NextAsync());
        await ben.DisposeAsync();

        Assert.Equal("""presence [[],["ben"]]""", await anna.NextAsync());
    }

    [Fact]
    public async Task Revocation_disconnects_one_user_at_every_replica_and_reaches_no_wildcard_handler()
    {
        ConcurrentQueue<string> handled = [];
        await using PageReplica service = await new PageReplica { Hub = _hub.Urls[0] }.StartAsync();
        MeshHandle room = await service.OpenAsync(
            "acme", opened => opened.AddHandler(">", (TopicMessage<JToken> message) => handled.Enqueue(message.Topic)));
        await OpenAtBothAsync("acme");
        await using TestPage east = await TestPage.JoinAsync(_east), west = await TestPage.JoinAsync(_west);
        await using TestPage ben = await TestPage.JoinAsync(_west, user: "ben");
        await Polling.UntilAsync(() => _east.Registry.Get("acme").FindMembers(To.All).Count == 2, TestPage.HangGuard, "third member");
        await Polling.UntilAsync(() => _west.Registry.Get("acme").FindMembers(To.All).Count == 2, TestPage.HangGuard, "third member");
        await _east.Registry.Get("acme").WaitUntilKnownAsync();
        await _west.Registry.Get("acme").WaitUntilKnownAsync();

        await room.Mesh.RevokePagesAsync("anna");

        Assert.Contains("rights have changed", await east.NextAsync());
        Assert.Contains("rights have changed", await west.NextAsync());
        Assert.Equal("ok", await ben.SubscribeAsync("news"));
        Assert.Empty(handled);
    }

    [Fact]
    public async Task Revocation_that_cannot_be_confirmed_says_so_and_still_ends_the_rights_here()
    {
        await _east.Registry.OpenAsync("offline", new MeshOptions());
        await using TestPage page = await TestPage.JoinAsync(_east, "offline");

        Assert.False(await _east.Registry.Get("offline").RevokePagesAsync("anna"));

        Assert.Contains("rights have changed", await page.NextAsync());
    }

    [Fact]
    public async Task Users_of_a_stopped_replica_stay_present_while_they_could_be_moving()
    {
        await OpenAtBothAsync("acme");
        await using TestPage anna = await TestPage.JoinAsync(_east), ben = await TestPage.JoinAsync(_west, user: "ben");
        await anna.SubscribeAsync("", "presence");
        await anna.UntilAsync("\"ben\"");

        await _west.StopAsync();
        await using TestPage cleo = await TestPage.JoinAsync(_east, user: "cleo");

        Assert.Equal("""presence [["cleo"],[]]""", await anna.NextAsync());
        Assert.Equal("""presence [[],["ben"]]""", await anna.NextAsync());
    }

    [Fact]
    public async Task Stopping_replica_sends_its_pages_away_and_answers_their_requests()
    {
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<int> reply = new();
        await _east.OpenAsync("acme", room => room.AddHandler("slow", (TopicMessage<int?> _) =>
        {
            started.SetResult();
            return reply.Task;
        }));
        await using TestPage page = await TestPage.JoinAsync(_east);
        Task<string> request = page.AskAsync("slow");
        await started.Task.WaitAsync(TestPage.HangGuard);

        Task stopping = _east.StopAsync();
        Assert.Equal("leaving []", await page.NextAsync());
        reply.SetResult(7);

        Assert.Equal("7", await request);
        Assert.Contains("stopping", await page.NextAsync());
        await stopping.WaitAsync(TestPage.HangGuard);
    }

    [Fact]
    public async Task Page_follows_its_room_into_the_global_network_and_back_and_sees_nothing_of_it()
    {
        MeshOptions fallingBack = new() { SignalingUrl = new(_hub.Urls[0]), AllowGlobalFallback = true, IsTemporary = true };
        MeshHandle room = await _east.Registry.OpenAsync("team", fallingBack);
        MeshHandle stranger = await _west.Registry.OpenAsync("stranger", new MeshOptions { SignalingUrl = new(_hub.Urls[0]), NetworkName = "global" });
        await using TestPage page = await TestPage.JoinAsync(_east, "team");
        await page.SubscribeAsync(">");
        await page.UntilAsync("""{"networkName":"global","originalNetworkName":"team","isInFallbackMode":true}""");

        await stranger.Mesh.PublishAsync("chat", "from a stranger");
        await page.PublishAsync("chat", "at home");
        Assert.Contains("at home", await page.NextAsync());
        await _west.Registry.OpenAsync("team", new MeshOptions { SignalingUrl = new(_hub.Urls[0]) });

        await page.UntilAsync("""{"networkName":"team","originalNetworkName":"team","isInFallbackMode":false}""");
        await room.Mesh.PublishAsync("chat", "back");
        Assert.Contains("back", await page.NextAsync());
    }

    private async Task OpenAtBothAsync(string room)
    {
        MeshHandle[] handles = await Task.WhenAll(_east.OpenAsync(room), _west.OpenAsync(room));
        await Polling.UntilAsync(() => handles.All(handle => handle.Mesh.GetStatus().ConnectedCount > 0), TestPage.HangGuard, "link");
    }
}
