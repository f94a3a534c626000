using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>The operator's list of connected peers.</summary>
public sealed class ConnectedPeersTests
{
    private static readonly string A = new('a', 40), B = new('b', 40), C = new('c', 40);

    [Fact]
    public async Task Newest_peers_are_listed_first_and_unlisted_networks_are_not_named()
    {
        await using HubServer hub = await TestHub.StartAsync();
        await using HubClient gamer = await HubClient.JoinAsync(hub, A, "gaming");
        await using HubClient hidden = await HubClient.ConnectAsync(hub, B);
        await hidden.AnnounceAsync("hidden", ",\"unlisted\":true");
        await hidden.PingAsync();
        await using HubClient silent = await HubClient.ConnectAsync(hub, C);

        IReadOnlyList<ConnectedPeer> peers = await hub.Gate.GetPeersAsync(10);
        Assert.Equal(
            [(C, null, false), (B, null, true), (A, "gaming", true)],
            peers.Select(peer => (peer.PeerId.ToString(), peer.NetworkName?.Value, peer.IsInNetwork)));
        Assert.Equal(PeerId.Parse(C), Assert.Single(await hub.Gate.GetPeersAsync(1)).PeerId);
        Assert.Empty(await hub.Gate.GetPeersAsync(0));
    }
}
