namespace PeerPigeon.WebRtc;

/// <summary>Queues a connection's outgoing probes and echoes, and decides when an avoided path is probed. Times are microseconds.</summary>
/// <param name="fullBytes">The size of a full SCTP packet.</param>
internal sealed class PathProber(int fullBytes)
{
    private const int MaxQueued = 16;
    private const long FirstHoldDown = 4_000_000;
    private const long FirstOneWayHoldDown = 60_000_000;
    private const long MaxHoldDown = 3_600_000_000;

    /// <summary>A path that fails again within this time after its hold-down is flapping.</summary>
    private const long FlapWindow = 600_000_000;

    private readonly Queue<(IcePath To, byte ChunkType, int Bytes, PathProbe Probe)> _queue = new();
    private uint _lastId;
    private long _holdDown;
    private long _heldUntil;

    public bool IsEmpty => _queue.Count == 0;

    /// <summary>The fault that probes report to the other side.</summary>
    public PathFault? Reported { get; private set; }

    public uint NextId() => ++_lastId;

    public void Probe(IcePath to, uint id, int bytes) => Enqueue(to, ChunkType.Heartbeat, bytes, new(id, bytes, null));

    public void Echo(IcePath to, in PathProbe probe, int bytes) => Enqueue(to, ChunkType.HeartbeatAck, Math.Min(bytes, fullBytes), probe);

    /// <summary>Reports a fault, or its end, to the other side. Nothing is retransmitted, so the report is sent twice.</summary>
    public void Report(IcePath to, PathFault? fault)
    {
        Reported = fault;
        Probe(to, id: 0, PathProbe.MinPacketBytes);
        Probe(to, id: 0, PathProbe.MinPacketBytes);
    }

    /// <summary>A path has failed, and is not probed for a while. That time grows if paths keep failing after they passed a probe.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="isOneWay">Whether the other side echoes on its own path, so that a probe passes although the way back is faulty.</param>
    public void HoldDown(long now, bool isOneWay)
    {
        long first = isOneWay ? FirstOneWayHoldDown : FirstHoldDown;
        _holdDown = now - _heldUntil > FlapWindow ? first : Math.Clamp(4 * _holdDown, first, MaxHoldDown);
        _heldUntil = now + _holdDown;
    }

    /// <summary>Checks pass on an avoided path: sends it a full-size probe, unless it is too soon.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="chunks">A running count of the DATA chunks that the connection has carried.</param>
    public void Retry(long now, IcePair pair, uint chunks)
    {
        if (pair.Fault is not null && now < _heldUntil)
            return;
        pair.Probes ??= new(NextId());
        if (pair.Probes.TryProbe(now, chunks))
            Probe(pair.Path, pair.Probes.Id, fullBytes);
    }

    /// <summary>Writes the next SCTP packet.</summary>
    /// <returns>Its length; 0 if there is none.</returns>
    public int Poll(SctpAssociation association, Span<byte> packet, out IcePath to)
    {
        to = default;
        if (!_queue.TryDequeue(out var next))
            return 0;
        to = next.To;
        PathProbe probe = next.ChunkType == ChunkType.Heartbeat ? next.Probe with { Fault = Reported } : next.Probe;
        return association.WriteProbe(next.ChunkType, probe, packet[..next.Bytes]);
    }

    private void Enqueue(IcePath to, byte chunkType, int bytes, in PathProbe probe)
    {
        if (_queue.Count < MaxQueued)
            _queue.Enqueue((to, chunkType, bytes, probe));
    }
}
