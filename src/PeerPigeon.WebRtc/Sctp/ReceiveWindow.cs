namespace PeerPigeon.WebRtc;

/// <summary>
/// Tracks the SCTP receive window (a_rwnd), which is used up by buffered chunks and by messages that the application has not released.
/// </summary>
internal sealed class ReceiveWindow(SctpOptions options)
{
    /// <summary>The fixed overhead charged for each buffered chunk or message.</summary>
    private const int Overhead = 64;

    private long _held;
    private long _unreleased;
    private long _advertised;

    // Advertise zero below one packet, to avoid silly window syndrome.
    private long Open => options.ReceiveWindow - _held - _unreleased is var left && left >= options.MaxPacketBytes ? left : 0;

    /// <summary>Whether a chunk may be taken.</summary>
    /// <param name="bytes">The payload size.</param>
    /// <param name="fillsGap">
    /// Whether later ones are here already: then it may exceed the window by a message, or they would never become whole.
    /// </param>
    public bool HasRoom(int bytes, bool fillsGap)
    {
        long used = _held + _unreleased + bytes;
        return used <= options.ReceiveWindow || (fillsGap && used <= options.ReceiveWindow + (long)options.MaxMessageBytes);
    }

    /// <summary>Bytes joined the message that is being put together.</summary>
    public void Hold(int bytes) => _held += bytes;

    public void Free(int bytes) => _held -= bytes;

    /// <summary>A chunk or a message waits for others that come before it.</summary>
    public void HoldEarly(int bytes) => _held += bytes + Overhead;

    public void FreeEarly(int bytes) => _held -= bytes + Overhead;

    /// <summary>A message goes to the application.</summary>
    public void Deliver(int bytes) => _unreleased += bytes;

    /// <summary>The application consumed messages.</summary>
    /// <returns>Whether a window update should be sent now.</returns>
    public bool Release(int bytes)
    {
        _unreleased = Math.Max(0, _unreleased - bytes);
        bool wasClosed = _advertised < 2L * options.MaxMessageBytes && Open >= Math.Min(2L * options.MaxMessageBytes, options.ReceiveWindow / 2);
        return wasClosed || Open - _advertised >= options.ReceiveWindow / 2;
    }

    /// <summary>Returns the window to advertise, and records it.</summary>
    public uint Advertise() => (uint)(_advertised = Open);

    /// <summary>Nothing waits any more.</summary>
    public void Clear() => _held = 0;
}
