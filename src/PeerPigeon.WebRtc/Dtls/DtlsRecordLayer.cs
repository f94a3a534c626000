namespace PeerPigeon.WebRtc;

/// <summary>One DTLS 1.2 connection (RFC 6347; RFC 8261 for its payload), used by one thread at a time.</summary>
/// <remarks>
/// libssl and BouncyCastle measure their retransmission timers on the machine's clock. <see cref="Deadline"/> is translated to the caller's
/// clock, and is set again if it comes early by the machine's.
/// </remarks>
internal abstract class DtlsRecordLayer(DtlsFingerprint expected) : IRecordLayer
{
    /// <summary>The largest datagram of a handshake, in bytes: fits every path of the internet.</summary>
    public const int Mtu = 1_200;

    /// <summary>When a lost flight is first retransmitted, in microseconds; the timeout then doubles.</summary>
    /// <remarks>
    /// RFC 6347 §4.2.4.1 says 1 s, which a link would wait for each lost flight. On a path of more than 100 ms a flight is sent twice,
    /// which is harmless.
    /// </remarks>
    public const int FirstTimeoutMicros = 100_000;

    /// <inheritdoc />
    public int Overhead => DtlsRecords.HeaderBytes + DtlsRecords.AeadOverheadBytes;

    /// <inheritdoc />
    public RecordState State { get; protected set; }

    /// <inheritdoc />
    public string? Failure { get; private set; }

    /// <inheritdoc />
    public long Deadline { get; protected set; } = WebRtc.Deadline.None;

    /// <summary>The fingerprint of the certificate that the other side presented, if any. Proven once <see cref="State"/> is established.</summary>
    public DtlsFingerprint? RemoteFingerprint => Verifier.Presented;

    /// <summary>The cipher suite, as OpenSSL names it; null unless <see cref="State"/> is established.</summary>
    public abstract string? Cipher { get; }

    protected FingerprintVerifier Verifier { get; } = new(expected);

    protected DatagramQueue Outgoing { get; } = new();

    /// <inheritdoc />
    public abstract void Start(long now, bool isClient);

    /// <inheritdoc />
    public abstract void Receive(long now, ReadOnlySpan<byte> datagram, IRecordSink sink);

    /// <inheritdoc />
    public abstract void OnDeadline(long now);

    /// <inheritdoc />
    public int Poll(Span<byte> datagram) => Outgoing.Poll(datagram);

    /// <inheritdoc />
    public int Seal(ReadOnlySpan<byte> packet, Span<byte> datagram)
    {
        if (State != RecordState.Established)
            throw new InvalidOperationException(
                $"A packet of {packet.Length} bytes cannot be sealed while DTLS is {State}; wait until it is {RecordState.Established}.");
        if (packet.Length is 0 or > DtlsRecords.MaxPlaintext)
            throw new ArgumentException(
                $"A packet of {packet.Length} bytes does not fit a DTLS record, which holds 1 to {DtlsRecords.MaxPlaintext}.", nameof(packet));
        if (datagram.Length < packet.Length + Overhead)
            throw new ArgumentException(
                $"Sealing {packet.Length} bytes takes {packet.Length + Overhead}, the buffer has {datagram.Length}.", nameof(datagram));
        return Encrypt(packet, datagram);
    }

    /// <inheritdoc />
    public void Close()
    {
        if (State == RecordState.Established)
            SendCloseNotify();
        End();
    }

    /// <summary>Frees the keys and any handshake in progress. Safe at any time, also twice.</summary>
    public void Dispose()
    {
        End();
        Release();
        Outgoing.Clear();
    }

    /// <summary>Writes one record of application data; the arguments have been checked.</summary>
    protected abstract int Encrypt(ReadOnlySpan<byte> packet, Span<byte> datagram);

    protected abstract void SendCloseNotify();

    protected abstract void Release();

    protected void FailHandshake(string reason) => Fail(Verifier.Mismatch ?? $"DTLS handshake failed: {reason}");

    protected void Fail(string failure)
    {
        Failure = failure;
        End();
    }

    private void End()
    {
        State = RecordState.Closed;
        Deadline = WebRtc.Deadline.None;
    }
}
