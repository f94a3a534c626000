namespace PeerPigeon.WebRtc;

/// <summary>Handshake and alert datagrams that wait to be sent.</summary>
internal sealed class DatagramQueue
{
    /// <summary>Further datagrams are dropped, as if the network had lost them.</summary>
    private const int Capacity = 32;

    private readonly Queue<byte[]> _datagrams = [];

    public void Enqueue(ReadOnlySpan<byte> datagram)
    {
        if (_datagrams.Count < Capacity)
            _datagrams.Enqueue(datagram.ToArray());
    }

    /// <returns>The length of the datagram that was copied out, or 0 if none waits.</returns>
    public int Poll(Span<byte> datagram)
    {
        if (!_datagrams.TryPeek(out byte[]? next))
            return 0;
        if (next.Length > datagram.Length)
            throw new ArgumentException($"A datagram of {next.Length} bytes waits, the buffer holds {datagram.Length}.", nameof(datagram));
        _datagrams.Dequeue().CopyTo(datagram);
        return next.Length;
    }

    public void Clear() => _datagrams.Clear();
}
