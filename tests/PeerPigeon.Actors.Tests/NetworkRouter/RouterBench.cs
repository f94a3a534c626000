using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture for one router with fake links. It records sent frames, deliveries and messages to the network actor.</summary>
internal sealed class RouterBench : IDisposable, IFrameOwner
{
    private readonly Dictionary<PeerId, Probe> _links = [];
    private readonly NetworkMemory _memory;
    private FakeLinks _table;
    private int _unreleased;

    /// <summary>The capabilities of native peers.</summary>
    public static ImmutableArray<string> Understood { get; } = [Capabilities.Topology, Capabilities.Members, Capabilities.Dht, Capabilities.Routing];

    public RouterBench(string settings = "")
    {
        Actors = new(settings);
        Application = Actors.NewProbe();
        _memory = new(Actors.Mesh.Settings.Router, Actors.Time.Now);
        _table = new(table => Actors.Tell(Router!, table));
        (Router, Network) = Start();
    }

    public VirtualActors Actors { get; }

    public IActorRef Router { get; private set; }

    public Probe Application { get; }

    public Probe Network { get; private set; }

    /// <summary>The number of received frames that have not been released.</summary>
    public int Unreleased => _unreleased;

    public IEnumerable<GossipFrame> Delivered => Application.All<NetworkRouterProtocol.Deliver>().Select(deliver => deliver.Frame);

    /// <summary>Simulates leaving and rejoining the network: starts a new router without links.</summary>
    public void Return()
    {
        _links.Clear();
        _table = new(table => Actors.Tell(Router!, table));
        (Router, Network) = Start();
    }

    public void Link(PeerId peer, bool isNative = true, params string[] more) => Link(peer, isNative, isSealed: false, more);

    /// <summary>Adds a sealed link to a native peer.</summary>
    public void LinkSealed(PeerId peer, params string[] more) => Link(peer, isNative: true, isSealed: true, more);

    private void Link(PeerId peer, bool isNative, bool isSealed, string[] more)
    {
        _links[peer] = Actors.NewProbe();
        _table.Open(peer, _links[peer].Ref, isSealed);
        if (isNative)
            _table.Identify(peer, [.. Understood, .. more]);
    }

    /// <summary>Adds a link to a native peer that supports lazy gossip.</summary>
    public void LinkGossip(PeerId peer)
    {
        Link(peer, isNative: false);
        _table.Identify(peer, [.. Understood, Capabilities.LazyGossip]);
        Forget(peer);
    }

    public void Unlink(PeerId peer) => _table.Close(peer);

    /// <summary>Lists members that have announced no support for encryption.</summary>
    public void ListWithoutEncryption(params (PeerId Id, bool IsProven)[] members)
    {
        IEnumerable<MemberFact> facts = members.Select(member =>
            new MemberFact(member.Id, RingPosition.OfPeer(member.Id), Understood, Agent: null, IsSuspected: false, member.IsProven, Incarnation: 1));
        Actors.Tell(Router, new MembersProtocol.MembersChanged([.. facts], Estimate: members.Length + 1));
    }

    public IReadOnlyList<GossipFrame> SentTo(PeerId peer) =>
        [.. DataTo(peer).Where(frame => frame.Gossip is not null).Select(frame => frame.Gossip!)];

    public IReadOnlyList<LinkControl> ControlSentTo(PeerId peer) =>
        [.. DataTo(peer).Where(frame => frame.Control is not null).Select(frame => frame.Control!)];

    /// <summary>Discards the frames recorded for the peer so far.</summary>
    public void Forget(PeerId peer) => _links[peer].Messages.Clear();

    public void Notice(PeerId from, LinkControl notice) => Tell(new NetworkRouterProtocol.TakeNotice(from, notice));

    public string TextTo(PeerId peer) => System.Text.Encoding.UTF8.GetString(_links[peer].Only<RemotePeerProtocol.SendFrame>().Utf8.Span);

    public void Arrive(string json, PeerId via)
    {
        GossipFrame frame = Frames.Read(json);
        _unreleased++;
        Tell(new NetworkRouterProtocol.RouteFrame(frame, via, new(frame.Utf8, isBinary: false, this)));
    }

    /// <summary>The neighbour confirms that it has accepted the frame.</summary>
    public void Take(PeerId neighbour, GossipFrame frame) => Tell(new NetworkRouterProtocol.FrameTaken(neighbour, frame.Id));

    public void TakeAll(PeerId neighbour)
    {
        foreach (GossipFrame frame in SentTo(neighbour))
            Take(neighbour, frame);
    }

    public Probe Tell(NetworkRouterProtocol.ICommand command)
    {
        Probe asker = Actors.NewProbe();
        Actors.Tell(Router, command, asker);
        return asker;
    }

    public Probe Broadcast(string text) =>
        Tell(new NetworkRouterProtocol.PublishBroadcast(Subtypes.Chat, RawJson.FromString(text), SendOptions.Default));

    public Probe Direct(PeerId to, string text) => Tell(new NetworkRouterProtocol.PublishDirect(to, RawJson.FromString(text), SendOptions.Default));

    public void Advance(double seconds) => Actors.Time.Advance(TimeSpan.FromSeconds(seconds));

    public void OnReleased(InboundFrame frame) => _unreleased--;

    public void Dispose() => Actors.Dispose();

    private (IActorRef, Probe) Start() => Actors.StartBelow(NetworkRouterActor.Props(Actors.Mesh, VirtualActors.Team, Application.Ref, _memory));

    private IEnumerable<DataFrame> DataTo(PeerId peer)
    {
        IEnumerable<ReadOnlyMemory<byte>> sent = _links[peer].Messages.Select(message => message switch
        {
            RemotePeerProtocol.SendFrame send => send.Utf8,
            RemotePeerProtocol.SendForReceipt send => send.Utf8,
            _ => default,
        });
        foreach (ReadOnlyMemory<byte> utf8 in sent.Where(utf8 => !utf8.IsEmpty))
        {
            Assert.True(DataFrameCodec.TryDecode(utf8, ProtocolLimits.Default, out DataFrame? frame, out Rejection rejection), rejection.Detail);
            yield return frame;
        }
    }
}
