using System.Net;
using System.Net.WebSockets;
using System.Text;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.AspNetCore.Tests.Newcomers;

/// <summary>Services whose peers admit newcomers to their network, over real sockets and without a hub.</summary>
public sealed class NewcomerTests
{
    private const string Token = "a-token-for-newcomers";

    private static readonly string UnknownId = new('a', 40);
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Peers_meet_through_a_member_and_stay_linked_after_it_leaves()
    {
        ApiHost first = await MemberAsync();
        await using ApiHost second = await MemberAsync(), third = await MemberAsync();
        try
        {
            await Mesh(first).ConnectAsync(new(first.Url));      // it is the only peer, and cannot be its own hub
            await Mesh(second).ConnectAsync(new(first.Url));
            await Mesh(third).ConnectAsync(new(first.Url));
            await Polling.UntilAsync(() => Mesh(second).GetPeers().Count == 2 && Mesh(third).GetPeers().Count == 2, HangGuard, "links of both");
            Assert.False(Mesh(first).GetStatus().Connected);
            Assert.True(Mesh(second).GetStatus().Connected);
        }
        finally
        {
            await first.DisposeAsync();
        }

        await Polling.UntilAsync(() => Mesh(second).GetPeers().Count == 1 && !Mesh(second).GetStatus().Connected, HangGuard, "end of the first");
        Assert.True((await Mesh(second).SendDirectMessageAsync(Mesh(third).PeerId, "still here")).Acknowledged);
    }

    [Theory]
    [InlineData(null, false, null, null, HttpStatusCode.SwitchingProtocols)]
    [InlineData(null, false, null, "X-Forwarded-For", HttpStatusCode.Forbidden)]
    [InlineData(null, false, null, "Origin", HttpStatusCode.Forbidden)]
    [InlineData(Token, false, Token, null, HttpStatusCode.SwitchingProtocols)]
    [InlineData(Token, false, Token, "X-Forwarded-For", HttpStatusCode.SwitchingProtocols)]
    [InlineData(Token, false, Token, "Origin", HttpStatusCode.SwitchingProtocols)]
    [InlineData(Token, false, null, null, HttpStatusCode.Unauthorized)]
    [InlineData(Token, false, "a-token-of-somebody-else", null, HttpStatusCode.Unauthorized)]
    [InlineData(null, true, null, "X-Forwarded-For", HttpStatusCode.SwitchingProtocols)]
    [InlineData(null, true, null, "Origin", HttpStatusCode.SwitchingProtocols)]
    public async Task Only_authorized_newcomers_are_admitted(string? token, bool everybody, string? given, string? header, HttpStatusCode expected)
    {
        await using ApiHost member = await MemberAsync(new() { Token = token, Everybody = everybody });
        await Mesh(member).ConnectAsync(new(member.Url));

        using ClientWebSocket socket = new();
        Assert.Equal(expected, await TryConnectAsync(socket, member, given, header));
    }

