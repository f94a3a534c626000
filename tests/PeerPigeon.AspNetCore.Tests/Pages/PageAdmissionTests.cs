using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Pages;

[Trait("Tier", "Commit")]
public sealed class PageAdmissionTests
{
    [Fact]
    public async Task Refusal_is_the_same_for_a_room_that_exists_and_one_that_does_not()
    {
        await using PageReplica replica = await new PageReplica { Grant = (user, room) => user.Identity!.Name == room ? new() : null }.StartAsync();
        await replica.OpenAsync("acme");

        string existing = await TestPage.RefusalAsync(replica, "acme", "globex");
        string absent = await TestPage.RefusalAsync(replica, "none", "globex");

        Assert.Contains("forbidden", existing);
        Assert.Equal(existing, absent.Replace("none", "acme", StringComparison.Ordinal));
        Assert.Contains("not_found", await TestPage.RefusalAsync(replica, "globex", "globex"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("anna@1000")]
    public async Task Visitor_without_a_valid_sign_in_is_refused_whatever_the_callback_grants(string token)
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        await replica.OpenAsync("acme");

        Assert.Contains("unauthorized", await TestPage.RefusalAsync(replica, "acme", token));
    }

    [Fact]
    public async Task Anonymous_page_is_admitted_on_request_and_has_an_empty_user()
    {
        await using PageReplica replica = await new PageReplica { Map = (_, gateway) => gateway.AllowAnonymous() }.StartAsync();
        await replica.OpenAsync("acme", room => room.AddHandler("who", (TopicMessage<int?> request) => request.User));
        await using TestPage page = await TestPage.JoinAsync(replica, user: "");

        Assert.Equal("\"\"", await page.AskAsync("who"));
    }

    [Fact]
    public async Task Callback_that_throws_refuses_the_page_and_only_the_log_has_the_cause()
    {
        await using PageReplica replica = await new PageReplica { Grant = (_, _) => new() { Subscribe = ["secret..topic"] } }.StartAsync();
        await replica.OpenAsync("acme");

        string refusal = await TestPage.RefusalAsync(replica, "acme", "anna");

        Assert.Contains("internal", refusal);
        Assert.DoesNotContain("secret", refusal);
        Assert.Contains(replica.Warnings, line => line.StartsWith("2400", StringComparison.Ordinal) && line.Contains("secret..topic"));
    }

    [Fact]
    public async Task Page_reaches_only_the_declared_mesh_of_its_gateway()
    {
        await using PageReplica replica = await new PageReplica
        {
            AddMeshes = akka => akka
                .WithPeerPigeon(mesh => mesh.NetworkName = "shop")
                .WithPeerPigeon("internal", mesh => mesh.NetworkName = "vault"),
        }.StartAsync();
        await using TestPage page = await TestPage.ConnectAsync(replica, room: "", "anna");

        Assert.Equal(
            """joined ["anna",262144,{"networkName":"shop","originalNetworkName":"shop","isInFallbackMode":false}]""", await page.NextAsync());
        Assert.Contains("not_found", await TestPage.RefusalAsync(replica, "internal", "anna"));
    }

    [Theory]
    [InlineData("https://evil.example", null, false)]
    [InlineData("null", null, false)]
    [InlineData("http://127.0.0.1:1", null, false)]
    [InlineData("http://friend.example", null, false)]
    [InlineData("https://friend.example", null, true)]
    [InlineData("OWN", null, true)]
    [InlineData("https://shop.example", "shop.example", true)]
    [InlineData("https://evil.example", "shop.example", false)]
    public async Task Page_of_another_origin_is_refused_unless_it_is_allowed(string origin, string? forwardedHost, bool isAdmitted)
    {
        PeerPigeonPagesOptions options = new() { AllowedOrigins = ["https://Friend.example:443/"] };
        await using PageReplica replica = await new PageReplica { Options = options }.StartAsync();
        using ClientWebSocket socket = new() { Options = { CollectHttpResponseDetails = true } };
        socket.Options.SetRequestHeader("Origin", origin == "OWN" ? replica.Url : origin);
        socket.Options.SetRequestHeader("X-Forwarded-Host", forwardedHost);

        await Record.ExceptionAsync(() => socket.ConnectAsync(new Uri($"ws{replica.Url[4..]}/pages"), CancellationToken.None));

        Assert.Equal(isAdmitted ? HttpStatusCode.SwitchingProtocols : HttpStatusCode.Forbidden, socket.HttpStatusCode);
        Assert.Equal(!isAdmitted, replica.Warnings.Any(line => line.StartsWith("2401", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Negotiation_is_refused_and_later_routes_keep_the_services_of_the_host()
    {
        await using PageReplica replica = await new PageReplica
        {
            Map = (web, _) => web.MapGet("/rooms", (MeshRegistry rooms) => Results.Ok(rooms.Rooms.Count)),
        }.StartAsync();
        using HttpClient http = new() { BaseAddress = new(replica.Url) };

        using HttpResponseMessage negotiation = await http.PostAsync("/pages/negotiate", content: null);

        Assert.Contains("skip the negotiation", await negotiation.Content.ReadAsStringAsync());
        Assert.Equal("0", await http.GetStringAsync("/rooms"));
        Assert.Contains("export function connect", await http.GetStringAsync("/pages/client.js"));
    }

    [Fact]
    public async Task Page_is_disconnected_when_its_sign_in_expires()
    {
        // SignalR compares the expiry with the wall clock, while the gateway's own check sees an earlier date.
        await using PageReplica replica = await WithClock(new ManualTime()).StartAsync();
        await replica.OpenAsync("acme");
        var expiry = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 5);

        await using TestPage page = await TestPage.JoinAsync(replica, user: $"anna@{expiry.ToUnixTimeMilliseconds()}");
        await page.UntilDisconnectedAsync();

        Assert.True(DateTimeOffset.UtcNow >= expiry);
    }

    [Theory]
    [InlineData(false, "forbidden")]
    [InlineData(true, "rights have changed")]
    public async Task Rights_end_within_a_minute_without_a_revocation(bool keepsSome, string reason)
    {
        ManualTime time = new();
        await using PageReplica replica = await WithClock(time).StartAsync();
        await replica.OpenAsync("acme");
        await using TestPage page = await TestPage.JoinAsync(replica);
        Assert.Equal("ok", await page.SubscribeAsync("news"));
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("ok", await page.SubscribeAsync("news"));

        replica.Grant = (_, _) => keepsSome ? PageReplica.Everything with { Ask = [] } : null;
        Task<string> closed = page.NextAsync();
        await Polling.UntilAsync(AdvanceUntilClosed, TestPage.HangGuard, "end of the rights");

        Assert.Contains(reason, await closed);

        bool AdvanceUntilClosed()
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return closed.IsCompleted;
        }
    }

    [Fact]
    public async Task Page_that_returns_with_its_former_cookie_after_a_revocation_is_disconnected_again()
    {
        ManualTime time = new();
        await using PageReplica replica = await WithClock(time).StartAsync();
        MeshHandle room = await replica.OpenAsync("acme");
        await using TestPage page = await TestPage.JoinAsync(replica);
        PageRoom.Find(room.Mesh)!.Revoke("anna");
        await page.UntilDisconnectedAsync();
        await using TestPage returned = await TestPage.JoinAsync(replica);
        Assert.Equal("ok", await returned.SubscribeAsync("news"));

        time.Advance(TimeSpan.FromSeconds(5));

        Assert.Contains("rights have changed", await returned.NextAsync());
    }

    [Fact]
    public async Task Callback_for_the_declared_mesh_opens_no_room()
    {
        await using PageReplica replica = await new PageReplica
        {
            Map = (web, _) => web.MapPeerPigeonPages("/own/pages", _ => PageReplica.Everything),
        }.StartAsync();
        await replica.OpenAsync("acme");

        await using TestPage page = await TestPage.ConnectAsync(replica, "acme", "anna", path: "own/pages");

        Assert.Contains("forbidden", await page.NextAsync());
    }

    [Fact]
    public async Task Page_is_disconnected_with_its_room_and_joins_the_reopened_one()
    {
        await using PageReplica replica = await new PageReplica().StartAsync();
        MeshHandle room = await replica.OpenAsync("acme");
        await using TestPage page = await TestPage.JoinAsync(replica);

        await room.DisposeAsync();

        Assert.Contains("the room has closed", await page.NextAsync());
        await page.UntilDisconnectedAsync();
        await replica.OpenAsync("acme", reopened => reopened.AddHandler("ping", (TopicMessage<int?> _) => 1));
        await using TestPage again = await TestPage.JoinAsync(replica);
        Assert.Equal("1", await again.AskAsync("ping"));
    }

    private static PageReplica WithClock(TimeProvider time) => new() { AddServices = services => services.AddSingleton(time) };
}
