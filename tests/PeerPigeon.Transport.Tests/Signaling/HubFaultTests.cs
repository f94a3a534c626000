using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Connecting to a hub and listing its networks report the same cause for a failure.</summary>
[Trait("Tier", "Commit")]
public sealed class HubFaultTests
{
    private static readonly PeerId Self = PeerId.Parse(new string('a', PeerId.TextLength));

    [Fact]
    public async Task Error_reports_an_untrusted_certificate() =>
        await AssertBothAsync("wss", "does not trust its certificate", OperatingSystem.IsLinux() ? "SSL_CERT_FILE" : "its authority");

    [Theory]
    [InlineData("hub.example", 0, "its certificate is not for 127.0.0.1")]
    [InlineData("localhost", 30, "check this machine's clock")]
    [InlineData("localhost", -30, "check this machine's clock")]
    public async Task Error_says_why_a_trusted_certificate_is_invalid(string host, int clockErrorDays, string expected)
    {
        await using WebApplication server = await StartAsync(tls: true, 404, null);
        X509ChainPolicy trust = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { server.Services.GetRequiredService<X509Certificate2>() },
            RevocationMode = X509RevocationMode.NoCheck,
            VerificationTime = DateTime.Now.AddDays(clockErrorDays),
        };
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } });
        http.DefaultRequestHeaders.Host = host;
        Uri url = new(server.Urls.First());

        HttpRequestException error = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(url).InTime());

        Assert.Contains(expected, HttpFault.Cause(error, url), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_reports_a_server_without_TLS() => await AssertBothAsync("wss", tls: false, "if it does not use TLS, use ws://");

    [Fact]
    public async Task Error_reports_a_server_that_requires_TLS() => await AssertBothAsync("ws", tls: true, "if it requires TLS, use wss://");

    [Fact]
    public async Task Error_reports_a_closed_port()
    {
        using TcpListener gone = new(IPAddress.Loopback, 0);
        gone.Start();
        Uri hub = new($"ws://{gone.LocalEndpoint}");
        gone.Stop();

        string refused = new SocketException((int)SocketError.ConnectionRefused).Message;
        foreach (string message in await BothAsync(hub))
            Assert.Contains($"{refused} (127.0.0.1:{hub.Port})", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(404, null, "/elsewhere answered 404 instead of opening a WebSocket; check the path in the URL")]
    [InlineData(
        301, "https://hub.example/p2p/",
        "answered 301 instead of opening a WebSocket; it redirects to https://hub.example/p2p/, use that address")]
    [InlineData(400, null, "answered 400 instead of opening a WebSocket; if it requires TLS, use wss://")]
    [InlineData(502, null, "answered 502 instead of opening a WebSocket; the server behind a proxy may be down")]
    public async Task Error_gives_a_hint_when_the_response_is_not_from_a_hub(int status, string? location, string expected)
    {
        await using WebApplication other = await StartAsync(tls: false, status, location);
        using var connector = new WebSocketSignalingConnector();

        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(
            () => connector.ConnectAsync(new(new(other.Urls.First()), "/elsewhere"), Self, default).InTime());
        Assert.Contains(expected, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://hub.example/p2p{path}?{query}", "://hub.example/p2p/")]
    [InlineData("https://hub.example/p2p{path}%3F{query}", "://hub.example/p2p/")]
    [InlineData("https://user:s3cret@hub.example:8443{path}#{query}", "://hub.example:8443/")]
    [InlineData("/p2p{path}?{query}", "://{host}/p2p/")]
    public async Task Redirect_hint_gives_the_hub_URL_without_peer_id_or_credentials(string location, string expected)
    {
        await using WebApplication server = await StartAsync(tls: false, 301, location);
        Uri hub = new($"{server.Urls.First()}/?access_token=s3cret");

        foreach (string message in await BothAsync(hub))
        {
            string url = expected.Replace("{host}", hub.Authority, StringComparison.Ordinal);
            Assert.Contains($"{url}, use that address", message, StringComparison.Ordinal);
            Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
            Assert.DoesNotContain("peerId", message, StringComparison.Ordinal);
        }
    }

    [Theory, InlineData(302), InlineData(307), InlineData(511)]
    public async Task Captive_portal_is_not_recommended_as_the_hub(int status)
    {
        await using WebApplication portal = await StartAsync(tls: false, status, "https://portal.example/login");

        foreach (string message in await BothAsync(new(portal.Urls.First())))
        {
            Assert.Contains("captive portal, sign in", message, StringComparison.Ordinal);
            Assert.DoesNotContain("use that address", message, StringComparison.Ordinal);
        }
    }

    private static Task AssertBothAsync(string scheme, params string[] expected) => AssertBothAsync(scheme, tls: true, expected);

    private static async Task AssertBothAsync(string scheme, bool tls, params string[] expected)
    {
        await using WebApplication server = await StartAsync(tls, 404, null);
        UriBuilder hub = new(server.Urls.First()) { Scheme = scheme };
        foreach (string message in await BothAsync(hub.Uri))
        {
            Assert.All(expected, part => Assert.Contains(part, message, StringComparison.Ordinal));
            Assert.DoesNotContain("is the hub running", message, StringComparison.Ordinal);
        }
    }

    private static async Task<string[]> BothAsync(Uri hub)
    {
        using var connector = new WebSocketSignalingConnector();
        return
        [
            (await Assert.ThrowsAsync<SignalingException>(() => connector.ConnectAsync(hub, Self, default).InTime())).Message,
            (await Assert.ThrowsAsync<SignalingException>(() => connector.ListNetworksAsync(hub, default).InTime())).Message,
        ];
    }

    private static async Task<WebApplication> StartAsync(bool tls, int status, string? location)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(static _ => SelfSigned.Create());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (tls)
                port.UseHttps(kestrel.ApplicationServices.GetRequiredService<X509Certificate2>());
        }));
        WebApplication server = builder.Build();
        server.Run(http =>
        {
            http.Response.StatusCode = status;
            http.Response.ContentType = "text/html";
            http.Response.Headers.Location = location?.Replace("{path}", http.Request.Path, StringComparison.Ordinal)
                .Replace("{query}", http.Request.QueryString.Value?.TrimStart('?'), StringComparison.Ordinal);
            return http.Response.WriteAsync("not here");
        });
        await server.StartAsync();
        return server;
    }
}
