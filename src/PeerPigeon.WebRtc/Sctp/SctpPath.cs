namespace PeerPigeon.WebRtc;

/// <summary>What is known of the path to the other side: how long it takes, and how much may be on it.</summary>
internal sealed class SctpPath(SctpOptions options, SctpStatistics statistics)
{
    public RoundTrip RoundTrip { get; private set; } = new(options);

    public CongestionWindow Congestion { get; private set; } = new(options);

    /// <summary>Forgets all measurements, which do not hold for another network path.</summary>
    public void Reset() => (RoundTrip, Congestion) = (new(options), new(options));

    /// <summary>An answer came <paramref name="rtt"/> microseconds after what asked for it.</summary>
    public void Measured(long now, long rtt)
    {
        RoundTrip.Measured(rtt);
        Congestion.OnRoundTrip(Math.Max(1, rtt));
        statistics.SmoothedRoundTrip = RoundTrip.Smoothed;
        statistics.CongestionWindow = Congestion.Bytes;
    }
}
