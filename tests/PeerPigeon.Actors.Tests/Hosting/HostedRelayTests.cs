using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Real links on loopback. With <c>relay = always</c> a peer has no direct path, as behind a firewall that blocks UDP.</summary>
[Trait("Tier", "Commit")]
public sealed class HostedRelayTests
{
    private const string Relaying = "nat-traversal = on";
    private const string NoDirectPath = "links = [webrtc], webrtc.relay = always";

    [Fact]
    public async Task A_link_without_a_direct_path_is_relayed_and_survives_a_restart_of_the_hub()
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync(Relaying);
        network.Settings = NoDirectPath;
        IPeerPigeonMesh alice = HostedNetwork.Of(await network.HostAsync()), bob = await network.JoinAsync(alice);
        Task<PeerUnlinked> unlinked = HostedNetwork.Next<PeerUnlinked>(handler => alice.PeerDisconnected += handler);
        Assert.True((await ExchangeAsync(alice, bob, "before")).Verified);
        Assert.Equal(("webrtc", "relay"), (alice.GetPeers()[0].Link, alice.GetPeers()[0].Path));
        Assert.True(alice.GetPeers()[0].RttMs > 0);

        await network.RestartHubAsync();
        await ExchangeAsync(bob, alice, "after");

        Assert.False(unlinked.IsCompleted);
    }

    [Fact]
    public async Task Members_of_a_private_network_link_through_the_relay()
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync(Relaying);
        network.Settings = NoDirectPath;
        string key = NetworkKey.Create().ToText();
        IPeerPigeonMesh alice = HostedNetwork.Of(await network.HostAsync(mesh => mesh.NetworkKey = key));
        IPeerPigeonMesh bob = HostedNetwork.Of(await network.HostAsync(mesh => mesh.NetworkKey = key));

        await ExchangeAsync(alice, bob, "secret");

        // The router learns of a link before the list of peers does, so a message can arrive first.
        using CancellationTokenSource hung = new(HostedNetwork.HangGuard);
        while (bob.GetPeers().Count == 0)
            await Task.Delay(10, hung.Token);
        Assert.Equal("relay", bob.GetPeers()[0].Path);
    }

    [Theory]
    [InlineData("webrtc")]
    [InlineData("direct")]
    public async Task A_link_with_a_direct_path_shows_it_with_its_round_trip(string kind)
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync(Relaying);
        network.Settings = $"""links = [{kind}], webrtc.bind = "127.0.0.1" """;
        IPeerPigeonMesh alice = HostedNetwork.Of(await network.HostAsync());
        await network.JoinAsync(alice);

        // No event announces a path or a measurement.
        using CancellationTokenSource hung = new(HostedNetwork.HangGuard);
        while (alice.GetPeers() is not [{ Path: "direct", RttMs: not null }])
            await Task.Delay(10, hung.Token);

        Assert.Equal(kind, alice.GetPeers()[0].Link);
    }

    [Fact]
    public async Task A_failed_handshake_is_explained_and_the_next_kind_of_link_is_tried()
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        network.Settings = "links = [webrtc, direct], webrtc { relay = always, handshake-timeout = 3 s }";
        IPeerPigeonMesh alice = HostedNetwork.Of(await network.HostAsync());
        TaskCompletionSource<MeshStatusChanged> reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        alice.StatusChanged += (_, change) => _ = change.ErrorCode == MeshErrors.PeerUnreachable && reported.TrySetResult(change);

        IPeerPigeonMesh bob = await network.JoinAsync(alice);

        UnreachablePeer peer = Assert.Single((await reported.Task.WaitAsync(HostedNetwork.HangGuard)).Status.UnreachablePeers);
        Assert.Equal(bob.PeerId, peer.PeerId);
        Assert.Equal("this peer uses no direct path (peerpigeon.webrtc.relay = always); the hub has no relay", peer.Cause);
        Assert.StartsWith("allow direct paths with peerpigeon.webrtc.relay = auto", peer.Remedy, StringComparison.Ordinal);
        Assert.Equal("direct", alice.GetPeers()[0].Link);
    }

    [Fact]
    public async Task Direct_links_on_a_wildcard_address_advertise_the_addresses_of_the_machine()
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        network.Settings = """direct.listen = ["http://0.0.0.0:0"]""";
        IPeerPigeonMesh alice = HostedNetwork.Of(await network.HostAsync()), bob = await network.JoinAsync(alice);

        await ExchangeAsync(alice, bob, "hello");
    }

    private static async Task<MeshMessage> ExchangeAsync(IPeerPigeonMesh from, IPeerPigeonMesh to, string text)
    {
        Task<MeshMessage> received = HostedNetwork.Next<MeshMessage>(handler => to.MessageReceived += handler);
        await from.SendMessageAsync(text).WaitAsync(HostedNetwork.HangGuard);
        MeshMessage message = await received.WaitAsync(HostedNetwork.HangGuard);
        Assert.Equal(text, (string?)message.Content);
        return message;
    }
}
