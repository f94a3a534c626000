using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Decodes the frames that arrive on an open link, and passes each to its consumer. Gossip goes to the router.</summary>
/// <remarks>Decoding happens here and not in the router, so that the links of a network are decoded in parallel.</remarks>
internal sealed class ReceivedFrames
{
    private readonly RemotePeerContext _context;
    private readonly MeshCounters _counters;
    private readonly RemoteEnd _remote;
    private readonly LinkHealth _health;
    private readonly LinkStreams _streams;
    private readonly RosterGate? _gate;
    private readonly InboundGossip _gossip;
    private readonly ControlFrames _controls;
    private readonly LegacyRecordFrames _records;
    private readonly BinaryFrames _binary;
    private readonly FrameFragments _fragments;

    /// <param name="gate">Null unless the network is managed.</param>
    public ReceivedFrames(RemotePeerContext context, LinkHealth health, LinkStreams streams, LegacyReceipts receipts, RosterGate? gate)
    {
        MeshContext mesh = context.Mesh;
        _context = context;
        _counters = mesh.Counters;
        _remote = context.Remote;
        _health = health;
        _streams = streams;
        _gate = gate;
        _gossip = new(mesh, _remote.Id, context.Router, context.Clock);
        _controls = new(hasKey: mesh.Ports.Key is not null, _remote, context.Output, health.OnPong, context.Router, context.Owner, context.EndLink);
        _records = new(mesh, _remote, receipts, context.Owner, context.Log);
        _binary = new(mesh, _remote.Id, streams.Incoming, streams.TransferFrames, context.Owner, context.Log, context.EndLink);
        _fragments = new(mesh.Counters);
        Media = new(mesh, _remote, context.Output, context.Self, context.Clock, context.Log);
    }

    public MediaRenegotiation Media { get; }

    public void Take(InboundFrame inbound)
    {
        _health.Probes.OnReceived();
        if (!inbound.IsBinary)
            OnText(inbound, inbound.Payload.Length);
        else if (_binary.AwaitsFrame || _remote.Link is not { IsSealed: true } link)
            OnApplicationBytes(inbound);
        else
            OnNativeBinary(inbound, link);
    }

    /// <summary>Discards the header or fragments of a frame whose rest will not arrive, because the link has ended.</summary>
    public void DiscardIncomplete()
    {
        _binary.Clear();
        _fragments.Clear();
    }

    /// <summary>Passes the frames that the rate limit has delayed to the router.</summary>
    public void FlushGossip() => _gossip.Flush();

    // On a sealed link, a binary frame that no header has announced names its format in its first bytes.
    private void OnNativeBinary(InboundFrame inbound, ILink link)
    {
        ReadOnlySpan<byte> payload = inbound.Payload.Span;
        if (PackedFrames.IsPacked(payload))
            OnWhole(inbound, link);
        else if (FrameFragments.IsFragment(payload))
            OnFragment(inbound, link);
        else if (SessionPacket.IsBinary(payload))
            OnSessionPacket(inbound);
        else
            OnApplicationBytes(inbound);
    }

    private void OnFragment(InboundFrame fragment, ILink link)
    {
        InboundFrame? whole = _fragments.Take(fragment, link.MaxFrameBytes);
        if (whole is not null)
            OnWhole(whole, link);
    }

    private void OnWhole(InboundFrame frame, ILink link)
    {
        InboundFrame? text = PackedFrames.IsPacked(frame.Payload.Span) ? _fragments.Unpack(frame, link.MaxFrameBytes) : frame;
        if (text is not null)
            OnText(text, frame.Payload.Length);
    }

    private void OnSessionPacket(InboundFrame inbound)
    {
        _counters.Traffic.CountReceived(TrafficPurpose.Own, inbound.Payload.Length);
        _health.OnTraffic();
        _gossip.TakePacket(inbound);
    }

    private void OnApplicationBytes(InboundFrame inbound)
    {
        _counters.Traffic.CountReceived(TrafficPurpose.Own, inbound.Payload.Length);
        _binary.Take(inbound);
    }

    private void OnText(InboundFrame inbound, int wireBytes)
    {
        if (DataFrameCodec.TryDecode(inbound.Payload, ProtocolLimits.Default, out DataFrame? frame, out Rejection rejection))
            OnDecoded(frame, inbound, wireBytes);
        else
            OnMalformed(rejection, inbound);
    }

    private void OnDecoded(DataFrame frame, InboundFrame inbound, int wireBytes)
    {
        _counters.Traffic.CountReceived(FramePurpose.OfReceived(frame, _context.Mesh.Self), wireBytes);
        if (frame.Control is not (LinkControl.Ping or LinkControl.Pong))
            _health.OnTraffic();
        if (frame.Kind == DataFrameKind.Gossip)
            _gossip.Take(frame.Gossip!, inbound);
        else if (frame.Control is LinkControl.Records records && _remote.Link is { IsSealed: true })
            _gossip.Take(records, inbound);
        else
        {
            OnLinkFrame(frame);
            inbound.Release();
        }
    }

    private void OnLinkFrame(DataFrame frame)
    {
        switch (frame.Kind)
        {
            case DataFrameKind.Control:
                OnControl(frame.Control!);
                break;
            case DataFrameKind.Eviction:
                _context.EndLink(new LinkEnding("evicted", OnPurpose: true));
                break;
            case DataFrameKind.Signaling or DataFrameKind.RenegotiationOffer:
                Media.Take(frame.Signal);
                break;

            // Legacy records have no signature that the policy of a managed network could be applied to.
            case DataFrameKind.Dht when _gate is not null:
                _counters.Drop(DropReason.Forbidden);
                break;
            case DataFrameKind.Dht:
                _records.Take(frame.Raw);
                break;
            case DataFrameKind.BootstrapKeepalive:
                break;
            case DataFrameKind.BinaryHeader or DataFrameKind.StreamChunk when frame.Binary is { } header:
                _binary.OnHeader(header, frame.Stream as StreamFrame.Chunk);
                break;
            case DataFrameKind.StreamInit or DataFrameKind.StreamChunk or DataFrameKind.StreamEnd or DataFrameKind.StreamAbort:
                _streams.Take(frame.Stream!);
                break;
            default:
                _counters.Drop(DropReason.UnknownType);
                break;
        }
    }

    private void OnControl(LinkControl control)
    {
        switch (control)
        {
            case LinkControl.Roster roster: _gate?.Receive(roster); break;
            case LinkControl.TransferData data: _binary.OnHeader(default, data); break;
            case LinkControl.Transfer transfer: _streams.TransferFrames.Take(transfer); break;
            default: _controls.Take(control); break;
        }
    }

    private void OnMalformed(Rejection rejection, InboundFrame inbound)
    {
        _counters.Traffic.CountReceived(TrafficPurpose.Upkeep, inbound.Payload.Length);
        _counters.Drop(DropReason.Malformed);
        _context.Owner.Tell(new ScoringProtocol.Misbehaved(_remote.Id, Misbehaviour.Malformed));
        _context.Log.Debug("Frame of {Bytes} bytes from {Peer} refused: {Reason}", inbound.Payload.Length, _remote.Id, rejection.Detail);
        inbound.Release();
    }
}