    [Fact]
    public async Task Peer_of_another_network_learns_no_members_and_is_disconnected()
    {
        await using ApiHost member = await MemberAsync();
        await Mesh(member).ConnectAsync(new(member.Url));
        using ClientWebSocket socket = new();
        Assert.Equal(HttpStatusCode.SwitchingProtocols, await TryConnectAsync(socket, member));

        await AnnounceAsync(socket, "other");
        string received = await ReadToEndAsync(socket);

        Assert.Equal(
            (WebSocketCloseStatus.PolicyViolation, "this peer is not in that network; join through one of its members"),
            (socket.CloseStatus, socket.CloseStatusDescription));
        Assert.DoesNotContain("gaming", received, StringComparison.Ordinal);
        Assert.DoesNotContain(Mesh(member).PeerId.ToString(), received, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disconnected_member_refuses_newcomers_and_closes_existing_sessions()
    {
        await using ApiHost member = await MemberAsync();
        using ClientWebSocket early = new(), socket = new(), late = new();
        Assert.Equal(HttpStatusCode.Forbidden, await TryConnectAsync(early, member));

        await Mesh(member).ConnectAsync(new(member.Url));
        Assert.Equal(HttpStatusCode.SwitchingProtocols, await TryConnectAsync(socket, member));
        await AnnounceAsync(socket, "gaming");
        Assert.Contains(Mesh(member).PeerId.ToString(), await ReadAsync(socket, "peer-discovered"), StringComparison.Ordinal);

        await Mesh(member).DisconnectAsync();
        await ReadToEndAsync(socket);
        Assert.Equal((WebSocketCloseStatus.NormalClosure, "Server shutting down"), (socket.CloseStatus, socket.CloseStatusDescription));
        Assert.Equal(HttpStatusCode.Forbidden, await TryConnectAsync(late, member));

        await Mesh(member).ConnectAsync(new(member.Url));
        using ClientWebSocket again = new();
        Assert.Equal(HttpStatusCode.SwitchingProtocols, await TryConnectAsync(again, member));
    }

    private static Task<ApiHost> MemberAsync(PeerPigeonNewcomerOptions? options = null) => ApiHost.StartAsync(
        static services => services.AddAkka("member", akka => akka
            .AddHocon(HoconConfig.Parse("peerpigeon.links = [direct]\nakka.loglevel = OFF\nakka.stdout-loglevel = OFF"), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("gaming", false))),
        host => host.MapPeerPigeonNewcomers(options: options));

    private static IPeerPigeonMesh Mesh(ApiHost host) => host.Services.GetRequiredService<MeshRegistry>().Get(MeshRegistry.DefaultName);

    private static async Task<HttpStatusCode> TryConnectAsync(ClientWebSocket socket, ApiHost member, string? token = null, string? header = null)
    {
        socket.Options.CollectHttpResponseDetails = true;
        if (token is not null)
            socket.Options.SetRequestHeader("Authorization", $"Bearer {token}");
        if (header is not null)
            socket.Options.SetRequestHeader(header, header == "Origin" ? "http://example.org" : "198.51.100.7");
        using CancellationTokenSource timeout = new(HangGuard);
        try
        {
            await socket.ConnectAsync(new($"{member.Url.Replace("http", "ws", StringComparison.Ordinal)}/?peerId={UnknownId}"), timeout.Token);
        }
        catch (WebSocketException)
        {
            // The status says why.
        }

        return socket.HttpStatusCode;
    }

    private static Task AnnounceAsync(ClientWebSocket socket, string network) => socket.SendAsync(
        Encoding.UTF8.GetBytes($$"""{"type":"announce","networkName":"{{network}}"}"""), WebSocketMessageType.Text, endOfMessage: true,
        CancellationToken.None);

    private static async Task<string> ReadAsync(ClientWebSocket socket, string type)
    {
        while (await ReadAsync(socket) is { } message)
        {
            if (message.Contains($"\"{type}\"", StringComparison.Ordinal))
                return message;
        }

        throw new InvalidOperationException($"the connection ended without {type}");
    }

    private static async Task<string> ReadToEndAsync(ClientWebSocket socket)
    {
        StringBuilder all = new();
        while (await ReadAsync(socket) is { } message)
            all.AppendLine(message);
        return all.ToString();
    }

    // Returns null if the other side has closed.
    private static async Task<string?> ReadAsync(ClientWebSocket socket)
    {
        using CancellationTokenSource timeout = new(HangGuard);
        using MemoryStream message = new();
        var buffer = new byte[4_096];
        WebSocketReceiveResult read;
        do
        {
            read = await socket.ReceiveAsync(buffer, timeout.Token);
            message.Write(buffer, 0, read.Count);
        }
        while (!read.EndOfMessage);

        return read.MessageType == WebSocketMessageType.Close ? null : Encoding.UTF8.GetString(message.ToArray());
    }
}
