using System.Globalization;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>
/// Sends streams in the PeerPigeon 1.1.3 format to a neighbour that does not support transfers (docs/internals/wire-protocol.md, "Streams").
/// </summary>
/// <remarks>A chunk is queued, and its sender waits, until the link has room for it.</remarks>
/// <param name="mesh">How many streams may go out at once.</param>
/// <param name="output">Takes the frames.</param>
/// <param name="self">Takes the chunks of a stream.</param>
internal sealed class OutgoingStreams(MeshContext mesh, RemoteEnd remote, LinkOutput output, IActorRef self, IActorClock clock)
{
    private readonly SortedDictionary<string, TaskCompletionSource<string>> _open = new(StringComparer.Ordinal);
    private readonly Queue<(SendChunk Chunk, IActorRef Asker)> _parked = [];
    private long _lastNumber;

    public static MeshProtocol.Refused Busy(StreamSettings settings, PeerId to) =>
        new(MeshErrors.Busy, $"{settings.Outgoing} streams (stream.outgoing) are already being sent to peer {to}; await one of them first");

    public void Open(OpenStream open, IActorRef asker)
    {
        if (remote.Link is null)
        {
            asker.Tell(NetworkProtocol.NoLinkTo(remote.Id));
            return;
        }

        if (_open.Count >= mesh.Settings.Stream.Outgoing)
        {
            asker.Tell(Busy(mesh.Settings.Stream, remote.Id));
            return;
        }

        long now = clock.UnixTime;
        var id = string.Create(CultureInfo.InvariantCulture, $"stream-{now}-{remote.LinkNumber}x{++_lastNumber}");
        TaskCompletionSource<string> broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _open[id] = broken;
        output.Send(open.Init(id, now).Encode(), isControl: true);
        asker.Tell(new StreamTaken(id, self, broken.Task));
    }

    public void Send(SendChunk chunk, IActorRef asker)
    {
        if (!_open.ContainsKey(chunk.StreamId))
            asker.Tell(new StreamBroken());
        else if (_parked.Count > 0 || !TryPut(chunk, asker))
            _parked.Enqueue((chunk, asker));
    }

    /// <summary>Ends a stream whose chunks have all been accepted and answered.</summary>
    public void End(EndStream end, IActorRef asker)
    {
        if (!_open.Remove(end.StreamId))
        {
            asker.Tell(new StreamBroken());
            return;
        }

        output.Send(new StreamFrame.End(end.StreamId, end.Chunks).Encode(), isControl: true);
        asker.Tell(new ChunkTaken());
    }

    /// <summary>Aborts a stream at its sender's request.</summary>
    public void Abort(AbortStream abort)
    {
        if (_open.Remove(abort.StreamId))
            output.Send(new StreamFrame.Abort(abort.StreamId, abort.Reason).Encode(), isControl: true);
        Pump();
    }

    /// <summary>Handles the neighbour's abort of a stream.</summary>
    /// <returns>Whether the stream was one of these.</returns>
    public bool TryRefuse(StreamFrame.Abort abort)
    {
        if (!_open.Remove(abort.StreamId, out TaskCompletionSource<string>? broken))
            return false;
        broken.TrySetResult($"the receiver refused it: {abort.Reason}");
        Pump();
        return true;
    }

    /// <summary>The link ended.</summary>
    public void BreakAll(string reason)
    {
        foreach (TaskCompletionSource<string> broken in _open.Values)
            broken.TrySetResult($"the link ended ({reason})");
        _open.Clear();
        Pump();
    }

    /// <summary>Sends the chunks that wait, as far as the link has room.</summary>
    public void Pump()
    {
        while (_parked.TryPeek(out (SendChunk Chunk, IActorRef Asker) next))
        {
            if (!_open.ContainsKey(next.Chunk.StreamId))
                next.Asker.Tell(new StreamBroken());
            else if (!TryPut(next.Chunk, next.Asker))
                return;
            _parked.Dequeue();
        }
    }

    private bool TryPut(SendChunk chunk, IActorRef asker)
    {
        byte[] header = new StreamFrame.Chunk(chunk.StreamId, chunk.Index, chunk.Bytes.Length).Encode();
        SendOutcome outcome = output.SendChunk(header, chunk.Bytes);
        if (outcome == SendOutcome.Full)
            return false;
        asker.Tell(outcome == SendOutcome.Sent ? new ChunkTaken() : new StreamBroken());
        return true;
    }
}
