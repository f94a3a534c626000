namespace PeerPigeon.WebRtc.Tests;

/// <summary>An unencrypted record layer for simulations: a handshake of one datagram each way, then packets as they are.</summary>
/// <remarks>The first byte is the DTLS content type (22 handshake, 23 data, 21 close), so that demultiplexing works unchanged.</remarks>
internal sealed class PlaintextRecordLayer : IRecordLayer
{
    private const byte CloseNotify = 21;
    private const byte Hello = 22;
    private const byte Data = 23;
    private const long RetryMicros = 100_000;

    private bool _isClient;
    private bool _isHelloPending;
    private bool _isClosePending;

    public int Overhead => 1;

    public RecordState State { get; private set; }

    public string? Failure => null;

    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    public void Start(long now, bool isClient)
    {
        _isClient = isClient;
        if (isClient)
            QueueHello(now);
    }

    public void Receive(long now, ReadOnlySpan<byte> datagram, IRecordSink sink)
    {
        if (datagram.IsEmpty || State == RecordState.Closed)
            return;
        switch (datagram[0])
        {
            case Hello:
                _isHelloPending |= !_isClient;
                Establish();
                break;
            case Data when State == RecordState.Established:
                sink.OnPacket(datagram[1..]);
                break;
            case CloseNotify:
                State = RecordState.Closed;
                Deadline = WebRtc.Deadline.None;
                break;
        }
    }

    public void OnDeadline(long now)
    {
        if (Deadline <= now)
            QueueHello(now);
    }

    public int Poll(Span<byte> datagram)
    {
        if (_isHelloPending)
        {
            _isHelloPending = false;
            datagram[0] = Hello;
            return 1;
        }

        if (!_isClosePending)
            return 0;
        _isClosePending = false;
        datagram[0] = CloseNotify;
        return 1;
    }

    public int Seal(ReadOnlySpan<byte> packet, Span<byte> datagram)
    {
        datagram[0] = Data;
        packet.CopyTo(datagram[1..]);
        return packet.Length + 1;
    }

    public void Close()
    {
        _isClosePending = State == RecordState.Established;
        State = RecordState.Closed;
        Deadline = WebRtc.Deadline.None;
    }

    public void Dispose()
    {
    }

    private void QueueHello(long now)
    {
        _isHelloPending = true;
        Deadline = now + RetryMicros;
    }

    private void Establish()
    {
        State = RecordState.Established;
        Deadline = WebRtc.Deadline.None;
    }
}
