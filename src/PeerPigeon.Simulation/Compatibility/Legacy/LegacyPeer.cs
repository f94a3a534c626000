using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Simulates a PeerPigeon 1.1.3 peer in a browser: the greater id offers, offers from smaller ids are refused, gossip is flooded, a periodic loop
/// keeps a minimum of links, only a goodbye ends a link, and there is no fallback (docs/internals/wire-protocol.md, "Making a link" and "Gossip").
/// </summary>
/// <remarks>
/// It uses and announces in-memory links in place of WebRTC, so that both sides have a transport in common. Media, streams and crypto are left out,
/// because they do not affect network membership.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A transport ends with its network; disposing it would say goodbye, which a crash must not.")]
public sealed class LegacyPeer : Participant
{
    private static readonly TimeSpan FloorLoop = TimeSpan.FromSeconds(4), CleanupLoop = TimeSpan.FromSeconds(30);

    private readonly LegacyTimers _timers;
    private readonly LegacySignaling _signaling;
    private readonly LegacyLinks _links;
    private readonly LegacyDiscovery _discovery;
    private readonly LegacyGossip _gossip;
    private ILinkTransport _transport;

    internal LegacyPeer(SimulatedWorld world, int index, PeerId id, NetworkName network, SimulatedHub hub, Random random)
        : base(world, index, id, network, hub)
    {
        _timers = new(this);
        _signaling = new(this, _timers, isLinked: () => _links!.HasOpen);
        _links = new(id, network, _signaling) { Transport = CreateTransport() };
        _discovery = new(id, _links, _timers, random);
        Records = new(this, _links);
        _gossip = new(this, _links, Records, random);
        _signaling.Received += Receive;
        Incarnation = world.NextIncarnation();
    }

    /// <inheritdoc />
    public override NetworkName Active => Home;

    /// <summary>Its records.</summary>
    internal LegacyRecords Records { get; }

    /// <summary>Connects, or connects again.</summary>
    public void Join()
    {
        if (IsUp)
            return;
        IsUp = true;
        _signaling.Connect();
        _timers.Repeat(FloorLoop, _discovery.KeepFloor);
        _timers.Repeat(CleanupLoop, () =>
        {
            _discovery.RemoveExpired();
            _gossip.RemoveExpired();
        });
    }

    /// <summary>As <c>disconnect()</c>: goodbye, the socket, then the links.</summary>
    public void Leave()
    {
        if (!IsUp)
            return;
        _signaling.Leave();
        _links.DropAll("mesh disconnected");
        Reset();
    }

    /// <summary>Simulates a crash of the browser tab, without a goodbye.</summary>
    public void Crash()
    {
        if (!IsUp)
            return;
        World.Links.Crash(_transport);
        Hub.Signaling.Crash(Id);
        Died();
        _links.Transport = CreateTransport();
        Records.Clear();
        Reset();
    }

    /// <summary>Broadcasts a text to its network.</summary>
    internal void Broadcast(string text) => _gossip.Broadcast(text);

    private void Receive(SignalMessage message)
    {
        switch (message.Kind)
        {
            case SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _):
                _discovery.Discover(found.PeerId);
                break;
            case SignalKind.Announce when message.From is { } announced:
                _discovery.Discover(announced);
                break;
            case SignalKind.Goodbye when message.From is { } leaving:
                _discovery.Forget(leaving);
                break;
            case SignalKind.Offer when message.From is { } offering:
                _links.TakeOffer(offering, message.Data);
                break;
            case SignalKind.Answer when message.From is { } answering:
                _links.TakeAnswer(answering, message.Data);
                break;
            case SignalKind.ConnectionRejected when message.From is { } rejecting:
                _discovery.TakeRejection(rejecting);
                break;
        }
    }

    [MemberNotNull(nameof(_transport))]
    private TappedTransport CreateTransport()
    {
        _transport = World.Links.CreateTransport(Id, namesAttempts: false);
        return new(World, this, _transport);
    }

    private void Reset()
    {
        IsUp = false;
        Incarnation = World.NextIncarnation();
        _signaling.Clear();
        _links.Clear();
        _discovery.Clear();
        _gossip.Clear();
    }
}
