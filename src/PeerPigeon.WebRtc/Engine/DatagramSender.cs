namespace PeerPigeon.WebRtc;

/// <summary>Polls connections for outgoing datagrams and sends them in batches, with as few socket calls as possible.</summary>
internal sealed class DatagramSender(IDatagramSocket socket, IceServers servers, ConnectionTable connections, RtcCounters counters)
{
    /// <summary>Bytes that one connection may send before the next has its turn.</summary>
    private const int BytesPerIteration = 256 * 1024;

    /// <summary>Bytes of the buffer that datagrams are written to; one send takes at most <see cref="MaxBatchBytes"/>.</summary>
    private const int BufferBytes = 128 * 1024;

    private const int MaxBatchBytes = 65_000;
    private const int MaxDatagram = 8_192 + 64;

    [field: ThreadStatic]
    private static byte[] Buffer => field ??= GC.AllocateUninitializedArray<byte>(BufferBytes);

    /// <summary>Sends the datagrams that a connection may send now.</summary>
    /// <returns>False if it used up its byte quota for this loop iteration.</returns>
    public bool TryDrain(long now, ConnectionDriver connection)
    {
        var batch = default(Batch);
        for (var sent = 0; sent < BytesPerIteration;)
        {
            if (BufferBytes - batch.End < MaxDatagram)
                Send(now, connection, ref batch, next: 0);
            int length = connection.Poll(now, Buffer.AsSpan(batch.End), out IcePath to);
            if (length == 0)
            {
                Send(now, connection, ref batch, next: 0);
                return true;
            }

            if (!batch.Fits(to, length, socket.MaxSegments))
            {
                Send(now, connection, ref batch, next: batch.End);
                if (to != batch.Path && !to.IsPacketRelay)
                    connections.Expect(to, connection);
            }

            batch.Add(to, length);
            sent += length;
        }

        Send(now, connection, ref batch, next: 0);
        return false;
    }

    private void Send(long now, ConnectionDriver connection, ref Batch batch, int next)
    {
        if (batch.End > batch.Start)
        {
            counters.DatagramsOut += batch.Count;
            Span<byte> datagrams = Buffer.AsSpan(batch.Start, batch.End - batch.Start);
            if (batch.Path.Relay == 0)
                socket.Send(batch.Path.Remote, datagrams, batch.Segment);
            else if (batch.Path.IsPacketRelay)
                connection.Relay!.Send(now, datagrams, batch.Segment);
            for (var at = 0; batch.Path.Relay > 0 && at < datagrams.Length; at += batch.Segment)
                servers.Send(now, batch.Path, datagrams.Slice(at, Math.Min(batch.Segment, datagrams.Length - at)));
        }

        batch = new() { Start = next, End = next, Path = batch.Path };
    }

    /// <summary>Consecutive datagrams in the buffer with the same destination and size; only the last may be shorter.</summary>
    private struct Batch
    {
        public int Start;
        public int End;
        public int Segment;
        public int Count;
        public IcePath Path;
        private bool _isComplete;

        public readonly bool Fits(IcePath to, int length, int maxSegments) => Count > 0
            && !_isComplete && to == Path && length <= Segment && Count < maxSegments && End - Start + length <= MaxBatchBytes;

        public void Add(IcePath to, int length)
        {
            if (Count == 0)
            {
                Segment = length;
                Path = to;
            }

            _isComplete |= length < Segment;
            End += length;
            Count++;
        }
    }
}
