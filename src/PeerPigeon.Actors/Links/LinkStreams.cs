using Akka.Actor;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>The files on one link: resumable transfers with a native peer, and the streams of version 1.1.3 with any other.</summary>
internal sealed class LinkStreams
{
    private readonly RemotePeerContext _context;
    private readonly OutgoingStreams _outgoing;
    private readonly OutgoingTransfers _transfers;

    public LinkStreams(RemotePeerContext context)
    {
        MeshContext mesh = context.Mesh;
        RemoteEnd remote = context.Remote;
        LinkOutput output = context.Output;
        _context = context;
        _outgoing = new(mesh, remote, output, context.Self, context.Clock);
        _transfers = new(mesh.Settings.Stream, remote, output, context.Self, context.Clock, OnTransferReleased);
        Incoming = new(mesh, remote, output, context.Self, context.Owner, context.Clock);
        TransferFrames = new(remote, _transfers, context.Streams, context.Self);
        output.Writable += _outgoing.Pump;
        output.Writable += _transfers.Pump;
    }

    public IncomingStreams Incoming { get; }

    public TransferFrames TransferFrames { get; }

    /// <returns>False if the message is about neither a transfer nor a stream.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        switch (message)
        {
            case TransferProtocol.SendBlock m: _transfers.Send(m); break;
            case TransferProtocol.Finish m: _transfers.Finish(m.Frame); break;
            case TransferProtocol.Reply m: _context.Output.SendControl(m.Frame); break;
            case OpenStream m: OnOpen(m, sender); break;
            case SendChunk m: _outgoing.Send(m, sender); break;
            case EndStream m: _outgoing.End(m, sender); break;
            case AbortStream m: OnAbort(m); break;
            case RefuseStream m: Incoming.Refuse(m); break;
            default: return false;
        }

        return true;
    }

    /// <summary>Handles a received frame of a 1.1.3 stream. An abort can concern a stream in either direction.</summary>
    public void Take(StreamFrame frame)
    {
        bool isRefusal = frame is StreamFrame.Abort abort && _outgoing.TryRefuse(abort);
        if (!isRefusal)
            Incoming.Take(frame);
    }

    public void BreakAll(LinkEnding end)
    {
        Incoming.BreakAll(end.Reason);
        _outgoing.BreakAll(end.Reason);
        TransferFrames.OnLinkEnded(end);
    }

    private void OnOpen(OpenStream command, IActorRef sender)
    {
        bool mayTransfer = _context.Remote.SupportsTransfers || command.IsResumed;
        if (command.Transfer is { } transfer && mayTransfer)
            _transfers.Open(transfer, sender);
        else
            _outgoing.Open(command, sender);
    }

    // The command does not say whether its id is that of a stream or of a transfer.
    private void OnAbort(AbortStream command)
    {
        _outgoing.Abort(command);
        _transfers.Finish(new LinkControl.TransferAbort(command.StreamId, command.Reason));
    }

    private void OnTransferReleased() => _context.Streams.Tell(new TransferProtocol.Released(), _context.Self);
}
