using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Parses and dispatches DHT frames in the format of legacy peers.</summary>
/// <param name="mesh">Counts the dropped frames.</param>
/// <param name="receipts">Receives the responses to receipt queries.</param>
/// <param name="network">Receives all other DHT messages, and reports of malformed frames.</param>
/// <param name="log">Logs why a frame is rejected.</param>
internal sealed class LegacyRecordFrames(MeshContext mesh, RemoteEnd remote, LegacyReceipts receipts, IActorRef network, ILoggingAdapter log)
{
    public void Take(RawJson frame)
    {
        if (!DhtMessage.TryRead(frame, out DhtMessage? message, out Rejection rejection))
        {
            mesh.Counters.Drop(DropReason.DhtMalformed);
            if (remote.IsNative)        // a 1.1.3 application may legitimately use keys that are invalid here
                network.Tell(new ScoringProtocol.Misbehaved(remote.Id, Misbehaviour.Malformed));
            log.Debug("DHT frame from {Peer} refused: {Reason}", remote.Id, rejection.Detail);
        }
        else if (message is null)
            mesh.Counters.Drop(DropReason.UnknownType);
        else if (message is not DhtMessage.Response answer || !receipts.TryTake(answer))
            network.Tell(new RecordsHeard(remote.Id, message));
    }
}
