using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>Maps, sets, counters and store maintenance over HTTP, and the preconditions of RFC 9110.</summary>
[Trait("Tier", "Commit")]
public sealed class CollectionApiTests : IAsyncLifetime
{
    private TwoPeers _peers = null!;

    public async Task InitializeAsync() => _peers = await TwoPeers.StartOwnersAsync();

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    [Fact]
    public async Task Maps_sets_and_counters_are_changed_read_and_cleared()
    {
        foreach ((string method, string path, string? body, string answer) in ((string, string, string?, string)[])
            [
                ("PUT", "/api/maps/a%2Fb?field=x%26y", "9007199254740993", """{"changed":true}"""),
                ("GET", "/api/maps/a%2Fb", null, """{"name":"a/b","value":{"x&y":9007199254740993}}"""),
                ("GET", "/api/maps/a%2Fb?field=x%26y", null, """{"name":"a/b","value":9007199254740993,"conflicts":[]}"""),
                ("DELETE", "/api/maps/a%2Fb?field=other", null, """{"changed":false}"""),
                ("DELETE", "/api/maps/a%2Fb", null, """{"changed":true}"""),
                ("GET", "/api/maps/a%2Fb", null, """{"name":"a/b","value":{}}"""),
                ("POST", "/api/sets/s", "[1]", """{"changed":true}"""),
                ("POST", "/api/sets/s", "[1]", """{"changed":false}"""),
                ("GET", "/api/sets/s", null, """{"name":"s","value":[[1]]}"""),
                ("GET", "/api/sets/s?element=[1.0]", null, """{"name":"s","value":true}"""),
                ("GET", "/api/sets/s?element=%22[1]%22", null, """{"name":"s","value":false}"""),
                ("POST", "/api/sets/s?remove", "[1]", """{"changed":true}"""),
                ("POST", "/api/counters/c", null, """{"name":"c","value":1}"""),
                ("POST", "/api/counters/c?amount=-5", null, """{"name":"c","value":-4}"""),
                ("DELETE", "/api/counters/c", null, """{"changed":true}"""),
                ("GET", "/api/counters/c", null, """{"name":"c","value":0}"""),
            ])
            Assert.Equal(answer, JsonText.Of(await SendAsync(method, path, 200, body)));
    }

    [Theory]
    [InlineData("PUT", "/api/maps/m", 400)]
    [InlineData("GET", "/api/maps/m?field=none", 404)]
    [InlineData("GET", "/api/sets/s?element=pear", 400)]
    [InlineData("GET", "/api/sets/s?element=1&watch=true", 400)]
    [InlineData("DELETE", "/api/sets/s?field=x", 400)]
    [InlineData("DELETE", "/api/sets/s?element=x", 400)]
    [InlineData("DELETE", "/api/maps/m?feild=x", 400)]
    [InlineData("DELETE", "/api/storage/k?if-version=0", 400)]
    [InlineData("POST", "/api/counters/c?amount=many", 400)]
    [InlineData("POST", "/api/counters/c?amount=1&copies=0", 400)]
    [InlineData("POST", "/api/counters/c", 400)]
    [InlineData("PUT", "/api/storage/d?ttl=0", 400)]
    [InlineData("PUT", "/api/storage/d?ttl=5&space=frozen", 400)]
    [InlineData("PUT", "/api/store/blocked/nobody", 400)]
    public async Task Invalid_request_changes_nothing(string method, string path, int status)
    {
        await SendAsync(method, path, status, method == "GET" ? null : "1");

        Assert.Empty((await SendAsync("GET", "/api/store", 200))["shares"]!);
    }

    [Fact]
    public async Task Write_with_unconfirmed_copies_reports_an_error_but_is_kept()
    {
        JToken problem = await SendAsync("PUT", "/api/storage/d?copies=1&timeout=1&ttl=3600", 504, "1");

        Assert.Equal(MeshErrors.NotAcknowledged, (string?)problem["code"]);
        JToken document = await SendAsync("GET", "/api/storage/d", 200);
        Assert.InRange((long)document["expires"]! - (long)document["timestamp"]!, 3_000_000, 3_600_000);
    }

    [Theory]
    [InlineData("PUT", "d", "If-Match", "\"other\", \"VERSION\"", 200)]
    [InlineData("PUT", "d", "If-Match", "\"other\", \"third\"", 412)]
    [InlineData("PUT", "d", "If-None-Match", "\"other\"", 200)]
    [InlineData("PUT", "d", "If-None-Match", "\"other\", \"VERSION\"", 412)]
    [InlineData("PUT", "none", "If-Match", "\"\"", 412)]
    [InlineData("PUT", "none", "If-Match", "\"*\"", 412)]
    [InlineData("PUT", "none", "If-None-Match", "\"VERSION\"", 200)]
    [InlineData("GET", "d", "If-Match", "\"other\"", 412)]
    [InlineData("GET", "d", "If-Match", "\"VERSION\"", 200)]
    [InlineData("DELETE", "d", "If-Match", "\"other\", W/\"VERSION\"", 200)]
    public async Task Preconditions_follow_RFC_9110(string method, string name, string header, string tags, int status)
    {
        string version = (await _peers.First.Storage.StoreAsync("d", 1)).Version;
        using HttpRequestMessage request = new(new(method), $"/api/storage/{name}") { Content = method == "PUT" ? new StringContent("2") : null };
        request.Headers.TryAddWithoutValidation(header, tags.Replace("VERSION", version, StringComparison.Ordinal));

        using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("PUT", "VERSION", 200, 2)]
    [InlineData("PUT", "other", 409, 1)]
    [InlineData("PUT", "", 409, 1)]
    [InlineData("DELETE", "VERSION", 200, null)]
    [InlineData("DELETE", "other", 409, 1)]
    public async Task Version_in_the_query_makes_a_write_conditional(string method, string condition, int status, int? valueAfterwards)
    {
        string version = (await _peers.First.Storage.StoreAsync("d", 1)).Version;
        string path = $"/api/storage/d?ifVersion={condition.Replace("VERSION", version, StringComparison.Ordinal)}";

        await SendAsync(method, path, status, method == "DELETE" ? null : "2");

        Assert.Equal(valueAfterwards, (int?)(await _peers.First.Storage.GetAsync("d"))?.Value);
    }

    private async Task<JToken> SendAsync(string method, string path, int status, string? body = null) =>
        (await _peers.Host.SendAsync(method, path, status, body)).Body;
}
