using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;

namespace PeerPigeon.AspNetCore.Tests.Api;

[Trait("Tier", "Commit")]
public sealed class AccessTests
{
    private const string Token = "a token that nobody guesses";

    // Behind a proxy that adds no headers, every caller looks local.
    [Theory]
    [InlineData("/api/status", null, 401)]
    [InlineData("/metrics", null, 401)]
    [InlineData("/api/status", Token, 200)]
    [InlineData("/health/live", null, 200)]
    public async Task Local_caller_needs_the_token_when_one_is_set(string path, string? token, int status)
    {
        await using ApiFixture api = await ApiFixture.StartAsync(new() { Token = Token });
        using HttpRequestMessage request = new(HttpMethod.Get, path) { Headers = { Authorization = token is null ? null : new("Bearer", token) } };

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task Health_is_open_to_HEAD_as_well()
    {
        await using ApiFixture api = await ApiFixture.StartAsync(new() { Token = Token });
        using HttpRequestMessage request = new(HttpMethod.Head, "/health/live");

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(200, (int)answer.StatusCode);
    }

    // A caller behind a local proxy counts as remote.
    [Theory]
    [InlineData(null, null, 403, MeshErrors.ForeignOrigin)]
    [InlineData(null, "Bearer " + Token, 403, MeshErrors.ForeignOrigin)]
    [InlineData(Token, null, 401, MeshErrors.Unauthorized)]
    [InlineData(Token, "Bearer wrong", 401, MeshErrors.Unauthorized)]
    [InlineData(Token, "Basic " + Token, 401, MeshErrors.Unauthorized)]
    [InlineData(Token, "Bearer " + Token, 200, null)]
    public async Task Remote_caller_is_admitted_only_with_the_token(string? token, string? authorization, int status, string? code)
    {
        await using ApiFixture api = await ApiFixture.StartAsync(new() { Token = token });
        using HttpRequestMessage request = new(HttpMethod.Get, "/api/status");
        request.Headers.Add("X-Forwarded-For", "192.0.2.1");
        if (authorization is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal(code, (string?)JToken.Parse(await answer.Content.ReadAsStringAsync())["code"]);
        Assert.Equal(status == 401 ? "Bearer" : null, answer.Headers.WwwAuthenticate.FirstOrDefault()?.Scheme);
    }

    [Theory]
    [InlineData("peer.example", 200)]
    [InlineData("127.0.0.1", 200)]
    public async Task Any_Host_header_is_accepted_with_the_token(string host, int status)
    {
        await using ApiFixture api = await ApiFixture.StartAsync(new() { Token = Token });
        using HttpRequestMessage request = new(HttpMethod.Get, "/api/status") { Headers = { Host = host, Authorization = new("Bearer", Token) } };

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("https://evil.example")]
    [InlineData("null")]
    public async Task The_token_does_not_open_the_api_to_pages_of_other_sites(string origin)
    {
        await using ApiFixture api = await ApiFixture.StartAsync(new() { Token = Token });
        using HttpRequestMessage request = new(HttpMethod.Get, "/api/status") { Headers = { Authorization = new("Bearer", Token) } };
        request.Headers.Add("Origin", origin);

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(403, (int)answer.StatusCode);
        Assert.False(answer.Headers.Contains("Access-Control-Allow-Origin"));
    }

    [Theory]
    [InlineData("cross-site", "no-cors", 403)]
    [InlineData("same-site", "cors", 403)]
    [InlineData("same-origin", "cors", 200)]
    [InlineData("none", "navigate", 200)]
    [InlineData("cross-site", "navigate", 200)]
    public async Task Sec_Fetch_headers_decide_whether_a_request_is_cross_site(string site, string mode, int status)
    {
        await using ApiFixture api = await ApiFixture.StartAsync();
        using HttpRequestMessage request = new(HttpMethod.Get, "/api/status");
        request.Headers.Add("Sec-Fetch-Site", site);
        request.Headers.Add("Sec-Fetch-Mode", mode);

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    // A frame on another site's page reports a navigation but shows nothing, and each one would use up a stream slot.
    [Theory]
    [InlineData("/api/events", "cross-site", "navigate", "iframe", 403)]
    [InlineData("/api/events", "cross-site", "navigate", "document", 403)]
    [InlineData("/api/events", "same-site", "navigate", "iframe", 403)]
    [InlineData("/api/events", "same-origin", "cors", "empty", 200)]
    [InlineData("/api/events", "none", "navigate", "document", 200)]
    [InlineData("/api/status", "cross-site", "navigate", "iframe", 403)]
    [InlineData("/api/status", "cross-site", "navigate", "object", 403)]
    [InlineData("/api/status", "cross-site", "navigate", "document", 200)]
    public async Task Cross_site_navigation_can_open_a_document_but_not_a_stream(
        string path, string site, string mode, string destination, int status)
    {
        await using ApiFixture api = await ApiFixture.StartAsync();
        using HttpRequestMessage request = new(HttpMethod.Get, path);
        request.Headers.Add("Sec-Fetch-Site", site);
        request.Headers.Add("Sec-Fetch-Mode", mode);
        request.Headers.Add("Sec-Fetch-Dest", destination);

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal("nosniff", Assert.Single(answer.Headers.GetValues("X-Content-Type-Options")));
    }

    [Theory]
    [InlineData("Forwarded", "for=192.0.2.1")]
    [InlineData("Via", "1.1 proxy")]
    [InlineData("X-Real-IP", "192.0.2.1")]
    [InlineData("X-Forwarded-Server", "proxy")]
    [InlineData("CF-Connecting-IP", "192.0.2.1")]
    public async Task Any_proxy_header_marks_the_caller_as_remote(string header, string value)
    {
        await using ApiFixture api = await ApiFixture.StartAsync();
        using HttpRequestMessage request = new(HttpMethod.Get, "/api/status");
        request.Headers.TryAddWithoutValidation(header, value);

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal(403, (int)answer.StatusCode);
        Assert.Contains("token", (string?)JToken.Parse(await answer.Content.ReadAsStringAsync())["detail"], StringComparison.Ordinal);
    }

    // Such a proxy cannot be detected (docs/build/api.md), so only the token keeps remote callers out.
    [Theory]
    [InlineData(null, null, 200)]
    [InlineData(Token, null, 401)]
    [InlineData(Token, Token, 200)]
    public async Task Token_keeps_remote_callers_out_behind_a_proxy_that_adds_no_headers(string? wanted, string? given, int status)
    {
        await using ApiFixture api = await ApiFixture.StartAsync(new() { Token = wanted });
        await using SilentProxy proxy = new(api.Host.Url);
        using HttpClient http = new();
        using HttpRequestMessage request = new(HttpMethod.Get, $"{proxy.Url}/api/status")
        {
            Headers = { Authorization = given is null ? null : new("Bearer", given), ConnectionClose = true }
        };

        using HttpResponseMessage answer = await http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public void A_token_that_could_be_guessed_is_refused() =>
        Assert.Contains(
            "16",
            Assert.Throws<System.ComponentModel.DataAnnotations.ValidationException>(() => new PeerPigeonApiOptions
            {
                Token = "short"
            }.Checked()).Message,
            StringComparison.Ordinal);
}
