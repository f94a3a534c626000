using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Detects a dead SCTP peer. It sends heartbeats while the association is idle, and aborts it if a response is due and nothing arrives for
/// <see cref="SctpOptions.SilenceLimit"/>.
/// </summary>
internal sealed class PeerLiveness(SctpOptions options, RandomFill random, AssociationContext context, SctpPath path)
{
    private const int InfoBytes = 16;
    private const long RetryMicros = 500_000;
    private const long LateTimerMicros = 500_000;

    private long _heartbeatAt = WebRtc.Deadline.None;
    private long _silenceAt = WebRtc.Deadline.None;
    private bool _hasSentHeartbeat;
    private long _sentAt;
    private ulong _nonce;

    public long Deadline => Math.Min(_heartbeatAt, _silenceAt);

    /// <summary>Whether a heartbeat has to go out.</summary>
    public bool IsPending { get; private set; }

    /// <summary>The association is established.</summary>
    public void Start(long now) => _heartbeatAt = now + options.HeartbeatInterval;

    public void Stop() => _heartbeatAt = _silenceAt = WebRtc.Deadline.None;

    /// <summary>A packet came.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="expectsMore">Whether data is on its way that the other side still has to acknowledge.</param>
    public void OnReceived(long now, bool expectsMore)
    {
        _silenceAt = WebRtc.Deadline.None;
        if (!context.IsOpen)
            return;
        if (expectsMore)
            _silenceAt = now + options.SilenceLimit;
        _hasSentHeartbeat = false;
        _heartbeatAt = now + options.HeartbeatInterval;
    }

    /// <summary>Something went out that the other side has to answer.</summary>
    public void ExpectAnswer(long now)
    {
        if (_silenceAt == WebRtc.Deadline.None && !context.IsOver)
            _silenceAt = now + options.SilenceLimit;
    }

    /// <summary>Handles expired timers.</summary>
    /// <returns>Whether the association has just become idle.</returns>
    public bool OnDeadline(long now)
    {
        if (_silenceAt <= now)
            OnSilence(now);
        return _heartbeatAt <= now && OnIdle(now);
    }

    /// <summary>Writes a heartbeat, if there is room: <code>parameter 1, length 20 | sent 8 | nonce 8</code></summary>
    /// <returns>Whether the chunk was written.</returns>
    public bool Write(long now, ref PacketWriter writer)
    {
        if (writer.Remaining < 8 + InfoBytes)
            return false;
        IsPending = false;
        _sentAt = now;
        _nonce = ((ulong)random.NextUInt32() << 32) | random.NextUInt32();
        Span<byte> body = writer.Chunk(ChunkType.Heartbeat, 0, 4 + InfoBytes);
        BinaryPrimitives.WriteUInt16BigEndian(body, ParameterType.HeartbeatInfo);
        BinaryPrimitives.WriteUInt16BigEndian(body[2..], 4 + InfoBytes);
        BinaryPrimitives.WriteInt64BigEndian(body[4..], now);
        BinaryPrimitives.WriteUInt64BigEndian(body[12..], _nonce);
        return true;
    }

    public void OnAck(long now, ReadOnlySpan<byte> body)
    {
        if (body.Length != 4 + InfoBytes || _nonce == 0 || BinaryPrimitives.ReadUInt64BigEndian(body[12..]) != _nonce)
            return;
        _nonce = 0;
        path.AddRttSample(now, now - _sentAt);
    }

    // If the timer is late, this process was suspended and has not read its backlog yet. The peer may be suspended too, so send it an ABORT;
    // otherwise it would keep the association until its own timeout.
    private void OnSilence(long now)
    {
        if (now - _silenceAt >= LateTimerMicros)
            _silenceAt = now + LateTimerMicros;
        else
            context.Abort(ErrorCause.UserAbort, "silent", $"the other side has been silent for {options.SilenceLimit / 1000} ms");
    }

    private bool OnIdle(long now)
    {
        if (!context.IsOpen || !options.SendsHeartbeats)
        {
            _heartbeatAt = WebRtc.Deadline.None;
            return context.IsOpen;
        }

        bool becameIdle = !_hasSentHeartbeat;
        _hasSentHeartbeat = true;
        IsPending = true;
        _heartbeatAt = now + RetryMicros;
        return becameIdle;
    }
}
