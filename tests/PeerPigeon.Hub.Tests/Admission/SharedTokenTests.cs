using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Hub.Tests;

/// <summary>A hub that requires a shared token.</summary>
public sealed class SharedTokenTests
{
    private const string Token = "correct-horse-battery+staple/==";

    [Theory]
    [InlineData(null, "this hub requires a token")]
    [InlineData("wrong-horse-battery+staple/==", "not valid for this hub")]
    public async Task Without_the_token_the_answer_is_401_and_says_what_is_missing(string? token, string reason)
    {
        await using HubServer hub = await StartAsync();
        Refused refused = await Refused.AskAsync(hub, HubClient.Name(1), token);
        Assert.Equal((HttpStatusCode.Unauthorized, "not_admitted", "Bearer"), (refused.Status, refused.Code, refused.Challenge));
        Assert.Contains(reason, refused.Reason, StringComparison.Ordinal);
        Assert.Equal(1, hub.Gate.Counters.Of(Refusal.NotAdmitted));
        Assert.Equal(0, hub.Gate.Counters.Sessions);
    }

    [Fact]
    public async Task Token_is_accepted_in_the_header_and_in_the_url()
    {
        await using HubServer hub = await StartAsync();
        await using HubClient peer = await HubClient.OpenAsync(hub, HubClient.Name(1), token: Token);
        await peer.AnnounceAsync("den");
        await using HubClient browser = await HubClient.OpenAsync(hub, HubClient.Name(2), query: $"access_token={Uri.EscapeDataString(Token)}&");
        await browser.AnnounceAsync("den");
        await peer.ExpectAsync("peer-discovered");
    }

    [Fact]
    public async Task Old_and_new_token_are_both_valid_during_rotation()
    {
        await using HubServer hub = await TestHub.StartAsync(services: services => services.AddPeerPigeonHubTokens(Token, "the-next-token-of-all"));
        await using HubClient old = await HubClient.OpenAsync(hub, HubClient.Name(1), token: Token);
        await using HubClient next = await HubClient.OpenAsync(hub, HubClient.Name(2), token: "the-next-token-of-all");
        await old.ExpectAsync("connected");
        await next.ExpectAsync("connected");
    }

    [Fact]
    public async Task Token_is_not_logged_at_any_log_level()
    {
        LogLines log = new();
        await using (HubServer hub = await StartAsync(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(log)))
        {
            string given = Uri.EscapeDataString(Token);
            await using HubClient browser = await HubClient.OpenAsync(hub, HubClient.Name(2), query: $"access_token={given}&");
            await browser.ExpectAsync("connected");
            await Refused.AskAsync(hub, HubClient.Name(3), query: $"access_token=x{given}&");
        }

        Assert.Contains(log.All, line => line.Contains($"peerId={HubClient.Name(2)}", StringComparison.Ordinal));
        Assert.DoesNotContain(log.All, line => line.Contains("horse", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Network_lists_need_the_token_and_health_does_not()
    {
        await using HubServer hub = await StartAsync();
        using HttpClient http = new() { BaseAddress = new(hub.Urls[0]) };
        foreach (string page in (string[])["/networks", "/networks/den", "/hubs"])
            Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(page)).StatusCode);
        foreach (string page in (string[])["/health", "/health/ready", "/metrics"])
            Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(page)).StatusCode);
        http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        Assert.Equal("[]", await http.GetStringAsync("/networks"));
    }

    [Theory]
    [InlineData("short", "5 characters is too short; it must have at least 16")]
    [InlineData("a token with blanks in it", "cannot be sent in a header")]
    public void Invalid_token_is_refused_when_the_host_is_built(string token, string told) => Assert.Contains(
        told,
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddPeerPigeonHubTokens(token)).Message,
        StringComparison.Ordinal);

    private static Task<HubServer> StartAsync(Action<ILoggingBuilder>? logging = null) =>
        TestHub.StartAsync(services: services => services.AddPeerPigeonHubTokens(Token), logging: logging);
}
