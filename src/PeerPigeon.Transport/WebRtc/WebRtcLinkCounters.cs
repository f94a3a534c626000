namespace PeerPigeon.Transport;

/// <summary>Counters of this process's WebRTC links. Thread-safe; cumulative unless described as a current value.</summary>
internal sealed class WebRtcLinkCounters : LinkCounters
{
    private readonly long[] _refused = new long[Enum.GetValues<WebRtcRefusal>().Length];

    /// <summary>Handshakes under way now.</summary>
    public int Attempts => SlotsInUse;

    /// <summary>The number of refused or ignored signals for one reason, on either side.</summary>
    public long Refused(WebRtcRefusal reason) => Interlocked.Read(ref _refused[(int)reason]);

    internal void Refuse(WebRtcRefusal reason) => Interlocked.Increment(ref _refused[(int)reason]);
}
