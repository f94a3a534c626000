using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Pairs each incoming binary frame with the header that preceded it, and dispatches it as a binary message or a stream chunk.</summary>
/// <param name="mesh">Provides the limit on pending headers.</param>
/// <param name="streams">Receives the chunks of legacy streams.</param>
/// <param name="transfers">Receives the chunks of transfers.</param>
/// <param name="network">Receives the binary messages.</param>
/// <param name="end">Closes the link.</param>
internal sealed class BinaryFrames(
    MeshContext mesh, PeerId from, IncomingStreams streams, TransferFrames transfers, IActorRef network, ILoggingAdapter log, Action<LinkEnding> end)
{
    private readonly Queue<(BinaryHeader Header, object? Chunk)> _headers = [];

    public bool AwaitsFrame => _headers.Count > 0;

    /// <summary>A header arrived.</summary>
    /// <param name="chunk">A <see cref="StreamFrame.Chunk"/> or a <see cref="LinkControl.TransferData"/>; null: the frame is a message.</param>
    public void OnHeader(BinaryHeader header, object? chunk)
    {
        int max = mesh.Settings.Link.PendingHeaders;
        if (_headers.Count < max)
            _headers.Enqueue((header, chunk));
        else
            end(new LinkEnding($"more than link.pending-headers ({max}) binary headers without a frame", OnPurpose: true));
    }

    /// <summary>A binary frame arrived.</summary>
    public void Take(InboundFrame inbound)
    {
        if (!_headers.TryDequeue(out (BinaryHeader Header, object? Chunk) next))
        {
            mesh.Counters.Drop(DropReason.BinaryWithoutHeader);
            inbound.Release();
            return;
        }

        if (next.Chunk is LinkControl.TransferData data)
        {
            transfers.Take(data, inbound);
            return;
        }

        if (next.Chunk is StreamFrame.Chunk chunk)
        {
            streams.Add(chunk, inbound);
            return;
        }

        if (next.Header.Size is { } announced && announced != inbound.Payload.Length)
            log.Debug("{Peer} announced {Announced} bytes and sent {Sent}", from, announced, inbound.Payload.Length);
        network.Tell(new BinaryHeard(from, inbound.Payload, inbound));
    }

    /// <summary>Discards the pending headers when the link closes.</summary>
    public void Clear() => _headers.Clear();
}
