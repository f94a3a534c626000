namespace PeerPigeon.WebRtc;

/// <summary>The round-trip estimate and the congestion window of the current network path.</summary>
internal sealed class SctpPath(SctpOptions options, SctpStatistics statistics, LineLoad.Share load)
{
    public LineLoad.Share Load => load;

    public RttEstimator RoundTrip { get; private set; } = new(options);

    public CongestionWindow Congestion { get; private set; } = new(options, load);

    /// <summary>Forgets all measurements, which do not hold for another network path.</summary>
    public void Reset()
    {
        RoundTrip = new(options);
        Congestion = new(options, load);
    }

    /// <summary>Records a round-trip sample of <paramref name="rtt"/> microseconds.</summary>
    public void AddRttSample(long now, long rtt)
    {
        RoundTrip.AddSample(rtt);
        Congestion.OnRoundTrip(Math.Max(1, rtt));
        statistics.SmoothedRoundTrip = RoundTrip.Smoothed;
        statistics.CongestionWindow = Congestion.Bytes;
    }
}
