using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

/// <summary>A fixture with a small world into which tests inject violations, to prove that the checkers detect them.</summary>
public abstract class CheckerBench : IDisposable
{
    private readonly SimulationTrace _trace = new();
    private int _frames;

    private protected CheckerBench()
    {
        Context = new(new(Nodes: 4, Seed: 1), _trace);
    }

    private protected ScenarioContext Context { get; }

    protected SimulatedWorld World => Context.World;

    public void Dispose()
    {
        Context.Dispose();
        _trace.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected IEnumerable<string> Found(string checker) =>
        Context.Findings.All.Where(found => found.Violation.Checker == checker).Select(found => found.Violation.Detail);

    private protected void AssertFound(string checker, string what)
    {
        Context.World.Observers.Sample(World.Now);
        Assert.Contains(Found(checker), detail => detail.Contains(what, StringComparison.Ordinal));
    }

    private protected void AssertClean() => Assert.Empty(Context.Findings.All.Select(found => found.Violation));

    private protected SimulatedPeer Peer(string network, bool strict = false) => Context.AddPeer(network, TimeSpan.Zero, strict: strict);

    private protected static NetworkName Network(string name) => NetworkName.Parse(ScenarioContext.Name(name));

    private protected ReadOnlyMemory<byte> Frame(Participant sender, string network, string text = "hello") => GossipFrame.Create(
        FrameId.FromText($"frame {++_frames}"), Subtypes.Chat, RawJson.FromString(text), sender.Id, to: null, Network(network), timestamp: 0).Utf8;

    /// <summary>Reports a frame to the observers as received on a link of that network.</summary>
    private protected void Arrive(Participant sender, Participant receiver, string network, ReadOnlyMemory<byte> frame) =>
        World.Observers.LinkArrived(new(sender, receiver, Network(network), frame, IsBinary: false));

    /// <summary>Reports a frame to the observers as sent on a link of that network.</summary>
    private protected void Send(Participant sender, Participant receiver, string network, ReadOnlyMemory<byte> frame) =>
        World.Observers.LinkSent(new(sender, receiver, Network(network), frame, IsBinary: false));

    /// <summary>Reports a message to the observers as sent to or received from the hub.</summary>
    private protected void Tell(Participant peer, SignalMessage message, bool upward = false) =>
        World.Observers.HubMessage(peer.Hub, peer, upward, SignalCodec.Encode(message));

    private protected static SignalMessage Discovered(Participant peer, string network) => SignalMessage.Create(
        SignalKind.PeerDiscovered, RawJson.From(new JObject { ["peerId"] = peer.Id.ToString() }), fromSystem: true, network: Network(network));

    /// <summary>Reports a status change to the observers as if the mesh had raised it.</summary>
    private protected void Say(SimulatedPeer peer, Func<MeshStatus, MeshStatus> change) =>
        World.Observers.StatusChanged(peer, new(MeshStatusChange.Network, "planted", change(peer.Mesh.GetStatus())));

    private protected static string Text(ReadOnlyMemory<byte> utf8) => Encoding.UTF8.GetString(utf8.Span);
}
