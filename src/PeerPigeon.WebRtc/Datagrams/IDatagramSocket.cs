namespace PeerPigeon.WebRtc;

/// <summary>One UDP socket. Only <see cref="Wake"/> may be called from any thread; the rest is the engine thread's.</summary>
internal interface IDatagramSocket : IDisposable
{
    /// <summary>The bound address; an unspecified address (0.0.0.0, ::) means every interface.</summary>
    UdpAddress Local { get; }

    /// <summary>The most datagrams that one <see cref="Send"/> takes. At least 1.</summary>
    int MaxSegments { get; }

    /// <summary>Datagrams that could not be sent: the socket's buffer was full, or there is no route to the address.</summary>
    long DroppedSends { get; }

    /// <summary>
    /// Waits for datagrams, a call of <see cref="Wake"/> or the timeout, and passes each datagram to <paramref name="sink"/>. The number of datagrams
    /// per call is limited, so that a flood cannot starve other work.
    /// </summary>
    /// <param name="sink">Called once per datagram, inside this call.</param>
    /// <param name="timeoutMicros">0 does not wait; a negative value waits indefinitely.</param>
    /// <returns>The number of datagrams that were passed to the sink.</returns>
    int Receive(IDatagramSink sink, long timeoutMicros);

    /// <summary>
    /// Sends <paramref name="datagrams"/>: datagrams of <paramref name="segment"/> bytes one after the other, the last may be shorter.
    /// </summary>
    /// <remarks>Never blocks and never throws for network errors: datagrams that cannot be sent are dropped and counted.</remarks>
    void Send(UdpAddress to, ReadOnlySpan<byte> datagrams, int segment);

    /// <summary>Interrupts the current or the next <see cref="Receive"/>. It is thread-safe, and cheap to call often.</summary>
    void Wake();
}

/// <summary>Receives the datagrams that a socket has read.</summary>
internal interface IDatagramSink
{
    /// <summary>One datagram; the bytes are valid during the call and may be changed in place.</summary>
    void OnDatagram(UdpAddress from, Span<byte> datagram);
}
