using System.Net;
using System.Net.WebSockets;
using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests.Services;

/// <summary>An office calls the web application of a shop, in a managed network.</summary>
public sealed class HttpOverMeshTests(HttpOverMeshTests.Fleet fleet) : IClassFixture<HttpOverMeshTests.Fleet>
{
    [Theory, InlineData(1), InlineData(2)]
    public async Task Request_has_the_callers_id_name_and_roles(int version)
    {
        using HttpClient http = fleet.Client("shops", version);

        Assert.Equal($"HTTP/{(version == 1 ? "1.1" : "2")} {fleet.Office.PeerId} office", await http.GetStringAsync(Url("/admin")));
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync(Url("/pilot"))).StatusCode);
    }

    [Fact]
    public async Task HTTP2_streams_in_both_directions_at_once()
    {
        using HttpClient http = fleet.Client("shops", version: 2);
        using DuplexContent content = new();
        using HttpRequestMessage request = new(HttpMethod.Post, Url("/echo"))
        {
            Content = content, Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        (Stream upload, Stream download) = (await content.Body.Task, await response.Content.ReadAsStreamAsync());

        for (byte i = 0; i < 10; i++)
        {
            byte[] sent = [.. Enumerable.Repeat(i, 300_000)], received = new byte[sent.Length];
            Task reading = download.ReadExactlyAsync(received).AsTask();
            await upload.WriteAsync(sent);
            await upload.FlushAsync();
            await reading.WaitAsync(Fleet.HangGuard);
            Assert.Equal(sent, received);
        }

        content.Done.SetResult();
        Assert.Equal(0, await download.ReadAsync(new byte[1]));
    }

    [Fact]
    public async Task WebSocket_works()
    {
        using HttpClient http = fleet.Client("shops", version: 1);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new("ws://shop-31/socket"), http, CancellationToken.None);
        byte[] reply = new byte[2];

        await socket.SendAsync("hi"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        await socket.ReceiveAsync(reply, CancellationToken.None).WaitAsync(Fleet.HangGuard);

        Assert.Equal("hi"u8.ToArray(), reply);
    }

    [Fact]
    public async Task Role_selects_the_server_and_an_unknown_name_fails()
    {
        using HttpClient balanced = fleet.Client("any shop", version: 1), named = fleet.Client("shops", version: 1);

        Assert.EndsWith("office", await balanced.GetStringAsync(new Uri("http://anything/admin")), StringComparison.Ordinal);
        HttpRequestException error = await Assert.ThrowsAsync<HttpRequestException>(() => named.GetAsync(new Uri("http://shop-32/")));
        Assert.Equal(MeshErrors.UnknownPeer, Assert.IsType<MeshException>(error.InnerException).Code);
        Assert.IsType<IOException>(error.InnerException.InnerException);
    }

    [Fact]
    public async Task More_requests_than_streams_queue()
    {
        using HttpClient http = fleet.Client("shops", version: 1);

        Task[] calls = [.. Enumerable.Range(0, 300).Select(_ => http.GetStringAsync(Url("/crowd")))];

        await Task.WhenAll(calls).WaitAsync(Fleet.HangGuard);
    }

    [Fact]
    public async Task Request_counts_as_HTTPS_and_its_redirect_and_cookie_work()
    {
        using HttpClient http = fleet.Client("shops", version: 1);

        Assert.Equal("https yes", await http.GetStringAsync(Url("/login")));
    }

    [Fact]
    public async Task Member_does_not_count_as_a_local_caller_of_the_node_API()
    {
        using HttpClient http = fleet.Client("shops", version: 1);
        http.DefaultRequestHeaders.Host = "localhost";

        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync(Url("/api/status"))).StatusCode);
    }

    [Fact]
    public async Task Cancelled_call_aborts_its_request()
    {
        using HttpClient http = fleet.Client("shops", version: 1);

        (await http.GetAsync(Url("/wait"), HttpCompletionOption.ResponseHeadersRead)).Dispose();

        Assert.True(await fleet.Aborted.Task.WaitAsync(Fleet.HangGuard));
    }

    // The member's name has a capital letter, which a URL loses.
    private static Uri Url(string path) => new($"http://Shop-31{path}");

    public sealed class Fleet : IAsyncLifetime
    {
        public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

        private readonly string _directory = Directory.CreateTempSubdirectory().FullName;
        private HubServer _hub = null!;
        private IHost _office = null!;
        private WebApplication _shop = null!;

        public IPeerPigeonMesh Office => _office.Services.GetRequiredService<IPeerPigeonMesh>();

        public TaskCompletionSource<bool> Aborted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public HttpClient Client(string name, int version)
        {
            HttpClient http = _office.Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);
            (http.DefaultRequestVersion, http.DefaultVersionPolicy) =
                (version == 1 ? HttpVersion.Version11 : HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
            return http;
        }

        public async Task InitializeAsync()
        {
            _hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
            string state = Path.Combine(_directory, "office");
            MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = "chain", Name = "office", SignalingUrl = new(_hub.Urls[0]) });
            HostApplicationBuilder office = Host.CreateEmptyApplicationBuilder(new());
            office.Services.AddPeerPigeon(mesh => (mesh.StatePath, mesh.RequireManagedNetwork) = (state, true));
            office.Services.AddHttpClient("shops").UseMesh("api");
            office.Services.AddHttpClient("any shop").UseMesh("api", To.Role("shop"));
            await (_office = office.Build()).StartAsync();

            string invitation = await Office.Roster.InviteAsync("Shop-31", ["shop"]);
            WebApplicationBuilder shop = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
            shop.Logging.ClearProviders();
            shop.Services.AddPeerPigeon(mesh => (mesh.StatePath, mesh.Invitation) = (Path.Combine(_directory, "shop"), invitation));
            shop.Services.AddHttpsRedirection(redirection => redirection.HttpsPort = 8443);
            shop.WebHost.ListenOnMesh("api");
            Map(_shop = shop.Build());
            await _shop.StartAsync();
            await _shop.Services.GetRequiredService<IPeerPigeonMesh>().Roster.WaitUntilAdmittedAsync().WaitAsync(HangGuard);
            await _shop.Services.GetRequiredService<IPeerPigeonMesh>().WaitUntilKnownAsync(To.Name("office"));
        }

        public async Task DisposeAsync()
        {
            await _shop.StopAsync();
            await _shop.DisposeAsync();
            await _office.StopAsync();
            _office.Dispose();
            await _hub.DisposeAsync();
            Directory.Delete(_directory, recursive: true);
        }

        private void Map(WebApplication app)
        {
            (int callers, TaskCompletionSource crowded) = (0, new(TaskCreationOptions.RunContinuationsAsynchronously));
            app.UseHttpsRedirection();
            app.UseWebSockets();
            app.MapGet("/crowd", () =>
            {
                if (Interlocked.Increment(ref callers) == 128)
                    crowded.SetResult();
                return crowded.Task;
            });
            app.MapGet("/login", (HttpContext http) =>
            {
                http.Response.Cookies.Append("session", "yes", new() { Secure = http.Request.IsHttps });
                return Results.Redirect($"{http.Request.Scheme}://{http.Request.Host}/session");
            });
            app.MapGet("/session", (HttpRequest request) => $"{request.Scheme} {request.Cookies["session"]}");
            app.MapPeerPigeonApi();
            app.MapGet("/admin", [Authorize(Roles = "admin")] (HttpRequest request, ClaimsPrincipal user) =>
                $"{request.Protocol} {user.FindFirstValue(ClaimTypes.NameIdentifier)} {user.Identity!.Name}");
            app.MapGet("/pilot", [Authorize(Roles = "pilot")] () => "");
            app.MapPost("/echo", async http =>
            {
                await http.Response.Body.FlushAsync();
                await http.Request.Body.CopyToAsync(http.Response.Body);
            });
            app.MapGet("/wait", async http =>
            {
                http.RequestAborted.Register(() => Aborted.SetResult(true));
                await http.Response.Body.FlushAsync();
                await Aborted.Task;
            });
            app.Map("/socket", async http =>
            {
                using WebSocket socket = await http.WebSockets.AcceptWebSocketAsync();
                byte[] message = new byte[2];
                await socket.ReceiveAsync(message, http.RequestAborted);
                await socket.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, http.RequestAborted);
            });
        }
    }

    private sealed class DuplexContent : HttpContent
    {
        public TaskCompletionSource<Stream> Body { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            Body.SetResult(stream);
            await Done.Task;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
