using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Demo;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Demo;

public class DemoScenarioTests
{
    private static readonly DemoPace AtOnce = new(TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero);
    private readonly DemoPeer[] _peers = [
        .. DemoScript.Roles.Select((role, i) => new DemoPeer(role.Name, role.Home, new FakeMesh("0123456789a"[i], role.Home.Value)))];

    /// <summary>Whether the last peer of an emptied network falls back.</summary>
    private bool FallsBack { get; set; } = true;

    public DemoScenarioTests()
    {
        foreach (DemoPeer peer in _peers)
        {
            FakeMesh mesh = Mesh(peer);
            _ = mesh.ConnectAsync(new("ws://hub"));
            mesh.Linked.AddRange(
                Members(peer).Select(other => new MeshPeer(other.Mesh.PeerId, peer.Home, "connected", "outgoing", "direct", 1, null, 0, 0)));
            mesh.OnSend = (text, _) => Task.FromResult(new SentMessage(Deliver(peer, Present(peer), text, direct: false), mesh.NetworkName));
            mesh.OnDirect = (to, text, _) => Task.FromResult(
                new SentDirectMessage(
                    Deliver(peer, _peers.Where(other => other.Mesh.PeerId == to), text, direct: true), peer.Home, Acknowledged: true));
            mesh.StatusChanged += (_, _) => Move();
        }
    }

    /// <summary>Peers that receive the messages of every network.</summary>
    private HashSet<string> Eavesdroppers { get; } = [];

    /// <summary>How many times a peer receives each message. The default is once.</summary>
    private Dictionary<string, int> Times { get; } = [];

    [Fact]
    public async Task Working_mesh_passes_every_step()
    {
        List<DemoStep> steps = await RunAsync();

        Assert.Equal(["join", "chat", "direct", "fallback", "return"], steps.Select(step => step.Name));
        Assert.All(steps, step => Assert.Empty(step.Faults));
    }

    [Fact]
    public async Task Message_leaked_to_another_network_is_reported_and_ends_the_scenario()
    {
        Eavesdroppers.Add("finn");

        List<DemoStep> steps = await RunAsync();

        Assert.Equal(["join", "chat"], steps.Select(step => step.Name));
        Assert.Contains("finn in work received 'hello, jo', which kim in global sent to its network", steps[^1].Faults);
    }

    [Theory]
    [InlineData(0, "ivy in family did not receive 'who picks up grandma?' from gina")]
    [InlineData(2, "ivy in family received 'who picks up grandma?' from gina 2 times")]
    public async Task Lost_or_duplicated_message_is_reported(int times, string fault)
    {
        Times["ivy"] = times;

        Assert.Contains(fault, (await RunAsync())[^1].Faults);
    }

    [Fact]
    public async Task Isolated_peer_is_reported()
    {
        foreach (DemoPeer peer in _peers.Where(peer => peer.Home.Value == "gaming"))
            Mesh(peer).Linked.RemoveAll(link => peer.Name == "cleo" || link.PeerId == _peers[2].Mesh.PeerId);

        Assert.Equal(["cleo in gaming is not linked with ada"], Assert.Single(await RunAsync()).Faults);
    }

    [Fact]
    public async Task Unacknowledged_direct_message_is_reported()
    {
        Mesh(_peers[0]).OnDirect = (_, _, _) => Task.FromException<SentDirectMessage>(
            new MeshException(MeshErrors.NotAcknowledged, "no answer in 10 s"));

        Assert.Equal(["ada could not send 'I saved you the good armour' to cleo: no answer in 10 s"], (await RunAsync())[^1].Faults);
    }

    [Fact]
    public async Task Missing_fallback_is_reported()
    {
        FallsBack = false;

        List<DemoStep> steps = await RunAsync();

        Assert.Equal("fallback", steps[^1].Name);
        Assert.Equal(["gina of family is in family and has no link in global, not in global; its fallback state is Home"], steps[^1].Faults);
    }

    private static FakeMesh Mesh(DemoPeer peer) => (FakeMesh)peer.Mesh;

    private IEnumerable<DemoPeer> Members(DemoPeer peer) => _peers.Where(other => other.Home == peer.Home && other != peer);

    private IEnumerable<DemoPeer> Present(DemoPeer peer) =>
        _peers.Where(other => other != peer && other.Mesh.NetworkName == peer.Mesh.NetworkName && other.Mesh.GetStatus().IsActive);

    // Simulates the fallback: a peer that is alone at home moves to global, and returns when another member is back.
    private void Move()
    {
        DemoPeer gina = _peers.First(peer => peer.Name == "gina");
        bool alone = !Members(gina).Any(other => other.Mesh.GetStatus().IsActive) && gina.Mesh.GetStatus().IsActive;
        if (!FallsBack || alone == gina.Mesh.IsUsingGlobalFallback || _peers.Any(peer => peer.Home == gina.Home && Mesh(peer).Calls.Count == 0))
            return;
        FakeMesh mesh = Mesh(gina);
        NetworkName network = alone ? NetworkName.Global : gina.Home;
        if (alone)
            mesh.Linked.Add(
                new(_peers.First(peer => peer.Name == "jo").Mesh.PeerId, NetworkName.Global, "connected", "outgoing", "direct", 1, null, 0, 0));
        mesh.Change(MeshStatusChange.Network, "moved", status => status with { NetworkName = network, IsInFallbackMode = alone });
    }

    private string Deliver(DemoPeer from, IEnumerable<DemoPeer> to, JToken content, bool direct)
    {
        string id = Mesh(from).NextId();
        foreach (DemoPeer peer in _peers.Where(peer => peer != from && (to.Contains(peer) || Eavesdroppers.Contains(peer.Name))))
        {
            for (int i = Times.GetValueOrDefault(peer.Name, 1); i > 0; i--)
                Mesh(peer).Receive(
                    new MeshMessage(from.Mesh.PeerId, content, from.Mesh.NetworkName, id, 1, 0, direct, Encrypted: false, Verified: true));
        }

        return id;
    }

    private async Task<List<DemoStep>> RunAsync()
    {
        List<DemoStep> steps = [];
        await foreach (DemoStep step in new DemoScenario(_peers, new DemoDeliveryChecker(_peers), AtOnce, TimeProvider.System)
            .RunAsync(CancellationToken.None))
            steps.Add(step);
        return steps;
    }
}
