using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Compatibility.Legacy;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Overlay.Links;
using PeerPigeon.Actors.Internal.Overlay.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors;

/// <summary>Manages the connection to one remote peer in one network: the handshake, the link, and all traffic on it.</summary>
/// <remarks>
/// A handshake may run while a link is open: a peer that lost its end of the link sends a new offer, and the new link replaces the old one. Frames
/// are decoded here, so that links are decoded in parallel; the router interprets the gossip.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RemotePeerActor : GuardedActor, IWithTimers
{
    private readonly MeshContext _mesh;
    private readonly RemoteEnd _remote;
    private readonly ILoggingAdapter _log;
    private readonly LinkHandshakes _handshakes;
    private readonly LinkOutput _output;
    private readonly LinkProbes _probes;
    private readonly LinkLagDetector _lag;
    private readonly RoundTripMeter _roundTrip;
    private readonly LegacyReceipts _receipts;
    private readonly InboundGossip _gossip;
    private readonly ControlFrames _controls;
    private readonly LegacyRecordFrames _records;
    private readonly MediaRenegotiation _media;
    private readonly OutgoingStreams _outgoing;
    private readonly IncomingStreams _incoming;
    private readonly OutgoingTransfers _transfers;
    private readonly TransferFrames _transferFrames;
    private readonly BinaryFrames _binary;
    private readonly FrameFragments _fragments;
    private readonly RosterGate? _gate;      // null unless the network is managed
    private readonly RosterWatch? _watch;
    private readonly bool _isOnDemand;
    private LinkEntry? _listed;

    /// <summary>Creates the actor without a handshake or a link.</summary>
    public RemotePeerActor(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router) : this(mesh, network, peer, router, ActorRefs.Nobody)
    {
    }

    private RemotePeerActor(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router, IActorRef streams)
    {
        _log = mesh.LogOf(Context);
        IActorRef parent = Context.Parent, self = Self;
        ActorClock clock = new(this, mesh.ClockOf(Context));
        _mesh = mesh;
        _isOnDemand = router.Equals(parent) && streams.Equals(parent);      // such a link has no router, so its owner takes all frames
        _remote = new(peer, network);
        _handshakes = new(mesh, _remote, Self, parent, _log);
        _output = new(mesh, _remote, router, clock, EndLink);
        _probes = new(mesh.Settings.Link.ProbeTimeout, _remote, _output, clock, EndLink);
        _probes.Overdue += () => parent.Tell(new ProbeOverdue(peer), self);
        _lag = new(_output.SendControl, clock, _output.OnBehind);
        _roundTrip = new(_output, clock);
        _output.Sent += OnSent;
        _receipts = new(mesh, _remote, _output, router, clock);
        _gossip = new(mesh, peer, router, clock);
        _controls = new(mesh.Ports.Key is not null, _remote, _output, OnPong, router, parent, EndLink);
        _records = new(mesh, _remote, _receipts, parent, _log);
        _media = new(mesh, _remote, _output, Self, clock, _log);
        _outgoing = new(mesh, _remote, _output, Self, clock);
        _incoming = new(mesh, _remote, _output, Self, parent, clock);
        _transfers = new(mesh.Settings.Stream, _remote, _output, self, clock, () => streams.Tell(new TransferProtocol.Released(), self));
        _transferFrames = new(_remote, _transfers, streams, self);
        _binary = new(mesh, peer, _incoming, _transferFrames, parent, _log, EndLink);
        _fragments = new(mesh.Counters);
        _output.Writable += _outgoing.Pump;
        _output.Writable += _transfers.Pump;
        if (mesh.ManagedIn(network) is { } managed)
        {
            _gate = new(mesh, managed, _remote, _handshakes, _output, clock, Attach, EndLink);
            _watch = RosterWatch.Start(managed, self);
        }
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        _gate?.Update();
        switch (message)
        {
            case LinkCallbacks.Arrived m when _gate?.TryTake(m) == true: break;
            case LinkCallbacks.Arrived m: OnArrived(m); break;
            case SendFrame { IsBroadcast: true } m: _output.SendBroadcast(m.Utf8); break;
            case BacklogFetched m: _output.OnBacklogFetched(m.IsBlocked); break;
            case SendFrame m: _output.Send(m.Utf8, m.IsControl); break;
            case SendPacket m: _output.Send(m.Utf8, isControl: false); break;
            case SendInFlow m: _output.Send(m.Flow, m.Frame, m.Classes); break;
            case SendBulk m: _output.SendBulk(m.Utf8); break;
            case SendForReceipt m: _receipts.Send(m.Utf8, m.Message); break;
            case MakeOffer m when _gate is { IsTransferring: true }: _handshakes.Command = m.Number; break;
            case MakeOffer m: _handshakes.Offer(m); break;
            case TakeOffer m: _handshakes.Answer(m); break;
            case TakeSignal m: _probes.OnSignal(); _handshakes.OnSignal(m); break;
            case AbandonHandshake m when _gate?.TryOutlast(m.Reason) == true: break;
            case AbandonHandshake m: _handshakes.Abandon(m.Reason); break;
            case LinkCallbacks.Emitted m: _handshakes.OnEmitted(m); break;
            case LinkCallbacks.Failed m: _handshakes.OnFailed(m); break;
            case LinkCallbacks.Opened m: OnOpened(m); break;
            case LinkCallbacks.Closed m: OnClosed(m); break;
            case CloseLink m: OnCloseLink(m); break;
            case LeaveLink: _output.Leave(); break;
            case SendBinary m: OnSendBinary(m); break;
            case TransferProtocol.SendBlock m: _transfers.Send(m); break;
            case TransferProtocol.Finish m: _transfers.Finish(m.Frame); break;
            case TransferProtocol.Reply m: _output.SendControl(m.Frame); break;
            case OpenStream { Transfer: { } transfer } m when _remote.SupportsTransfers || m.IsResumed: _transfers.Open(transfer, Sender); break;
            case OpenStream m: _outgoing.Open(m, Sender); break;
            case SendChunk m: _outgoing.Send(m, Sender); break;
            case EndStream m: _outgoing.End(m, Sender); break;
            case AbortStream m: _outgoing.Abort(m); _transfers.Finish(new LinkControl.TransferAbort(m.StreamId, m.Reason)); break;
            case RefuseStream m: _incoming.Refuse(m); break;
            case MediaRenegotiation.Answered m: _media.OnAnswered(m); break;
            case HandOver m: _output.SendControl(new LinkControl.Handover(m.Peers)); break;
            case TellLinks m: OnTellLinks(m); break;
            case Say m: _output.SendControl(m.Control); break;
            case Probe m: _probes.Probe(m.HasLeftHub, m.AllowsSlowLine); break;
            case RosterProtocol.Changed: break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the actor's <see cref="Akka.Actor.Props"/>.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router) =>
        ActorFactory<RemotePeerActor>.Props(() => new RemotePeerActor(mesh, network, peer, router));

    /// <summary>Creates the props of an actor that passes incoming transfers to a <see cref="StreamsActor"/>.</summary>
    internal static Props Props(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router, IActorRef streams) =>
        ActorFactory<RemotePeerActor>.Props(() => new RemotePeerActor(mesh, network, peer, router, streams));

    /// <inheritdoc />
    protected override void PostStop()
    {
        _watch?.Stop();
        _handshakes.Stop();
        _output.LeaveScheduler();
        // A neighbour forgets a peer that says it left. After a fault this peer is still a member and wants to reconnect, so it sends no goodbye.
        string reason = HasFailed || _mesh.Fault.IsSet ? LinkReasons.InternalFault : LinkReasons.LeftNetwork;
        EndTraffic(new LinkEnding(reason));
        if (reason == LinkReasons.LeftNetwork)
            _output.SendGoodbye(reason);
        _remote.Link?.Close(reason);
    }

    private void OnOpened(LinkCallbacks.Opened opened)
    {
        if (!_handshakes.IsCurrent(opened.Attempt))
        {
            opened.Link.Close("handshake was abandoned");
            return;
        }

        opened.Link.Start(new LinkCallbacks(Self, opened.Attempt));
        if (_gate is null)
            Attach(opened);
        else
            _gate.Begin(opened);
    }

    private void Attach(LinkCallbacks.Opened opened)
    {
        bool isOutgoing = _handshakes.Complete();
        if (_remote.Link is not null)
            Detach(new LinkEnding(LinkReasons.Replaced), isReplaced: true);
        _remote.Attach(opened.Attempt, opened.Link);
        _output.OnLinkOpened(_isOnDemand);
        Context.Parent.Tell(new LinkOpened(_remote.Id, opened.Link, isOutgoing));
        _roundTrip.Start(opened.Link is DirectLink direct ? direct.OnRoundTrip : null);
        if (_isOnDemand)
            _mesh.Counters.OnDemandLinks.Add(_listed = new(_remote.Id, Self, opened.Link, isOutgoing, _mesh.ClockOf(Context).UtcNow));
    }

    private void OnClosed(LinkCallbacks.Closed closed)
    {
        _gate?.OnClosed(closed);
        if (closed.Attempt == _remote.LinkNumber)
            EndLink(new LinkEnding(closed.Reason, LeftNetwork: closed.Reason == LinkReasons.LeftNetwork));
    }

    private void OnCloseLink(CloseLink command)
    {
        if (_remote.Link is null)
            return;
        if (command.Notify)
            _output.SendLast(new EvictionNotice(_mesh.Self, command.Reason).Encode());
        else
            _output.SendGoodbye(command.Reason);
        EndLink(new LinkEnding(command.Reason, OnPurpose: true));
    }

    private void EndLink(LinkEnding end)
    {
        _log.Debug("Link to {Peer} in {Network} ended: {Reason}", _remote.Id, _remote.Network, end.Reason);
        Detach(end, isReplaced: false);
    }

    private void Detach(LinkEnding end, bool isReplaced)
    {
        ILink link = _remote.Link!;
        link.Close(end.Reason);
        _output.LeaveScheduler();
        _remote.Detach();
        _probes.Stop();
        _lag.Stop();
        _binary.Clear();
        _fragments.Clear();
        _output.OnLinkEnded(isReplaced);
        EndTraffic(end);
        Context.Parent.Tell(new LinkClosed(_remote.Id, link.Kind, end.Reason, end.OnPurpose, end.LeftNetwork));
    }

    private void EndTraffic(LinkEnding end)
    {
        if (_listed is not null)
            _mesh.Counters.OnDemandLinks.Remove(_listed);
        _listed = null;
        _gossip.Flush();
        _incoming.BreakAll(end.Reason);
        _outgoing.BreakAll(end.Reason);
        _transferFrames.OnLinkEnded(end);
    }

    private void OnArrived(LinkCallbacks.Arrived arrived)
    {
        InboundFrame inbound = arrived.Frame;
        if (arrived.Attempt != _remote.LinkNumber)
        {
            inbound.Release();
            return;
        }

        _probes.OnReceived();
        if (!inbound.IsBinary)
            OnText(inbound, inbound.Payload.Length);
        else if (_binary.AwaitsFrame || _remote.Link is not { IsSealed: true } link)
            OnBinary(inbound);
        else if (PackedFrames.IsPacked(inbound.Payload.Span))
            OnWhole(inbound, link);
        else if (!FrameFragments.IsFragment(inbound.Payload.Span))
            OnBinary(inbound);
        else if (_fragments.Take(inbound, link.MaxFrameBytes) is { } whole)
            OnWhole(whole, link);
    }

    private void OnWhole(InboundFrame frame, ILink link)
    {
        if ((PackedFrames.IsPacked(frame.Payload.Span) ? _fragments.Unpack(frame, link.MaxFrameBytes) : frame) is { } text)
            OnText(text, frame.Payload.Length);
    }

    private void OnText(InboundFrame inbound, int wireBytes)
    {
        if (DataFrameCodec.TryDecode(inbound.Payload, ProtocolLimits.Default, out DataFrame? frame, out Rejection rejection))
            OnDecoded(frame, inbound, wireBytes);
        else
            OnMalformed(rejection, inbound);
    }

    private void OnBinary(InboundFrame inbound)
    {
        _mesh.Counters.Traffic.CountReceived(TrafficPurpose.Own, inbound.Payload.Length);
        if (_binary.AwaitsFrame || _remote.Link is not { IsSealed: true } || !SessionPacket.IsBinary(inbound.Payload.Span))
        {
            _binary.Take(inbound);
            return;
        }

        _roundTrip.OnTraffic();
        _gossip.TakePacket(inbound);
    }

    private void OnDecoded(DataFrame frame, InboundFrame inbound, int wireBytes)
    {
        _mesh.Counters.Traffic.CountReceived(FramePurpose.OfReceived(frame, _mesh.Self), wireBytes);
        if (frame.Control is not (LinkControl.Ping or LinkControl.Pong))
            _roundTrip.OnTraffic();
        if (frame.Kind == DataFrameKind.Gossip)
            _gossip.Take(frame.Gossip!, inbound);
        else if (frame.Control is LinkControl.Records records && _remote.Link is { IsSealed: true })
            _gossip.Take(records, inbound);
        else
        {
            OnFrame(frame);
            inbound.Release();
        }
    }

    private void OnSent(int bytes)
    {
        if (_remote.IsNative)
            _lag.OnSent(bytes);
        _roundTrip.OnTraffic();
    }

    private void OnPong(LinkControl.Pong pong)
    {
        _probes.OnPong(pong);
        _lag.OnPong(pong);
        _roundTrip.OnPong(pong);
        _output.OnPong(pong);
    }

    private void OnFrame(DataFrame frame)
    {
        switch (frame.Kind)
        {
            case DataFrameKind.Control when frame.Control is LinkControl.Roster roster:
                _gate?.Receive(roster);
                break;

            // Legacy records have no signature that the policy could be applied to.
            case DataFrameKind.Dht when _gate is not null:
                _mesh.Counters.Drop(DropReason.Forbidden);
                break;
            case DataFrameKind.Control when frame.Control is LinkControl.TransferData data:
                _binary.OnHeader(default, data);
                break;
            case DataFrameKind.Control when frame.Control is LinkControl.Transfer transfer:
                _transferFrames.Take(transfer);
                break;
            case DataFrameKind.Control:
                _controls.Take(frame.Control!);
                break;
            case DataFrameKind.Eviction:
                EndLink(new LinkEnding("evicted", OnPurpose: true));
                break;
            case DataFrameKind.Signaling or DataFrameKind.RenegotiationOffer:
                _media.Take(frame.Signal);
                break;
            case DataFrameKind.Dht:
                _records.Take(frame.Raw);
                break;
            case DataFrameKind.BootstrapKeepalive:
                break;
            case DataFrameKind.BinaryHeader or DataFrameKind.StreamChunk when frame.Binary is { } header:
                _binary.OnHeader(header, frame.Stream as StreamFrame.Chunk);
                break;
            case DataFrameKind.StreamAbort when _outgoing.TryRefuse((StreamFrame.Abort)frame.Stream!):
                break;
            case DataFrameKind.StreamInit or DataFrameKind.StreamChunk or DataFrameKind.StreamEnd or DataFrameKind.StreamAbort:
                _incoming.Take(frame.Stream!);
                break;
            default:
                _mesh.Counters.Drop(DropReason.UnknownType);
                break;
        }
    }

    private void OnMalformed(Rejection rejection, InboundFrame inbound)
    {
        _mesh.Counters.Traffic.CountReceived(TrafficPurpose.Upkeep, inbound.Payload.Length);
        _mesh.Counters.Drop(DropReason.Malformed);
        Context.Parent.Tell(new ScoringProtocol.Misbehaved(_remote.Id, Misbehaviour.Malformed));
        _log.Debug("Frame of {Bytes} bytes from {Peer} refused: {Reason}", inbound.Payload.Length, _remote.Id, rejection.Detail);
        inbound.Release();
    }

    private void OnSendBinary(SendBinary command)
    {
        if (_remote.Link is { } link && command.Bytes.Length > link.MaxFrameBytes)
        {
            Sender.Tell(new MeshProtocol.Refused(
                MeshErrors.TooLarge,
                $"{command.Bytes.Length} bytes exceed the limit of {link.MaxFrameBytes} at peer {_remote.Id}; split them, or send a stream"));
            return;
        }

        Sender.Tell(new BinaryTaken(_output.SendBinary(BinaryHeader.Encode(command.Bytes.Length), command.Bytes)));
    }

    // Sent only to native peers: a legacy peer gets no frames that it has not declared support for.
    private void OnTellLinks(TellLinks command)
    {
        _remote.MarkNative();
        _output.SendControl(new LinkControl.Hello(MeshContext.Agent, _mesh.Capabilities, command.Links, _mesh.Settings.Topology.MaxPeers));
    }
}
