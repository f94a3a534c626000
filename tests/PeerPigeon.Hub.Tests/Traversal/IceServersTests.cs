using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Newtonsoft.Json.Linq;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>The hub's STUN server, and what it replies to <c>ice-servers</c>.</summary>
public sealed class IceServersTests
{
    private const string Token = "0123456789abcdef0123456789abcdef";
    private const string Turn = """ice-servers = ["stun:a.example", "turns:b.example:443", "turn:me:p%40ss@[2001:db8::1]"], turn.secret = s3cret""";

    [Fact]
    public async Task STUN_answers_on_the_address_of_the_web_server_and_on_a_second_port()
    {
        await using HubServer hub = await TestHub.StartAsync("nat-traversal = on");
        JToken reply = await AskAsync(hub);
        int[] ports = [.. reply["stunPorts"]!.Values<int>()];

        Assert.Equal(new IPEndPoint(IPAddress.Loopback, new Uri(hub.Urls[0]).Port), Assert.Single(hub.Gate.StunAddresses));
        Assert.Equal("127.0.0.1", (string?)reply["address"]);
        Assert.Equal(new Uri(hub.Urls[0]).Port, ports[0]);
        await AssertAnswersAsync(ports[0]);
        await AssertAnswersAsync(ports[1]);
    }

    [Fact]
    public async Task One_option_turns_STUN_and_the_relay_on_in_a_host()
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddAkka("hub", akka => akka.WithPeerPigeonHub().WithHubNatTraversal()).AddPeerPigeonHub();
        await using WebApplication host = builder.Build();
        host.MapPeerPigeonHub();
        await host.StartAsync();

        Assert.True(host.Services.GetRequiredService<HubGate>().Relays);
        await AssertAnswersAsync(new Uri(host.Urls.First()).Port);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_UDP_port_that_is_taken_does_not_fail_the_start()
    {
        using UdpClient taken = new(new IPEndPoint(IPAddress.Loopback, 0));

        await using HubServer hub = await TestHub.StartAsync($"""nat-traversal = on, stun.listen = ["{taken.Client.LocalEndPoint}"]""");

        Assert.Empty(hub.Gate.StunAddresses);
        Assert.Null((await AskAsync(hub))["stunPorts"]);
    }

    [Fact]
    public async Task Clients_are_told_the_public_address()
    {
        await using HubServer hub = await TestHub.StartAsync("""stun { enabled = on, public-address = "stun.example:3478" }""");

        JToken reply = await AskAsync(hub);

        Assert.Equal(("stun.example", 3478), ((string?)reply["stunHost"], (int)reply["stunPorts"]![0]!));
    }

    [Theory]
    [InlineData("token", "", 3)]
    [InlineData("none", "", 1)]
    [InlineData("open admission", "", 1)]
    [InlineData("none", ", turn.anonymous = on", 3)]
    public async Task TURN_credentials_go_to_anonymous_clients_only_if_the_operator_asks_for_it(string admission, string more, int servers)
    {
        await using HubServer hub = await TestHub.StartAsync(Turn + more, services => _ = admission switch
        {
            "token" => services.AddPeerPigeonHubTokens([Token]),
            "open admission" => services.AddPeerPigeonHubAdmission<RelayTests.OnlyGaming>(),
            _ => services,
        });

        JToken reply = await AskAsync(hub, Token);

        Assert.Equal(servers, reply["servers"]!.Count());
        Assert.Equal(servers > 1 ? 1800 : null, (int?)reply["refreshAfter"]);
    }

    // The password is that of: printf 1800003600:aaaa… | openssl dgst -sha1 -hmac s3cret -binary | base64
    [Fact]
    public void Short_lived_credentials_are_those_of_coturn()
    {
        var client = PeerId.Parse(new string('a', PeerId.TextLength));

        IceServersData reply = Parse(Turn).IceServers!.AddTo(new(), client, isAuthenticated: true, DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));

