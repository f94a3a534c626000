using Microsoft.AspNetCore.Http;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>The relay of a real hub, over WebSockets on loopback.</summary>
[Trait("Tier", "Commit")]
public sealed class RelayTests
{
    private const string On = "nat-traversal = on\n";
    private const string Token = "0123456789abcdef0123456789abcdef";

    private static readonly UInt128 Left = 10, Right = 11;

    [Fact]
    public async Task Frames_pass_between_the_two_ends_of_a_channel_and_are_counted()
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer left = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Left), right = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);

        await left.SendAsync(RelayPeer.Data(Right, mark: 1));
        await right.SendAsync(RelayPeer.Data(Left, mark: 2));

        Assert.Equal(RelayPeer.Data(Right, mark: 1), await right.ReceiveAsync());
        Assert.Equal(RelayPeer.Data(Left, mark: 2), await left.ReceiveAsync());
        await Task.WhenAll(left.DrainAsync(), right.DrainAsync());
        using HttpClient http = new();
        string[] metrics = (await http.GetStringAsync($"{hub.Urls[0]}/metrics")).Split('\n');
        Assert.Contains("peerpigeon_hub_relay_connections 2", metrics);
        Assert.Contains($"peerpigeon_hub_relay_bytes_total {2 * RelayPeer.Data(Left).Length}", metrics);
    }

    [Theory]
    [InlineData("work", true)]
    [InlineData("gaming", false)]
    public async Task Frames_from_another_network_or_without_a_bound_receiver_are_dropped(string network, bool bindsOtherEnd)
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer receiver = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);
        using RelayPeer sender = await RelayPeer.JoinAsync(hub.Urls[0], network, bindsOtherEnd ? Left : 20);

        await sender.SendAsync(RelayPeer.Data(Right));
        await sender.DrainAsync();

        Assert.Empty(await receiver.DrainAsync());
        Assert.Equal(1, hub.Gate.Counters.Traversal.Dropped(RelayDrop.NoReceiver));
    }

    [Fact]
    public async Task New_connection_takes_over_a_channel_end_and_keeps_it_when_the_old_one_unbinds()
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer left = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Left), old = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);
        using RelayPeer moved = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);
        await old.SendAsync(RelayFrame.Unbind(Right));
        await old.DrainAsync();

        await left.SendAsync(RelayPeer.Data(Right));

        Assert.Equal(RelayPeer.Data(Right), await moved.ReceiveAsync());
        Assert.Empty(await old.DrainAsync());
    }

    [Fact]
    public async Task Plaintext_is_never_forwarded_even_after_a_DTLS_record()
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer left = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Left), right = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);

        await left.SendAsync((byte[])[.. RelayPeer.Data(Right), .. """{"type":"gossip","content":"in the clear"}"""u8]);

        Assert.Contains("only ICE checks and DTLS", await left.ClosedAsync(), StringComparison.Ordinal);
        Assert.Empty(await right.DrainAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("09")]
    [InlineData("0201")]
    [InlineData("0167")]
    [InlineData("04000000000000000000000000000000010000ff")]
    public async Task A_malformed_frame_closes_the_connection(string hex)
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer peer = await RelayPeer.JoinAsync(hub.Urls[0], "gaming");

        await peer.SendAsync(Convert.FromHexString(hex));

        Assert.Equal("malformed frame", await peer.ClosedAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData(On + "relay.enabled = off")]
    public async Task A_hub_without_a_relay_refuses_it_and_does_not_declare_it(string settings)
    {
        await using HubServer hub = await TestHub.StartAsync(settings);
        await using HubClient client = await HubClient.OpenAsync(hub, HubClient.Name(1));

        Assert.Equal(403, await StatusAsync(hub));
        Assert.DoesNotContain(Capabilities.Relay, (await client.ExpectAsync("connected"))["data"]!["hub"]!["capabilities"]!.Values<string>());
    }

    [Theory]
    [InlineData(null, 401)]
    [InlineData("another-token-of-the-same-length", 401)]
    [InlineData(Token, 101)]
    public async Task The_relay_needs_the_token_of_the_hub(string? token, int status)
    {
        await using HubServer hub = await TestHub.StartAsync(On, services => services.AddPeerPigeonHubTokens([Token]));

        Assert.Equal(status, await StatusAsync(hub, token));
    }

    [Fact]
    public async Task The_relay_serves_only_networks_that_admit_the_client()
    {
        await using HubServer hub = await TestHub.StartAsync(On, services => services.AddPeerPigeonHubAdmission<OnlyGaming>());
        using RelayPeer admitted = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Left);
        using RelayPeer refused = (await RelayPeer.OpenAsync(hub.Urls[0])).Peer;

        await refused.SendAsync(RelayFrame.Hello(NetworkName.Parse("work")));

        Assert.Equal("not for you", await refused.ClosedAsync());
    }

    [Fact]
    public async Task A_ban_closes_open_connections_and_refuses_new_ones()
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer peer = await RelayPeer.JoinAsync(hub.Urls[0], "gaming");

        hub.Gate.Ban(RelayPeer.Id);

        Assert.Equal("Banned", await peer.ClosedAsync());
        Assert.Equal(403, await StatusAsync(hub));
    }

    [Fact]
    public async Task Relay_connections_have_their_own_limit_and_do_not_count_as_sessions()
    {
        await using HubServer hub = await TestHub.StartAsync(
            On + "relay.connections-per-address = 1, limits { own-machine = on, connections-per-address = 1 }");
        using RelayPeer peer = await RelayPeer.JoinAsync(hub.Urls[0], "gaming");

        Assert.Equal(429, await StatusAsync(hub));
        Assert.Equal(1, hub.Gate.Counters.Of(Refusal.RelayConnections));
        await using HubClient session = await HubClient.JoinAsync(hub, HubClient.Name(1), "gaming");
    }

    [Fact]
    public async Task Flood_is_throttled_while_other_channels_and_signaling_continue()
    {
        await using HubServer hub = await TestHub.StartAsync(On + "relay { rate-per-address = 16KiB, rate = 16KiB }");
        using RelayPeer left = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Left), right = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);
        using RelayPeer flooder = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", 20, 21);

        // Minutes of traffic at this rate, so the flood is still waiting when the test ends.
        Task flood = Task.Run(async () =>
        {
            for (var i = 0; i < 300; i++)
                await flooder.SendAsync(RelayPeer.Data(21, bytes: 8_000));
        });
        for (var received = 0; hub.Gate.Counters.Traversal.RelayThrottled == 0; received++)
            Assert.NotEmpty(await flooder.ReceiveAsync());
        await left.SendAsync(RelayPeer.Data(Right));
        await using HubClient session = await HubClient.JoinAsync(hub, HubClient.Name(1), "gaming");

        Assert.Equal(RelayPeer.Data(Right), await right.ReceiveAsync());
        Assert.InRange(hub.Gate.Counters.Traversal.RelayBytes, 1, 200 * 8_000);
        flooder.Dispose();
        await Task.WhenAny(flood);
    }

    [Fact]
    public async Task A_receiver_that_does_not_read_loses_frames_and_does_not_block_its_sender()
    {
        await using HubServer hub = await TestHub.StartAsync(On + "relay.rate = 1GiB");
        using RelayPeer left = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Left), right = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", Right);

        for (var sent = 0; sent < 10_000 && hub.Gate.Counters.Traversal.Dropped(RelayDrop.SlowReceiver) == 0; sent++)
            await left.SendAsync(RelayPeer.Data(Right, bytes: 16_000));

        Assert.Empty(await left.DrainAsync());
        Assert.NotEqual(0, hub.Gate.Counters.Traversal.Dropped(RelayDrop.SlowReceiver));
    }

    [Fact]
    public async Task A_hub_that_stops_closes_its_relay_connections()
    {
        await using HubServer hub = await TestHub.StartAsync(On);
        using RelayPeer peer = await RelayPeer.JoinAsync(hub.Urls[0], "gaming");

        await hub.Gate.StopAsync();

        Assert.Equal("Server shutting down", await peer.ClosedAsync());
    }

    private static async Task<int> StatusAsync(HubServer hub, string? token = null)
    {
        (RelayPeer peer, int status) = await RelayPeer.OpenAsync(hub.Urls[0], token);
        peer.Dispose();
        return status;
    }

    internal sealed class OnlyGaming : IHubAdmission
    {
        public ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop) => new(HubVerdict.Admitted);

        public ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop) =>
            new(network.Value == "gaming" ? HubVerdict.Admitted : HubVerdict.Forbidden("not for you"));
    }
}
