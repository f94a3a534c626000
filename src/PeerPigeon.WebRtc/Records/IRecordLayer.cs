namespace PeerPigeon.WebRtc;

/// <summary>The state of a record layer.</summary>
internal enum RecordState
{
    /// <summary>Before the end of its handshake: nothing can be sealed.</summary>
    Handshaking,

    /// <summary>Open both ways.</summary>
    Established,

    /// <summary>Closed by either side, or failed: <see cref="IRecordLayer.Failure"/> shows which.</summary>
    Closed,
}

/// <summary>
/// The layer that encrypts SCTP packets: DTLS, or none in tests. It is sans-I/O: the caller moves the datagrams
/// and passes in the time.
/// </summary>
internal interface IRecordLayer : IDisposable
{
    /// <summary>The most bytes that sealing adds to a packet.</summary>
    int Overhead { get; }

    /// <summary>The state; it changes inside <see cref="Receive"/>, <see cref="OnDeadline"/> and <see cref="Close"/>.</summary>
    RecordState State { get; }

    /// <summary>The failure reason; null while it is open, or after a graceful close.</summary>
    string? Failure { get; }

    /// <summary>When <see cref="OnDeadline"/> is due; <see cref="WebRtc.Deadline.None"/> if never.</summary>
    long Deadline { get; }

    /// <summary>Begins the handshake. What the other side sent before is given to <see cref="Receive"/> by the caller afterwards.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="isClient">Whether this side is the DTLS client (<c>a=setup:active</c>).</param>
    void Start(long now, bool isClient);

    /// <summary>Handles an incoming datagram, and passes its application data to <paramref name="sink"/> during the call.</summary>
    void Receive(long now, ReadOnlySpan<byte> datagram, IRecordSink sink);

    /// <summary>Retransmits an unanswered flight.</summary>
    void OnDeadline(long now);

    /// <summary>Writes the next datagram of its own (handshake, alert) that waits to be sent.</summary>
    /// <returns>Its length, 0 if none waits.</returns>
    int Poll(Span<byte> datagram);

    /// <summary>Encrypts one SCTP packet into a datagram. It requires <see cref="RecordState.Established"/>.</summary>
    /// <returns>Its length.</returns>
    int Seal(ReadOnlySpan<byte> packet, Span<byte> datagram);

    /// <summary>Queues a close_notify alert, which <see cref="Poll"/> returns.</summary>
    void Close();
}

/// <summary>Receives the decrypted SCTP packets.</summary>
internal interface IRecordSink
{
    /// <summary>One SCTP packet; valid during the call.</summary>
    void OnPacket(ReadOnlySpan<byte> packet);
}
