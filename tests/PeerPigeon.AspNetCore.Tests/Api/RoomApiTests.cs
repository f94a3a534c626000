using System.Net;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomApiTests
{
    [Fact]
    public async Task Mapping_without_a_callback_shows_nothing_of_rooms()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        await using ApiHost host = await RoomHost.StartAsync(options: null, hasMesh: true);
        MeshHandle room = await host.OpenAsync("unserved");
        await room.Mesh.ConnectAsync(new Uri(hub.Urls[0]));
        room.AddHandler("hidden.quote", (TopicMessage<int> _) => 1);
        await room.Mesh.AskAsync<int>(room.Mesh.PeerId, "hidden.quote", 0);

        await host.SendAsync("GET", "/rooms/unserved/api/status", 404);
        string metrics = await host.Http.GetStringAsync("/metrics");

        Assert.Contains("hidden.quote", metrics);
        Assert.DoesNotContain("room=", metrics);
        Assert.DoesNotContain("/rooms/", await host.Http.GetStringAsync("/openapi/v1.json"));
    }

    [Fact]
    public async Task Each_name_reaches_its_own_room_beside_the_default_mesh()
    {
        string[] names = ["acme", "ACME", "Acme Ltd", "a/b", "a%2Fb", "100%41", "<b>?#&", "Müller 東京", "api", "rooms", @"a\b"];
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll, hasMesh: true);

        foreach (MeshHandle room in await Task.WhenAll(names.Select(host.OpenAsync)))
        {
            JToken status = (await host.SendAsync("GET", $"{RoomHost.PathOf(room.Name)}/api/status", 200)).Body;
            await host.SendAsync("PUT", $"{RoomHost.PathOf(room.Name)}/api/storage/x%2Fy?space=shared", 200, "1");

            Assert.Equal(room.Mesh.PeerId.ToString(), (string?)status["peerId"]);
            Assert.NotNull(await room.Mesh.Storage.GetAsync("x/y"));
        }

        Assert.Equal("own", (string?)(await host.SendAsync("GET", "/api/status", 200)).Body["networkName"]);
    }

    [Fact]
    public async Task Callback_does_not_replace_the_token_or_the_origin_check()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll with { Token = RoomHost.Token });
        await host.OpenAsync("acme");

        await host.SendAsync("GET", "/rooms/acme/api/status", 401);
        await host.SendAsync("GET", "/rooms/acme/health/live", 401);
        host.SignIn("acme");
        await host.SendAsync("GET", "/rooms/acme/health/live", 401);
        await host.SendAsync("POST", "/rooms/acme/api/disconnect", 401);
        host.Http.DefaultRequestHeaders.Add("Authorization", $"Bearer {RoomHost.Token}");
        await host.SendAsync("GET", "/rooms/acme/health/live", 200);
        host.Http.DefaultRequestHeaders.Add("Origin", "https://other.example");
        await host.SendAsync("GET", "/rooms/acme/api/status", 403);
    }

    [Fact]
    public async Task Room_cannot_list_or_leave_for_other_networks()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll);
        await host.OpenAsync("acme");

        await host.SendAsync("GET", "/rooms/acme/api/networks", 404);
        await host.SendAsync("PUT", "/rooms/acme/api/network", 404, """{"networkName":"globex"}""");
        await host.SendAsync("PUT", "/rooms/acme/api/fallback", 404, """{"allow":true}""");
        await host.SendAsync("POST", "/rooms/acme/api/connect", 403, $$"""{"url":"{{host.Url}}"}""");
        Assert.Contains("--room", (string?)(await host.SendAsync("GET", "/api/status", 404)).Body["detail"]);
    }

    [Fact]
    public async Task Document_of_a_room_may_exceed_the_limit_of_other_bodies()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll);
        await host.OpenAsync("acme");
        string large = $"\"{new string('x', NodeApiEndpoints.MaxBodyBytes)}\"";

        await host.SendAsync("PUT", "/rooms/acme/api/storage/large?space=shared", 200, large);
        await host.SendAsync("POST", "/rooms/acme/api/publish", 413, large);
    }

    [Theory]
    [InlineData("events")]
    [InlineData("subscribe?topic=news")]
    [InlineData("storage?watch=true")]
    public async Task Stream_ends_with_its_room_and_the_reopened_room_is_served(string stream)
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll);
        MeshHandle room = await host.OpenAsync("acme");
        using HttpResponseMessage events = await host.Http.GetAsync($"/rooms/acme/api/{stream}", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, events.StatusCode);

        await room.DisposeAsync();

        Assert.StartsWith("retry:", await events.Content.ReadAsStringAsync().WaitAsync(TimeSpan.FromMinutes(1)));
        await host.SendAsync("GET", "/rooms/acme/api/status", 404);
        MeshHandle reopened = await host.OpenAsync("acme");
        Assert.Equal(reopened.Mesh.PeerId.ToString(), (string?)(await host.SendAsync("GET", "/rooms/acme/api/status", 200)).Body["peerId"]);
    }

    [Fact]
    public async Task OpenAPI_describes_the_routes_of_rooms_with_their_parameters()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll, hasMesh: true);

        JToken paths = (await host.SendAsync("GET", "/openapi/v1.json", 200)).Body["paths"]!;

        string[] ids = [.. paths.SelectTokens("*.*.operationId").Select(id => $"{id}")];
        Assert.Equal(ids.Distinct(StringComparer.Ordinal), ids);
        Assert.Equal(["room", "key"], paths["/rooms/{room}/api/dht/{key}"]!.SelectTokens("get.parameters[?(@.in == 'path')].name").Values<string>());
    }
}
