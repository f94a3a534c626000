using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors;

/// <summary>Pairs each binary frame with its header, which came before it: the frame is a message of its own, or a chunk of a stream.</summary>
/// <param name="mesh">How many headers may wait for their frames.</param>
/// <param name="from">The neighbour.</param>
/// <param name="streams">Get the chunks.</param>
/// <param name="transfers">Get the chunks of transfers.</param>
/// <param name="network">Gets the messages.</param>
/// <param name="log">Hears of headers that do not fit.</param>
/// <param name="end">Ends the link.</param>
internal sealed class BinaryFrames(
    MeshContext mesh, PeerId from, IncomingStreams streams, TransferFrames transfers, IActorRef network, ILoggingAdapter log, Action<LinkEnding> end)
{
    private readonly Queue<(BinaryHeader Header, object? Chunk)> _headers = [];

    /// <summary>A header arrived.</summary>
    /// <param name="header">The header.</param>
    /// <param name="chunk">A <see cref="StreamFrame.Chunk"/> or a <see cref="LinkControl.TransferData"/>; null: the frame is a message.</param>
    public void Announce(BinaryHeader header, object? chunk)
    {
        int most = mesh.Settings.Link.PendingHeaders;
        if (_headers.Count < most)
            _headers.Enqueue((header, chunk));
        else
            end(new($"more than link.pending-headers ({most}) binary headers without a frame", OnPurpose: true));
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

    /// <summary>The link ended, and no frame comes to these headers.</summary>
    public void Clear() => _headers.Clear();
}
