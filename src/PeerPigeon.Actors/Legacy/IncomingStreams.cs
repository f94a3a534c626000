using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Receives streams in the PeerPigeon 1.1.3 format from one neighbour (docs/internals/wire-protocol.md, "Streams").</summary>
/// <param name="mesh">Provides the stream limits.</param>
/// <param name="output">Notifies the neighbour of refused streams.</param>
/// <param name="self">Is notified, from any thread, when a reader aborts.</param>
/// <param name="network">Gets new streams.</param>
/// <param name="clock">Schedules the check for unread streams.</param>
internal sealed class IncomingStreams(MeshContext mesh, RemoteEnd remote, LinkOutput output, IActorRef self, IActorRef network, IActorClock clock)
{
    private readonly StreamSettings _settings = mesh.Settings.Stream;
    private readonly SortedDictionary<string, Incoming> _open = new(StringComparer.Ordinal);
    private readonly List<Incoming> _unread = [];      // complete, but not fully read

    /// <summary>A frame about a stream arrived.</summary>
    public void Take(StreamFrame frame)
    {
        switch (frame)
        {
            case StreamFrame.Init init:
                Begin(init);
                break;
            case StreamFrame.Chunk { Inline: { } bytes } chunk:
                Add(chunk, new InboundFrame(bytes, isBinary: true, owner: null));
                break;
            case StreamFrame.End end when _open.Remove(end.StreamId, out Incoming? ended):
                Complete(ended, end.TotalChunks);
                break;
            case StreamFrame.Abort abort when _open.Remove(abort.StreamId, out Incoming? aborted):
                aborted.Stream.Break($"the sender aborted it: {abort.Reason}");
                break;
            default:
                mesh.Counters.Drop(DropReason.UnknownStream);
                break;
        }
    }

    /// <summary>A chunk arrived. Its reader releases it.</summary>
    public void Add(StreamFrame.Chunk chunk, InboundFrame bytes)
    {
        if (!_open.TryGetValue(chunk.StreamId, out Incoming? incoming))
        {
            mesh.Counters.Drop(DropReason.UnknownStream);
            bytes.Release();
            return;
        }

        if (FaultOf(chunk, bytes.Payload.Length, incoming) is { } fault)
        {
            bytes.Release();
            mesh.Counters.Drop(DropReason.StreamRefused);
            Refuse(chunk.StreamId, fault);
            return;
        }

        incoming.Chunks++;
        incoming.Stream.Add(bytes);
    }

    /// <summary>Aborts a stream at its reader's request.</summary>
    public void Refuse(RefuseStream refuse)
    {
        if (_open.GetValueOrDefault(refuse.Stream.Id)?.Stream == refuse.Stream)
            Refuse(refuse.Stream.Id, refuse.Reason);
    }

    /// <summary>Fails the open streams because the link ended. Complete streams can still be read.</summary>
    public void BreakAll(string reason)
    {
        foreach (Incoming incoming in _open.Values)
            incoming.Stream.Break($"the link ended ({reason})");
        _open.Clear();
    }

    private void Begin(StreamFrame.Init init)
    {
        if (FaultOf(init) is { } fault)
        {
            mesh.Counters.Drop(DropReason.StreamRefused);
            output.Send(new StreamFrame.Abort(init.StreamId, fault).Encode(), isControl: true);
            return;
        }

        MeshStream? stream = null;
        stream = new(remote.Id, remote.Network, init, reason => self.Tell(new RefuseStream(stream!, reason), ActorRefs.NoSender))
        {
            IsProven = remote.Link is { IsProven: true },
        };
        _open[init.StreamId] = new(stream);
        // Do not restart the timer: a new stream must not postpone the check of the others.
        if (!clock.IsRunning("streams"))
            clock.Every("streams", _settings.ReadTimeout, AbortUnread);
        network.Tell(new StreamHeard(remote.Id, stream));
    }

    private string? FaultOf(StreamFrame.Init init) =>
        _open.ContainsKey(init.StreamId) ? "a stream with this id is already open"
        : _open.Count >= _settings.Incoming ? $"{_settings.Incoming} streams (stream.incoming) are already in progress"
        : init.TotalSize > _settings.MaxBytes ? $"{init.TotalSize} bytes exceed stream.max-bytes ({_settings.MaxBytes})"
        : null;

    private string? FaultOf(StreamFrame.Chunk chunk, int length, Incoming incoming) =>
        chunk.Index != incoming.Chunks ? $"chunk {chunk.Index} arrived, but chunk {incoming.Chunks} was expected"
        : chunk.Size is { } size && size != length ? $"chunk {chunk.Index} has {length} bytes, not the {size} announced"
        : incoming.Stream.BytesReceived + length > _settings.MaxBytes ? $"more than stream.max-bytes ({_settings.MaxBytes})"
        : null;

    private void Complete(Incoming ended, long? announced)
    {
        string? fault = announced is { } total && total != ended.Chunks ? $"{ended.Chunks} of {total} chunks arrived"
            : ended.Stream.BytesReceived < ended.Stream.TotalSize ? $"{ended.Stream.BytesReceived} of {ended.Stream.TotalSize} bytes arrived"
            : null;
        if (fault is not null)
        {
            ended.Stream.Break(fault);
            return;
        }

        ended.Stream.Complete();
        _unread.Add(ended);
    }

    private void Refuse(string streamId, string reason)
    {
        if (!_open.Remove(streamId, out Incoming? incoming))
            return;
        incoming.Stream.Break(reason);
        output.Send(new StreamFrame.Abort(streamId, reason).Encode(), isControl: true);
    }

    // Unread bytes block the whole link, so streams that are not being read are aborted.
    private void AbortUnread()
    {
        string reason = $"nothing was read for {_settings.ReadTimeout.TotalSeconds} s (stream.patience)";
        foreach ((string id, Incoming incoming) in _open.ToArray())
        {
            if (!incoming.IsReaderStalled())
                continue;
            mesh.Counters.Drop(DropReason.StreamRefused);
            Refuse(id, reason);
        }

        _unread.RemoveAll(static completed => completed.Stream.BytesRead == completed.Stream.BytesReceived);
        foreach (Incoming completed in _unread.Where(static completed => completed.IsReaderStalled()).ToArray())
        {
            mesh.Counters.Drop(DropReason.StreamRefused);
            completed.Stream.Abandon(reason);
            _unread.Remove(completed);
        }

        if (_open.Count + _unread.Count == 0)
            clock.Cancel("streams");
    }

    private sealed class Incoming(MeshStream stream)
    {
        private long _readBefore = -1;

        public MeshStream Stream => stream;

        public long Chunks { get; set; }

        /// <summary>Whether it has unread bytes and none were read since the last check.</summary>
        public bool IsReaderStalled()
        {
            long read = stream.BytesRead;
            long before = _readBefore;
            _readBefore = read;
            return read == before && stream.BytesReceived > read;
        }
    }
}
