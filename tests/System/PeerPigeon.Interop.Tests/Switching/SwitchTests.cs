using PeerPigeon.Transport;

namespace PeerPigeon.Interop.Tests;

/// <summary>
/// Changing the network on PeerPigeon 1.1.3's own server, which keeps one network and one socket per id and cleans up by id
/// (docs/internals/wire-protocol.md, "Defects of 1.1.3's hub"): the one sequence that works, and the short cuts that do not.
/// </summary>
public sealed class SwitchTests(OriginalHub hub) : IClassFixture<OriginalHub>
{
    /// <summary>How long to wait before concluding that a message will not arrive. Delivery takes a few milliseconds.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1);

    /// <summary>The delay after closing the old socket, because the server does not signal when it has cleaned up.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(500);

    // Every test has networks of its own, since all share one server.
    private readonly string _home = $"home-{Guid.NewGuid():n}";
    private readonly string _global = $"global-{Guid.NewGuid():n}";
    private readonly string _id = RawPeer.NewId();

    [Fact]
    public async Task Goodbye_close_pause_and_reconnect_move_a_peer_to_another_network()
    {
        await using RawPeer homePeer = await RawPeer.JoinAsync(hub.Address, _home);
        await using RawPeer before = await EnterAsync(_home);
        await before.GoodbyeAsync(_home);
        await before.CloseAsync();
        await before.Closed;
        await Task.Delay(Settling);
        await using RawPeer moved = await RawPeer.ConnectAsync(hub.Address, _id);
        await moved.AnnounceAsync(_global);

        await homePeer.ExpectAsync("goodbye", message => (string?)message["fromPeerId"] == _id);
        Assert.True(await IsDiscoveredInAsync(_global));
        await ReceivesAsync(moved, _global);
        Assert.False(await IsDiscoveredInAsync(_home));
        await ReceivesNothingAsync(moved, _home);

        // Switching back works too, any number of times.
        await moved.GoodbyeAsync(_global);
        await moved.CloseAsync();
        await moved.Closed;
        await Task.Delay(Settling);
        await using RawPeer back = await EnterAsync(_home);
        await ReceivesAsync(back, _home);
        Assert.False(await IsDiscoveredInAsync(_global));
    }

    [Fact]
    public async Task Announcing_again_on_the_same_socket_leaves_a_stale_entry_in_the_old_network()
    {
        await using RawPeer peer = await EnterAsync(_home);
        await peer.AnnounceAsync(_global);
        await peer.PingAsync();
        await ReceivesAsync(peer, _global);
        Assert.True(await IsDiscoveredInAsync(_home));
        await ReceivesNothingAsync(peer, _home);

        await peer.GoodbyeAsync(_global);
        await peer.CloseAsync();
        await peer.Closed;
        await Task.Delay(Settling);
        await using RawPeer again = await EnterAsync(_global);
        Assert.True(await IsDiscoveredInAsync(_home));      // the stale entry stays until the server restarts
    }

    [Fact]
    public async Task Goodbye_and_announcing_again_on_the_same_socket_leaves_the_peer_unreachable()
    {
        await using RawPeer peer = await EnterAsync(_home);
        await peer.GoodbyeAsync(_home);
        await peer.AnnounceAsync(_global);
        Assert.False(await IsDiscoveredInAsync(_global));
        await ReceivesNothingAsync(peer, _global);
    }

    [Fact]
    public async Task A_second_socket_beside_the_first_is_refused()
    {
        await using RawPeer first = await EnterAsync(_home);
        await using RawPeer second = await RawPeer.ConnectAsync(hub.Address, _id);
        Assert.Equal((1008, "Peer already connected"), await second.Closed);
        await ReceivesAsync(first, _home);
    }

    [Fact]
    public async Task A_second_socket_after_goodbye_is_lost_when_the_first_one_closes()
    {
        await using RawPeer witness = await RawPeer.JoinAsync(hub.Address, _global);
        await using RawPeer homePeer = await RawPeer.JoinAsync(hub.Address, _home);
        await using RawPeer first = await EnterAsync(_home);
        await first.GoodbyeAsync(_home);
        await homePeer.ExpectAsync("peer-disconnected");
        await using RawPeer second = await EnterAsync(_global);
        await ReceivesAsync(second, _global);

        await first.CloseAsync();
        await LostAsync(witness, second);
    }

