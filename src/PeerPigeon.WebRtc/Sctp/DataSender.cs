namespace PeerPigeon.WebRtc;

/// <summary>The sending side of an association: transmits queued messages, and retransmits them until they are acknowledged or abandoned.</summary>
internal sealed class DataSender
{
    private readonly SctpOptions _options;
    private readonly SctpPath _path;
    private readonly SendQueue _queue;
    private readonly SendBuffer _buffer;
    private readonly OutstandingData _sent;
    private readonly LossDetection _losses;
    private readonly RetransmissionTimer _timer;
    private readonly AbandonedMessages _abandoned;
    private readonly SackReader _reader;
    private readonly DataWriter _writer;

    public DataSender(
        SctpOptions options, AssociationContext context, SctpPath path, SendQueue queue, SendBuffer buffer, SackWriter sacks,
        SctpStatistics statistics,
        uint firstTsn)
    {
        _options = options;
        _path = path;
        _queue = queue;
        _buffer = buffer;
        _sent = new(firstTsn);
        _losses = new(_sent, path);
        _timer = new(options, context, path, _sent, statistics);
        _abandoned = new(_sent, queue, statistics);
        _reader = new(_sent, buffer, _losses);
        _writer = new(options, context, path, queue, _sent, _abandoned, sacks, statistics);
    }

    public long Deadline => Math.Min(_timer.Deadline, _losses.Deadline);

    /// <summary>Whether nothing is queued or unacknowledged.</summary>
    public bool IsDrained => _buffer.Messages == 0 && _sent.Chunks.Count == 0;

    /// <summary>The chunks that await their acknowledgement.</summary>
    public OutstandingData Sent => _sent;

    /// <summary>Whether chunks are on their way.</summary>
    public bool ExpectsAck => _sent.InFlight.Count > 0;

    /// <summary>Whether a FORWARD-TSN has to be sent.</summary>
    public bool IsForwardTsnPending => _abandoned.IsPending;

    /// <summary>The last TSN that was sent.</summary>
    public uint LastTsn => _sent.Chunks.Next - 1;

    /// <summary>Sets the peer's initial receive window.</summary>
    public void Begin(uint peerWindow) => _sent.PeerWindow = peerWindow;

    /// <returns>False if the SACK is older than the last one, or malformed.</returns>
    public bool OnSack(long now, ReadOnlySpan<byte> body)
    {
        int inFlight = _sent.BytesInFlight;
        bool wasAlone = _sent.PacketsInFlight == 1;
        if (!_reader.TryRead(now, body, out SackResult result))
            return false;
        if (result.HasDuplicates)
            _losses.OnDuplicates();
        _timer.OnAckDelay(wasAlone ? result.RoundTrip : 0, result.HasDuplicates);
        if (result.RoundTrip > 0)
            _path.AddRttSample(now, result.RoundTrip);
        _losses.Detect(now, result.Bytes);
        if (result.Bytes > 0)
        {
            _path.Load.OnDelivered(now, result.Bytes);
            _path.Congestion.OnAcked(now, result.Bytes, inFlight, _losses.LatestArrived, _sent.Packet);
        }

        if (result.Bytes > 0 || result.Advanced)
            _timer.OnProgress(now, isAmbiguous: result is { Bytes: > 0, RoundTrip: 0 });
        else if (_sent.PeerWindow < _options.MaxPacketBytes)
            _timer.OnZeroWindow();
        _abandoned.Advance();
        _timer.Arm(now);
        _buffer.NotifyIfLow();
        return true;
    }

    /// <summary>Processes the cumulative TSN ack of a SHUTDOWN.</summary>
    public void OnShutdown(long now, uint cumulative)
    {
        if (_reader.TryAckThrough(now, cumulative))
            _timer.Arm(now);
    }

    /// <summary>Sends what is outstanding again at once, in slow start: the timer has backed off while the old path was dead.</summary>
    public void OnPathChanged(long now)
    {
        _sent.MarkAllLost();
        _path.Reset();
        _abandoned.Retransmit();
        _timer.OnProgress(now, isAmbiguous: false);
        _timer.Arm(now);
    }

    /// <summary>Handles expired timers.</summary>
    public void OnDeadline(long now)
    {
        if (_losses.Deadline <= now)
            _losses.Detect(now, _options.MaxPacketBytes);
        if (_timer.Deadline <= now && _timer.OnDeadline(now))
            _abandoned.Retransmit();
    }

    /// <returns>False if there is no room.</returns>
    public bool WriteForwardTsn(long now, ref PacketWriter writer)
    {
        if (!_abandoned.Write(ref writer))
            return false;
        _timer.Arm(now);
        return true;
    }

    /// <summary>Writes as much data as may go out now.</summary>
    /// <returns>Whether there is any in the packet.</returns>
    public bool WriteData(long now, ref PacketWriter writer)
    {
        bool hasWritten = _writer.Write(now, _timer.TakeProbe(), ref writer);
        _path.Load.SetInFlight(_sent.BytesInFlight);
        if (hasWritten)
            _timer.Arm(now);
        return hasWritten;
    }

    /// <summary>Releases unused memory.</summary>
    public void Trim()
    {
        _sent.Chunks.Trim();
        _buffer.Trim();
    }

    /// <summary>Frees everything, also what is queued.</summary>
    public void Clear()
    {
        _timer.Stop();
        _losses.Stop();
        _path.Load.SetInFlight(0);
        _sent.Clear(_queue.Current);
        _queue.Clear();
        _buffer.Clear();
    }
}
