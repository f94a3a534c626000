using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Peers that know several hubs, while those hubs stop and start.</summary>
[Trait("Tier", "Commit")]
public sealed class SeveralHubsTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);
    private readonly TestWorld _world = new(Seeds.Of(29));

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Peers_fail_over_to_the_next_hub_at_once_and_return_when_the_first_is_back()
    {
        TestHub first = _world.Hub, second = _world.AddHub("second");
        TestPeer[] peers = [Add(first, second), Add(first, second)];
        _world.WaitUntil(() => Array.TrueForAll(peers, peer => peer.Mesh.GetStatus().ConnectedCount == 1));
        int lost = 0;
        foreach (TestPeer peer in peers)
            peer.Mesh.PeerDisconnected += (_, _) => lost++;

        first.Crash();
        _world.Advance(2 * Second);
        Assert.All(peers, peer => Assert.Equal((true, second.Address), At(peer)));
        TestPeer newcomer = Add(first, second);
        _world.WaitUntil(() => newcomer.Mesh.GetStatus().ConnectedCount > 0, Minute);

        first.Start();
        _world.Advance(2 * Minute);
        Assert.All([.. peers, newcomer], peer => Assert.Equal((true, first.Address), At(peer)));
        Assert.Equal(0, lost);
    }

    [Fact]
    public void Peers_at_the_third_hub_move_to_the_second_while_the_first_stays_down()
    {
        TestHub first = _world.Hub, second = _world.AddHub("second"), third = _world.AddHub("third");
        first.Crash();
        second.Crash();
        TestPeer early = Add(first, second, third);
        _world.Advance(Minute);
        Assert.Equal((true, third.Address), At(early));

        second.Start();
        TestPeer late = Add(first, second, third);
        _world.Advance(3 * Minute);
        Assert.All([early, late], peer => Assert.Equal((true, second.Address), At(peer)));
        Assert.Equal(1, late.Mesh.GetStatus().ConnectedCount);

        first.Start();
        _world.Advance(2 * Minute);
        Assert.All([early, late], peer => Assert.Equal((true, first.Address), At(peer)));
    }

    [Fact]
    public void Peer_connected_to_an_explicit_hub_stays_with_it()
    {
        TestHub other = _world.AddHub("other");
        TestPeer peer = Add(_world.Hub);
        _world.Advance(Second);

        _world.Run(() => peer.Mesh.ConnectAsync(other.Address));
        _world.Advance(5 * Minute);
        Assert.Equal((true, other.Address), At(peer));
        other.Crash();
        _world.Advance(Minute);

        Assert.Equal((false, other.Address), At(peer));
    }

    [Fact]
    public void Reported_hub_address_omits_its_token()
    {
        TestPeer peer = _world.AddPeer(mesh => mesh.AutoConnect = false);
        List<string> told = [];
        peer.Mesh.StatusChanged += (_, change) => told.Add(change.Message);

        Task connecting = _world.Runtime.Begin(() => peer.Mesh.ConnectAsync(new("ws://nowhere.test/?access_token=secret")));
        _world.Advance(Minute);

        Assert.False(connecting.IsFaulted);
        Assert.Contains(told, text => text.Contains("ws://nowhere.test/", StringComparison.Ordinal));
        Assert.DoesNotContain(told, text => text.Contains("secret", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void While_there_is_no_hub_members_make_new_links_in_place_of_lost_ones(bool isPrivate)
    {
        string? key = isPrivate ? NetworkKey.Create(new Random(1)).ToText() : null;
        TestPeer[] peers = [.. Enumerable.Range(0, 12).Select(_ => _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "family";
            mesh.AllowGlobalFallback = false;
            mesh.SetSecrets(key);
        }))];
        _world.WaitUntil(() => Array.TrueForAll(peers, peer => peer.Mesh.GetMembers().Members.Length == 11));
        _world.Hub.Crash();
        _world.Advance(Minute);

        // Never remove a peer whose loss would partition the others, because the parts could not find each other again.
        List<TestPeer> left = [.. peers];
        while (left.Count > 6)
        {
            TestPeer gone = left.First(peer => AreConnected([.. left.Except([peer])]));
            left.Remove(gone);
            gone.Crash();
            _world.Advance(Minute);
        }

        _world.WaitUntil(() => left.TrueForAll(peer => peer.Mesh.GetStatus().ConnectedCount is >= 2 and <= 6));
        List<string> heard = [];
        foreach (TestPeer peer in left)
            peer.Mesh.MessageReceived += (_, message) => heard.Add($"{message.Content}");
        _world.Run(() => left[0].Mesh.SendMessageAsync("still here"));
        _world.Advance(Second);
        Assert.Equal(Enumerable.Repeat("still here", 5), heard);
    }

    private static bool AreConnected(TestPeer[] peers)
    {
        HashSet<PeerId> reached = [];
        Queue<TestPeer> next = new([peers[0]]);
        while (next.TryDequeue(out TestPeer? peer))
        {
            if (!reached.Add(peer.Mesh.PeerId))
                continue;
            PeerId[] neighbours = [.. peer.Mesh.GetPeers().Select(neighbour => neighbour.PeerId)];
            foreach (TestPeer neighbour in peers.Where(other => neighbours.Contains(other.Mesh.PeerId)))
                next.Enqueue(neighbour);
        }

        return reached.Count == peers.Length;
    }

    // Signaling without a hub needs a link. A neighbour that has not noticed a crash yet can evict the last one, and then only a hub helps.
    [Theory]
    [InlineData(29UL)]
    [InlineData(30UL)]
    [InlineData(31UL)]
    public void Only_peer_without_a_hub_replaces_lost_links_as_long_as_it_has_one(ulong seed)
    {
        using var world = new TestWorld(Seeds.Of(seed));
        TestHub first = world.Hub, second = world.AddHub("second");
        TestPeer lone = Add(world, first);
        var (links, wasIsolated) = (0, false);
        lone.Mesh.PeerConnected += (_, _) => links++;
        lone.Mesh.PeerDisconnected += (_, _) => wasIsolated |= --links == 0;
        TestPeer[] others = [.. Enumerable.Range(0, 9).Select(_ => Add(world, first, second))];
        world.WaitUntil(() => Array.TrueForAll(others, peer => peer.Mesh.GetMembers().Members.Length == 9));
        first.Crash();
        world.Advance(Minute);

        for (var i = 0; i < 5; i++)
        {
            wasIsolated = false;
            Neighbours()[0].Crash();
            world.Advance(5 * Minute);
            if (wasIsolated)
            {
                first.Start();
                world.Advance(5 * Minute);
                first.Crash();
                world.Advance(Minute);
            }

            // A peer keeps up to two links beyond its limit of three if they are not redundant.
            Assert.InRange(Neighbours().Length, 2, 5);
        }

        TestPeer[] Neighbours() => [.. others.Where(other => other.IsRunning && lone.Mesh.GetPeers().Any(link => link.PeerId == other.Id))];
    }

    [Fact]
    public void Preferred_hub_that_closes_every_connection_at_once_is_retried_with_backoff()
    {
        TestHub first = _world.Hub, second = _world.AddHub("second");
        TestPeer peer = Add(first, second);
        _world.Advance(Minute);
        first.Crash();
        ClosingHub closing = new();
        first.Connections.Listen(first.Address, closing);

        _world.Advance(60 * Minute);
        Assert.Equal((true, second.Address), At(peer));
        Assert.InRange(closing.Opened, 2, 12);
    }

    private static (bool Connected, Uri? Hub) At(TestPeer peer) => (peer.Mesh.GetStatus().Connected, peer.Mesh.GetStatus().SignalingUrl);

    private TestPeer Add(TestHub first, params TestHub[] others) => Add(_world, first, others);

    private static TestPeer Add(TestWorld world, TestHub first, params TestHub[] others) => world.AddPeer(mesh =>
    {
        mesh.NetworkName = "family";
        mesh.AllowGlobalFallback = false;
        mesh.SignalingUrl = first.Address;
        mesh.SignalingUrls = [.. others.Select(hub => hub.Address)];
    });

    private sealed class ClosingHub : IMemoryHub, IMemoryHubSession
    {
        public int Opened { get; private set; }

        public IMemoryHubSession Open(string? peerId, IMemoryHubSocket socket)
        {
            Opened++;
            socket.Close(1013, "try again later");
            return this;
        }

        public Task<ImmutableArray<NetworkListing>> ListNetworksAsync() => Task.FromResult(ImmutableArray<NetworkListing>.Empty);

        public ValueTask OnMessageAsync(ReadOnlyMemory<byte> utf8, bool isBinary) => default;

        public void OnActivity()
        {
            // Connections are closed at once.
        }

        public void OnClosed(int? code, string reason)
        {
            // Connections are closed at once.
        }
    }
}