    [Fact]
    public async Task Socket_opened_immediately_is_lost_when_the_old_one_finishes_closing()
    {
        await using RawPeer witness = await RawPeer.JoinAsync(hub.Address, _global);
        await using RawPeer first = await RawPeer.ConnectAsync(hub.Address, _id, reads: false);
        await first.AnnounceAsync(_home);
        await first.CloseAsync();      // the server's close handshake stays pending until this client completes it
        await using RawPeer second = await AcceptedAsync();
        await second.AnnounceAsync(_global);
        await second.PingAsync();
        await ReceivesAsync(second, _global);

        first.Abort();
        await LostAsync(witness, second);
    }

    [Fact]
    public async Task Closing_without_goodbye_sends_the_old_network_only_peer_disconnected()
    {
        await using RawPeer homePeer = await RawPeer.JoinAsync(hub.Address, _home);
        await using RawPeer peer = await EnterAsync(_home);
        await peer.CloseAsync();
        await homePeer.ExpectAsync("peer-disconnected", message => (string?)message["data"]!["peerId"] == _id);
        await homePeer.PingAsync();
        Assert.False(homePeer.HasReceived("goodbye", _id));
    }

    [Fact]
    public async Task Listing_networks_on_a_legacy_hub_fails_with_an_explanation()
    {
        using WebSocketSignalingConnector connector = new();
        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(() => connector.ListNetworksAsync(hub.Address, default));
        Assert.Contains("1.1.3", refused.Message, StringComparison.Ordinal);
    }

    private async Task<RawPeer> EnterAsync(string network)
    {
        RawPeer peer = await RawPeer.ConnectAsync(hub.Address, _id);
        await peer.AnnounceAsync(network);
        await peer.PingAsync();
        return peer;
    }

    // The server may not have read the first one's close frame yet, and then refuses the second.
    private async Task<RawPeer> AcceptedAsync()
    {
        for (var attempt = 0; attempt < 100; attempt++)
        {
            RawPeer peer = await RawPeer.ConnectAsync(hub.Address, _id);
            try
            {
                await peer.ExpectAsync("connected");
                return peer;
            }
            catch (TimeoutException)
            {
                Assert.Equal((1008, "Peer already connected"), await peer.Closed);
                await peer.DisposeAsync();
            }
        }

        throw new InvalidOperationException("the server refused the second socket a hundred times");
    }

    // Asserts that the peer's socket is open, but that it can no longer be discovered or reached.
    private async Task LostAsync(RawPeer witness, RawPeer lost)
    {
        await witness.ExpectAsync(
            "peer-disconnected", message => ((string?)message["data"]!["peerId"], (string?)message["networkName"]) == (_id, _global));
        await ReceivesNothingAsync(lost, _global);
        Assert.False(await IsDiscoveredInAsync(_global));
    }

    private async Task<bool> IsDiscoveredInAsync(string network)
    {
        await using RawPeer newcomer = await RawPeer.JoinAsync(hub.Address, network);
        return newcomer.HasReceived("peer-discovered", _id);
    }

    private async Task ReceivesAsync(RawPeer peer, string network)
    {
        await using RawPeer caller = await CallAsync(network);
        await peer.ExpectAsync("offer", message => (string?)message["fromPeerId"] == caller.Id);
    }

    private async Task ReceivesNothingAsync(RawPeer peer, string network)
    {
        await using RawPeer caller = await CallAsync(network);
        await Assert.ThrowsAsync<TimeoutException>(() => peer.ExpectAsync("offer", message => (string?)message["fromPeerId"] == caller.Id, Silence));
    }

    // When this returns, the server has either forwarded or dropped the offer.
    private async Task<RawPeer> CallAsync(string network)
    {
        RawPeer caller = await RawPeer.JoinAsync(hub.Address, network);
        await caller.OfferAsync(_id, network, "v=0 offer");
        await caller.PingAsync();
        return caller;
    }
}
