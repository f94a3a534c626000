using Akka.Actor;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Handles the commands to send a frame on a link, by passing each to the queue of its kind in the <see cref="LinkOutput"/>.</summary>
internal sealed class SentFrames(RemotePeerContext context)
{
    private readonly LinkOutput _output = context.Output;

    public LegacyReceipts Receipts { get; } = new(context.Mesh, context.Remote, context.Output, context.Router, context.Clock);

    /// <returns>False if the message is no such command.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        switch (message)
        {
            case SendFrame { IsBroadcast: true } m: _output.SendBroadcast(m.Utf8); break;
            case SendFrame m: _output.Send(m.Utf8, m.IsControl); break;
            case SendInFlow m: _output.Send(m.Flow, m.Frame, m.Classes); break;
            case SendPacket m: _output.Send(m.Utf8, isControl: false); break;
            case SendBulk m: _output.SendBulk(m.Utf8); break;
            case SendForReceipt m: Receipts.Send(m.Utf8, m.Message); break;
            case SendBinary m: OnSendBinary(m, sender); break;
            case Say m: _output.SendControl(m.Control); break;
            case HandOver m: _output.SendControl(new LinkControl.Handover(m.Peers)); break;
            case TellLinks m: SendHello(m.Links); break;
            case BacklogFetched m: _output.OnBacklogFetched(m.IsBlocked); break;
            default: return false;
        }

        return true;
    }

    private void OnSendBinary(SendBinary command, IActorRef caller)
    {
        int length = command.Bytes.Length;
        if (context.Remote.Link is { } link && length > link.MaxFrameBytes)
        {
            caller.Tell(new MeshProtocol.Refused(
                MeshErrors.TooLarge,
                $"{length} bytes exceed the limit of {link.MaxFrameBytes} at peer {context.Remote.Id}; split them, or send a stream"));
            return;
        }

        SendOutcome outcome = _output.SendBinary(BinaryHeader.Encode(length), command.Bytes);
        caller.Tell(new BinaryTaken(outcome));
    }

    // Sent only to native peers: a legacy peer gets no frames that it has not declared support for.
    private void SendHello(int links)
    {
        context.Remote.MarkNative();
        _output.SendControl(new LinkControl.Hello(MeshContext.Agent, context.Mesh.Capabilities, links, context.Mesh.Settings.Topology.MaxPeers));
    }
}