        Assert.Equal<string>(
            ["stun:a.example:3478", $"turns:1800003600%3A{client}:hVDs7I2eYk1ce35zlyEelQBDhqg%3D@b.example:443", "turn:me:p%40ss@[2001:db8::1]:3478"],
            reply.Servers);
    }

    [Theory]
    [InlineData("relay.enabled = maybe", "'relay.enabled' is 'maybe' and must be on, off or auto")]
    [InlineData("relay = off", "peerpigeon.hub.relay is a section and cannot be 'off'; write peerpigeon.hub.relay.enabled = off")]
    [InlineData("stun = on", "write peerpigeon.hub.stun.enabled = on")]
    [InlineData("turn = hunter2", "peerpigeon.hub.turn is a section and cannot be a single value; set its keys")]
    [InlineData("limits = off", "peerpigeon.hub.limits is a section")]
    [InlineData("turn.secret = hunter2", "turn.secret (--turn-secret-file) is set, but ice-servers has no TURN server")]
    [InlineData("""turn.secret = hunter2, ice-servers = ["turn:me:pass@a"]""", "no TURN server without credentials of its own")]
    [InlineData("""turn.anonymous = on, ice-servers = ["stun:a"]""", "turn.anonymous (--turn-anonymous) is on, but")]
    [InlineData("relay.rate = 1", "'relay.rate' is 1 and must be 16384 to")]
    [InlineData("relay.global-share = 10", "'relay.global-share' is 10 and must be 0 to 1")]
    [InlineData("""stun.listen = ["3478"]""", "'3478', which is not IP:PORT")]
    [InlineData("""stun.public-address = "http://a.example" """, "must be HOST or HOST:PORT")]
    [InlineData("stun.public-address = 3478", "must be HOST or HOST:PORT")]
    [InlineData("""stun.public-address = "[::]:3478" """, "which peers cannot send to")]
    [InlineData("""ice-servers = ["stun:3478"]""", "entry 1: an ICE server must be")]
    [InlineData("""ice-servers = ["turn:a.example"]""", "entry 1: turn:a.example:3478 has no credentials")]
    [InlineData("""ice-servers = ["stun:a", "relay:me:hunter2@a"]""", "entry 2: an ICE server must be")]
    public void Invalid_setting_is_named_in_the_error(string setting, string named)
    {
        ConfigurationException error = Assert.Throws<ConfigurationException>(() => Parse(setting));

        Assert.Contains(named, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }

    private static HubSettings Parse(string settings) => HubSettings.From(HoconConfig.Parse($"peerpigeon.hub {{ {settings} }}"));

    private static async Task<JToken> AskAsync(HubServer hub, string? token = null)
    {
        await using HubClient client = await HubClient.OpenAsync(hub, HubClient.Name(1), token: token);
        Assert.Contains(Capabilities.IceServers, (await client.ExpectAsync("connected"))["data"]!["hub"]!["capabilities"]!.Values<string>());
        await client.SendAsync("""{"type":"ice-servers"}""");
        return (await client.ExpectAsync("ice-servers"))["data"]!;
    }

    private static async Task AssertAnswersAsync(int port)
    {
        const int mappedPortOffset = 26, cookieHigh = 0x2112;
        using UdpClient client = new(new IPEndPoint(IPAddress.Loopback, 0));
        IPEndPoint server = new(IPAddress.Loopback, port);
        await client.SendAsync("no STUN request"u8.ToArray(), server);
        await client.SendAsync((byte[])[0, 1, 0, 0, 0x21, 0x12, 0xA4, 0x42, .. "transaction!"u8], server);

        byte[] response = (await client.ReceiveAsync().WaitAsync(TimeSpan.FromSeconds(60))).Buffer;

        Assert.Equal(
            ((IPEndPoint)client.Client.LocalEndPoint!).Port, BinaryPrimitives.ReadUInt16BigEndian(response.AsSpan(mappedPortOffset)) ^ cookieHigh);
    }
}
