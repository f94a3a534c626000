namespace PeerPigeon.Bench;

/// <summary>Computes percentiles by the nearest-rank method.</summary>
internal static class Percentiles
{
    /// <summary>The smallest sample that the given share (0 to 1) of all samples does not exceed.</summary>
    public static double Of(double[] samples, double share)
    {
        double[] sorted = [.. samples.Order()];
        return sorted[Math.Clamp((int)Math.Ceiling(share * sorted.Length) - 1, 0, sorted.Length - 1)];
    }
}
