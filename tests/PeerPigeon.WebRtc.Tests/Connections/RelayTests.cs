using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>Connections through a real TURN server.</summary>
public sealed class RelayTests
{
    [CoturnTheory]
    [Trait("Category", "Long")]
    [InlineData("udp")]
    [InlineData("tcp")]
    public async Task Two_relay_only_peers_connect_through_TURN(string transport)
    {
        using var coturn = new Coturn();
        RtcOptions options = Through(coturn, $"turn:127.0.0.1:{coturn.Address.Port}?transport={transport}") with { RelayOnly = true };
        await using var one = new RtcEndpoint(options);
        await using var two = new RtcEndpoint(options);
        (Side a, Side b) = (new(one), new(two));

        (DataChannel atA, DataChannel atB) = await Side.ConnectAsync(a, b);
        byte[] message = new byte[100_000];
        Random.Shared.NextBytes(message);
        await atA.SendAsync(message, isBinary: true);
        await atB.SendAsync("back"u8.ToArray(), isBinary: false);

        Assert.Equal(message, (await b.MessageAsync()).Bytes);
        Assert.Equal("back"u8.ToArray(), (await a.MessageAsync()).Bytes);
        Assert.All(a.Candidates.Concat(b.Candidates), candidate => Assert.Contains("typ relay", candidate, StringComparison.Ordinal));
    }

    [CoturnTheory, InlineData("udp"), InlineData("tcp")]
    [Trait("Category", "Long")]
    public async Task Alternate_server_redirect_is_followed(string transport)
    {
        using var second = new Coturn("--min-port=61000", "--max-port=61099");
        using var first = new Coturn($"--alternate-server=127.0.0.1:{second.Address.Port}", "--min-port=62000", "--max-port=62099");
        await using var endpoint = new RtcEndpoint(Through(first, $"turn:127.0.0.1:{first.Address.Port}?transport={transport}"));
        var side = new Side(endpoint) { IsAlone = true };

        side.Connection.TryOffer(out _);

        Assert.Contains("127.0.0.1 610", await side.CandidateAsync("typ relay"), StringComparison.Ordinal);
    }

    [CoturnFact]
    [Trait("Category", "Long")]
    public async Task Stale_allocation_of_another_user_is_avoided_by_using_another_port()
    {
        using var coturn = new Coturn("-u", "earlier:secret");
        using var crashed = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
        {
            ReceiveTimeout = (int)Side.WaitLimit.TotalMilliseconds
        };
        crashed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        int port = ((IPEndPoint)crashed.LocalEndPoint!).Port;
        Allocate(crashed, coturn, "earlier");
        crashed.Close();
        var troubles = new ConcurrentQueue<string>();
        await using var endpoint = new RtcEndpoint(Through(coturn, $"turn:127.0.0.1:{coturn.Address.Port}") with
        {
            Port = port, Trouble = troubles.Enqueue
        });
        var side = new Side(endpoint) { IsAlone = true };

        side.Connection.TryOffer(out _);

        Assert.Contains("typ relay", await side.CandidateAsync("typ relay"), StringComparison.Ordinal);
        Assert.Empty(troubles);
    }

    [CoturnFact]
    [Trait("Category", "Long")]
    public async Task STUN_server_provides_a_server_reflexive_candidate()
    {
        using var coturn = new Coturn();
        await using var one = new RtcEndpoint(Through(coturn, $"stun:127.0.0.1:{coturn.Address.Port}"));
        await using var two = new RtcEndpoint(new() { Bind = IPAddress.Loopback });
        (Side a, Side b) = (new(one), new(two));
        await Side.ConnectAsync(a, b);

        Assert.Contains($"127.0.0.1 {one.LocalEndPoint.Port} typ srflx", await a.CandidateAsync("typ srflx"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_that_cannot_be_used_is_refused_at_once_with_the_remedy()
    {
        FormatException refused = Assert.Throws<FormatException>(() => new RtcEndpoint(new()
        {
            Bind = IPAddress.Loopback, IceServers = [new("stuns:example.org")]
        }));

        Assert.Contains("use stun:", refused.Message, StringComparison.Ordinal);
    }

    private static void Allocate(Socket socket, Coturn coturn, string user)
    {
        var client = new TurnClient(
            UdpAddress.From(coturn.Address), user, "secret", isStream: false, System.Security.Cryptography.RandomNumberGenerator.Fill);
        byte[] buffer = new byte[TurnClient.MaxDatagram];
        client.Start(0);
        while (client.Poll(0, buffer) is > 0 and var length)
        {
            socket.SendTo(buffer.AsSpan(0, length), coturn.Address);
            client.Receive(0, buffer.AsSpan(0, socket.Receive(buffer)));
        }

        Assert.Equal(TurnState.Allocated, client.State);
    }

    private static RtcOptions Through(Coturn coturn, string url) => new()
    {
        Bind = coturn.Address.Address,
        IceServers = [new(url) { Username = "pigeon", Credential = "secret" }],
    };
}
