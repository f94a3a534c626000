using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Sends stream reset requests (RFC 6525), one at a time, and retransmits each until it is answered.</summary>
internal sealed class OutgoingResets(
    SctpOptions options, AssociationContext context, SctpPath path, SendQueue queue, IncomingResets incoming, ISctpObserver observer,
        uint firstRequest)
{
    private const int RequestBytes = 16;
    private const int MaxStreams = 128;

    private readonly List<OutStream> _requested = [];
    private uint _request = firstRequest;
    private uint _lastTsn;
    private bool _isPending;
    private int _tries;

    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    /// <summary>Whether a request has to go out, or streams wait for one.</summary>
    public bool IsDue => _isPending || queue.DueResets.Count > 0;

    /// <summary>
    /// Writes a request, unless another one is under way.
    /// <code>parameter 13, length | request 4 | response 4 | last TSN 4 | stream 2 …</code>
    /// </summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="lastTsn">The last TSN that was sent.</param>
    /// <param name="writer">The packet being built.</param>
    /// <returns>Whether the chunk was written.</returns>
    public bool Write(long now, uint lastTsn, ref PacketWriter writer)
    {
        if (!context.IsOpen)
            return false;
        if (_requested.Count == 0 && queue.DueResets.Count > 0)
            Begin(lastTsn);
        int bytes = RequestBytes + (2 * _requested.Count);
        if (!_isPending || writer.Remaining < 4 + bytes + 2)
            return false;
        _isPending = false;
        Span<byte> body = writer.Chunk(ChunkType.ReConfig, 0, bytes);
        BinaryPrimitives.WriteUInt16BigEndian(body, ParameterType.OutgoingReset);
        BinaryPrimitives.WriteUInt16BigEndian(body[2..], (ushort)bytes);
        BinaryPrimitives.WriteUInt32BigEndian(body[4..], _request);
        BinaryPrimitives.WriteUInt32BigEndian(body[8..], incoming.LastRequest);
        BinaryPrimitives.WriteUInt32BigEndian(body[12..], _lastTsn);
        for (int i = 0; i < _requested.Count; i++)
            BinaryPrimitives.WriteUInt16BigEndian(body[(RequestBytes + (2 * i))..], _requested[i].Id);
        Deadline = now + Math.Min(options.RtoMax, path.RoundTrip.Timeout << Math.Min(8, _tries));
        return true;
    }

    public void OnDeadline()
    {
        Deadline = WebRtc.Deadline.None;
        if (++_tries > 2 * options.MaxRetransmissions)
            context.End("a stream reset was not answered");
        else
            _isPending = true;
    }

    public void Stop() => Deadline = WebRtc.Deadline.None;

    public void OnResponse(uint request, uint result)
    {
        if (request != _request || _requested.Count == 0)
            return;
        _tries = 0;
        if (result == ResetResult.InProgress)
            return;

        // Even after a refusal the stream is closed for its owner; a peer that refuses keeps its old sequence number and will not match.
        _request++;
        _isPending = false;
        Deadline = WebRtc.Deadline.None;
        Finish(_requested);
    }

    private void Begin(uint lastTsn)
    {
        List<OutStream> due = queue.DueResets;
        if (!context.Peer.ReConfig)
        {
            Finish(due);
            return;
        }

        int take = Math.Min(due.Count, MaxStreams);
        _requested.AddRange(due[..take]);
        due.RemoveRange(0, take);
        _lastTsn = lastTsn;
        _isPending = true;
    }

    private void Finish(List<OutStream> streams)
    {
        OutStream[] done = [.. streams];
        streams.Clear();
        foreach (OutStream stream in done)
        {
            queue.Restart(stream);
            if (!context.IsOver)
                observer.OnOutgoingReset(stream.Id);
        }
    }
}
