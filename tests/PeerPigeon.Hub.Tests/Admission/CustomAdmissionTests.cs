using System.Net;
using System.Net.WebSockets;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>A service with a hub, its own page and a custom admission check.</summary>
public sealed class CustomAdmissionTests : IAsyncLifetime
{
    private readonly LogLines _log = new();
    private WebApplication _host = null!;

    private string Url => _host.Urls.First();

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Trace).AddProvider(_log);
        builder.Services.AddAkka("hub", akka => akka.WithPeerPigeonHub());
        builder.Services.AddPeerPigeonHubAdmission<Guests>();
        _host = builder.Build();
        _host.MapGet("/", () => "the page of this service");
        _host.MapPeerPigeonHub();
        await _host.StartAsync();
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Custom_admission_decides_for_the_hub_and_leaves_the_page_open()
    {
        using HttpClient http = new();
        Assert.Equal("the page of this service", await http.GetStringAsync(Url));
        Refused refused = await Refused.AskAsync(Url, HubClient.Name(1), query: "access_token=a-stranger&");
        Assert.Equal((HttpStatusCode.Forbidden, "a-stranger is not on the list"), (refused.Status, refused.Reason));

        using ClientWebSocket guest = new();
        await guest.ConnectAsync(new($"{Url.Replace("http", "ws", StringComparison.Ordinal)}/?access_token=a-guest&peerId={HubClient.Name(1)}"), default);
        await SendTextAsync(guest, $$"""{"type":"announce","data":{"peerId":"{{HubClient.Name(1)}}"},"networkName":"den"}""");
        await SendTextAsync(guest, """{"type":"ping"}""");
        string received = "";
        while (!received.Contains("\"pong\"", StringComparison.Ordinal))
            received = await HearAsync(guest);
        Assert.Contains("\"networkName\":\"den\"", received, StringComparison.Ordinal);
        Assert.DoesNotContain(_log.All, line => line.Contains("a-guest", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Admission_that_throws_refuses_the_client_and_is_logged()
    {
        Refused refused = await Refused.AskAsync(Url, HubClient.Name(1), "fail");
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "not_admitted"), (refused.Status, refused.Code));
        Assert.Contains(_log.All, line => line.Contains("Guests failed or did not decide", StringComparison.Ordinal) && line.Contains("no list", StringComparison.Ordinal));
    }

    private static Task SendTextAsync(ClientWebSocket client, string text) =>
        client.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, endOfMessage: true, default);

    private static async Task<string> HearAsync(ClientWebSocket client)
    {
        byte[] frame = new byte[4_096];
        WebSocketReceiveResult read = await client.ReceiveAsync(frame, default).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(WebSocketMessageType.Text, read.MessageType);
        return Encoding.UTF8.GetString(frame, 0, read.Count);
    }

    private sealed class Guests : IHubAdmission
    {
        public async ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop)
        {
            string name = http.Request.Headers.Authorization.ToString()["Bearer ".Length..];
            await Task.Yield();
            if (name == "fail")
                throw new InvalidOperationException("no list");
            http.User = new(new ClaimsIdentity([new("name", name)], "list"));
            return name == "a-guest" ? HubVerdict.Admitted : HubVerdict.Forbidden($"{name} is not on the list");
        }

        public ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop) =>
            new(visitor.User.HasClaim("name", "a-guest") ? HubVerdict.Admitted : HubVerdict.Forbidden("who is this?"));
    }
}
