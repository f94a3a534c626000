using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Lan;

/// <summary>A world in virtual time with tills that use LAN discovery.</summary>
internal sealed class LanWorld(ulong seed = 1, string settings = "") : IDisposable
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    public TestWorld World { get; } = new(Seeds.Of(seed), settings);

    public TestPeer Till(Action<MeshOptions>? configure = null, string lan = "lan", bool usesHub = true) => World.AddPeerInLan(
        lan,
        mesh =>
        {
            (mesh.NetworkName, mesh.LanDiscovery) = ("chain", true);
            configure?.Invoke(mesh);
        },
        usesHub);

    public TestPeer[] Tills(int count, Action<MeshOptions>? configure = null, string lan = "lan") =>
        [.. Enumerable.Range(0, count).Select(_ => Till(configure, lan))];

    /// <summary>Waits until each of the peers has a link and knows the first, and checks that the first answers their requests.</summary>
    public void WaitUntilConnected(TimeSpan within, params TestPeer[] peers)
    {
        IAsyncDisposable handler = peers[0].Mesh.Handle<int, int>("double", (number, _) => Task.FromResult(2 * number));
        World.WaitUntil(
            () => peers.All(peer => peer.Mesh.GetStatus().ConnectedCount > 0
                && (peer == peers[0] || peer.Mesh.GetMembers().Members.Any(member => member.PeerId == peers[0].Id && !member.IsSuspected))),
            within);
        World.Advance(5 * Second);      // for the announcement of the handler
        foreach (TestPeer peer in peers[1..])
            Assert.Equal(42, World.Run(() => peer.Mesh.AskAsync<int>(To.Peer(peers[0].Id), "double", 21)));
        World.Run(() => handler.DisposeAsync().AsTask());
    }

    public void Dispose() => World.Dispose();
}
