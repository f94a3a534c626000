using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Org.BouncyCastle.Tls;

namespace PeerPigeon.WebRtc;

/// <summary>DTLS without OpenSSL. BouncyCastle performs the handshake; <see cref="RecordCipher"/> then takes over its keys.</summary>
internal sealed class ManagedRecordLayer(ManagedDtlsContext context, DtlsFingerprint expected, int firstTimeoutMicros) : DtlsRecordLayer(expected)
{
    /// <summary>How often a handshake that waits for a slot asks again, in microseconds.</summary>
    private const long SlotRetryMicros = 20_000;

    /// <summary>Packets that are kept if they overtake the last flight of the handshake. SCTP retransmits further ones.</summary>
    private const int MaxEarlyRecords = 8;

    private readonly List<byte[]> _early = [];
    private readonly ChangeCipherSpecGate _gate = new();
    private HandshakeThread? _handshake;
    private RecordCipher? _cipher;
    private byte[][] _lastFlight = [];
    private bool _isStarted;
    private bool _isClient;

    /// <inheritdoc />
    public override string? Cipher => State != RecordState.Established ? null
        : _cipher!.KeyBytes == 16 ? "ECDHE-ECDSA-AES128-GCM-SHA256"
        : "ECDHE-ECDSA-AES256-GCM-SHA384";

    /// <inheritdoc />
    public override void Start(long now, bool isClient)
    {
        ObjectDisposedException.ThrowIf(State == RecordState.Closed, this);
        _isStarted = true;
        _isClient = isClient;
        // A server takes no thread before the first ClientHello arrives.
        if (isClient && !TryBeginHandshake(now))
            Deadline = now + SlotRetryMicros;
    }

    /// <inheritdoc />
    public override void Receive(long now, ReadOnlySpan<byte> datagram, IRecordSink sink)
    {
        ReadOnlySpan<byte> records = datagram[..DtlsRecords.ValidPrefix(datagram, DtlsRecords.AeadOverheadBytes)];
        while (_isStarted && State != RecordState.Closed && !records.IsEmpty)
        {
            ReadOnlySpan<byte> record = DtlsRecords.TakeFirst(ref records);
            if (State == RecordState.Established)
                Open(record, sink);
            else
                ReceiveInHandshake(now, record, sink);
        }
    }

    /// <inheritdoc />
    public override void OnDeadline(long now)
    {
        if (Deadline > now || State != RecordState.Handshaking || !_isStarted)
            return;
        if (_handshake is not null)
            Step(now, null);
        else if (_isClient && !TryBeginHandshake(now))
            Deadline = now + SlotRetryMicros;
    }

    protected override int Encrypt(ReadOnlySpan<byte> packet, Span<byte> datagram) =>
        _cipher!.Encrypt(DtlsRecords.ApplicationData, packet, datagram);

    protected override void SendCloseNotify()
    {
        ReadOnlySpan<byte> alert = [(byte)AlertLevel.warning, (byte)AlertDescription.close_notify];
        Span<byte> record = stackalloc byte[alert.Length + Overhead];
        Outgoing.Enqueue(record[.._cipher!.Encrypt(DtlsRecords.Alert, alert, record)]);
    }

    protected override void Release()
    {
        EndHandshake();
        _cipher?.Dispose();
    }

    private static string DescribeAlert(short description) =>
        $"the other side sent the alert \"{AlertDescription.GetName(description).Replace('_', ' ')}\"";

    private void ReceiveInHandshake(long now, ReadOnlySpan<byte> record, IRecordSink sink)
    {
        if (record[0] == DtlsRecords.ApplicationData)
        {
            if (_early.Count < MaxEarlyRecords)
                _early.Add(record.ToArray());
            return;
        }

        // A server without a free slot drops the ClientHello, and the client retransmits it.
        if (_handshake is null && (_isClient || record[0] != DtlsRecords.Handshake || !TryBeginHandshake(now)))
            return;
        if (State == RecordState.Handshaking && (_isClient || _gate.Admits(record)))
            Step(now, record.ToArray());
        if (State == RecordState.Handshaking)
            return;
        for (int i = 0; i < _early.Count && State == RecordState.Established; i++)
            Open(_early[i], sink);
        _early.Clear();
    }

    private bool TryBeginHandshake(long now)
    {
        if (!context.CanStartHandshake(_isClient))
            return false;
        var handshake = new BouncyCastleHandshake(context, Verifier, firstTimeoutMicros / 1_000);
        try
        {
            _handshake = new(transport => handshake.Run(_isClient, transport));
        }
        catch (OutOfMemoryException)
        {
            // That is how .NET reports the thread limit. Treat it as temporary, like the lack of a slot.
            return false;
        }

        context.CountHandshake(_isClient, 1);
        Step(now, null);
        return true;
    }

    private void Step(long now, byte[]? record)
    {
        byte[][] flight = _handshake!.Resume(record);
        Send(flight);
        if (_handshake.KeyBlock is { } keys)
        {
            _cipher = new(keys, _isClient, _handshake.NextSequence);
            CryptographicOperations.ZeroMemory(keys);
            State = RecordState.Established;
            Deadline = WebRtc.Deadline.None;
            _lastFlight = flight;
            EndHandshake();
        }
        else if (_handshake.Error is { } error)
        {
            FailHandshake(error is TlsFatalAlertReceived alert ? DescribeAlert(alert.AlertDescription) : error.Message);
            EndHandshake();
        }
        else
        {
            Deadline = now + (Math.Max(1, _handshake.WaitMillis) * 1_000L);
        }
    }

    private void EndHandshake()
    {
        if (_handshake is null)
            return;
        _handshake.Dispose();
        _handshake = null;
        context.CountHandshake(_isClient, -1);
    }

    [SkipLocalsInit]
    private void Open(ReadOnlySpan<byte> record, IRecordSink sink)
    {
        Span<byte> plaintext = stackalloc byte[DtlsRecords.MaxPlaintext];
        int length = _cipher!.Decrypt(record, plaintext);
        if (length <= 0)
            return;
        if (record[0] == DtlsRecords.ApplicationData)
        {
            sink.OnPacket(plaintext[..length]);
        }
        else if (record[0] == DtlsRecords.Handshake)
        {
            // The client repeats its Finished because ours was lost (RFC 6347 §4.2.4).
            Send(_lastFlight);
        }
        else if (record[0] == DtlsRecords.Alert && length == 2)
        {
            if (plaintext[1] == AlertDescription.close_notify)
                Close();
            else if (plaintext[0] == AlertLevel.fatal)
                Fail($"DTLS failed: {DescribeAlert(plaintext[1])}");
        }
    }

    private void Send(byte[][] flight)
    {
        foreach (byte[] datagram in flight)
            Outgoing.Enqueue(datagram);
    }
}
