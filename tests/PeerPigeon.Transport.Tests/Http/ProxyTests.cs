using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Connections through an HTTP proxy. The target hosts end in <c>.invalid</c>, so they are unreachable without it.</summary>
public sealed class ProxyTests
{
    private static readonly PeerId Self = PeerId.Parse(new string('a', PeerId.TextLength));

    [Theory]
    [InlineData("ws://127.0.0.1:3000", true)]
    [InlineData("http://127.8.9.10", true)]
    [InlineData("ws://localhost:3000", true)]
    [InlineData("http://hub.localhost", true)]
    [InlineData("ws://[::1]:3000", true)]
    [InlineData("ws://[::ffff:127.0.0.1]:3000", true)]
    [InlineData("http://0.0.0.0:3000", true)]
    [InlineData("http://localhost.example", false)]
    [InlineData("wss://192.0.2.7", false)]
    public void Loopback_connections_bypass_the_proxy(string url, bool isDirect)
    {
        OutboundProxy proxy = new(new WebProxy("http://user:word@proxy.invalid:3128"));

        Assert.Equal(isDirect, proxy.GetProxy(new(url)) is null);
        Assert.Equal(
            isDirect ? "" : $" through the proxy http://proxy.invalid:3128 (no_proxy={new Uri(url).Host} bypasses it)", proxy.DescribeProxyFor(new(url)));
    }

    [Fact]
    public async Task A_WebSocket_asks_the_proxy_for_a_tunnel()
    {
        await using WebApplication hub = await StartHubAsync();
        await using Proxy proxy = new(new Uri(hub.Urls.First()).Port);
        using var connector = new WebSocketSignalingConnector(new() { Proxy = proxy.Address });

        ISignalingConnection connection = await connector.ConnectAsync(new("ws://hub.invalid:3000/p2p/"), Self, default).InTime();

        Assert.Equal("CONNECT hub.invalid:3000 HTTP/1.1", Assert.Single(proxy.Asked));
        connection.Close("done");
    }

    [Fact]
    public async Task Error_names_a_refusing_proxy_and_how_to_bypass_it()
    {
        await using Proxy proxy = new(target: null);
        using var connector = new WebSocketSignalingConnector(new() { Proxy = proxy.Address });
        var named = $"through the proxy {proxy.Address.Address!.GetLeftPart(UriPartial.Authority)} (no_proxy=hub.invalid bypasses it)";

        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(
            () => connector.ConnectAsync(new("ws://hub.invalid:3000"), Self, default).InTime());
        Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        Assert.Contains("403; ask the proxy's operator to allow tunnels to hub.invalid:3000", refused.Message, StringComparison.Ordinal);
        Assert.Null(HttpFault.StatusOf(refused));
        refused = await Assert.ThrowsAsync<SignalingException>(() => connector.ListNetworksAsync(new("ws://hub.invalid:3000"), default).InTime());
        Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        Assert.Contains("403", refused.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("Basic realm=\"office\""), InlineData("Negotiate"), InlineData("NTLM")]
    public async Task Proxy_that_demands_a_login_is_reported_with_a_remedy(string challenge)
    {
        await using Proxy proxy = new(target: null) { Refusal = $"407 Login\r\nProxy-Authenticate: {challenge}" };
        using var connector = new WebSocketSignalingConnector(new() { Proxy = proxy.Address });

        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(
            () => connector.ConnectAsync(new("ws://hub.invalid:3000"), Self, default).InTime());

        Assert.Contains("407; the proxy requires a valid user and password", refused.Message, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.ProxyAuthenticationRequired, HttpFault.StatusOf(refused));
    }

    [Fact]
    public void Default_credentials_are_offered_unless_the_proxy_has_its_own()
    {
        NetworkCredential given = new("user", "word");

        Assert.Same(CredentialCache.DefaultCredentials, new OutboundProxy(new WebProxy("http://proxy.invalid")).Credentials);
        Assert.Same(given, new OutboundProxy(new WebProxy("http://proxy.invalid") { Credentials = given }).Credentials);
    }

    [Fact]
    public void Handler_gets_the_proxy_object_of_the_system_so_that_it_can_fail_over()
    {
        using SocketsHttpHandler handler = OutboundHttp.CreateHandler(new(new OutboundProxy()));

        Assert.Same(HttpClient.DefaultProxy, handler.Proxy);
        Assert.Same(CredentialCache.DefaultCredentials, handler.DefaultProxyCredentials);
    }

    [Fact]
    public async Task Hub_on_this_machine_is_reached_without_the_proxy()
    {
        await using WebApplication hub = await StartHubAsync();
        await using Proxy proxy = new(target: null);
        using var connector = new WebSocketSignalingConnector(new() { Proxy = proxy.Address });

        (await connector.ConnectAsync(new(hub.Urls.First()), Self, default).InTime()).Close("done");

        Assert.Empty(proxy.Asked);
    }

    private static async Task<WebApplication> StartHubAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication hub = builder.Build();
        hub.UseWebSockets();
        hub.Run(async http =>
        {
            using System.Net.WebSockets.WebSocket socket = await http.WebSockets.AcceptWebSocketAsync();
            await socket.ReceiveAsync(new byte[100], http.RequestAborted);
        });
        await hub.StartAsync();
        return hub;
    }

    /// <summary>An HTTP proxy that connects every tunnel to one local port, or refuses it.</summary>
    private sealed class Proxy : IAsyncDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource _stop = new();
        private readonly int? _target;
        private readonly Task _serving;

        public Proxy(int? target)
        {
            _target = target;
            _listener.Start();
            _serving = ServeAsync();
        }

        public WebProxy Address => new($"http://{_listener.LocalEndpoint}");

        public string Refusal { get; init; } = "403 Forbidden";

        /// <summary>The first line of each request.</summary>
        public ConcurrentQueue<string> Asked { get; } = [];

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await _serving;      // first, because an accept on a stopped listener throws InvalidOperationException
            _listener.Stop();
            _stop.Dispose();
        }

        private async Task ServeAsync()
        {
            List<Task> served = [];
            try
            {
                while (true)
                    served.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
            }
            catch (OperationCanceledException)
            {
                await Task.WhenAll(served);
            }
        }

        private async Task ServeAsync(TcpClient caller)
        {
            using TcpClient near = caller, far = new();
            try
            {
                NetworkStream stream = near.GetStream();
                StringBuilder head = new();
                byte[] one = new byte[1];
                while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal) && await stream.ReadAsync(one, _stop.Token) == 1)
                    head.Append((char)one[0]);
                Asked.Enqueue(head.ToString().Split("\r\n")[0]);
                if (_target is not { } port)
                {
                    await stream.WriteAsync(
                        Encoding.ASCII.GetBytes($"HTTP/1.1 {Refusal}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"), _stop.Token);
                    return;
                }

                await far.ConnectAsync(IPAddress.Loopback, port, _stop.Token);
                await stream.WriteAsync("HTTP/1.1 200 Connection established\r\n\r\n"u8.ToArray(), _stop.Token);
                await Task.WhenAny(stream.CopyToAsync(far.GetStream(), _stop.Token), far.GetStream().CopyToAsync(stream, _stop.Token));
            }
            catch (Exception ended) when (ended is IOException or OperationCanceledException or SocketException)
            {
                // The caller has gone, or the test has ended.
            }
        }
    }
}
