namespace PeerPigeon.Bench.WebRtc;

/// <summary>The durations and sizes of the WebRTC benchmark.</summary>
/// <param name="Measure">How long each value is measured.</param>
/// <param name="WarmUp">The warm-up before each measurement.</param>
/// <param name="Connects">Connections opened and closed one after the other.</param>
/// <param name="MemoryCounts">The connection counts at which memory is measured, ascending.</param>
/// <param name="IdleConnections">The connection count at which idle CPU time is measured; at most the largest count for memory.</param>
/// <param name="Settle">The wait before idle CPU time is measured, while the JIT compiler is still busy.</param>
/// <param name="Idle">How long idle CPU time is measured.</param>
internal sealed record WebRtcPlan(
    TimeSpan Measure, TimeSpan WarmUp, int Connects, int[] MemoryCounts, int IdleConnections, TimeSpan Settle, TimeSpan Idle)
{
    /// <summary>Message sizes, from a chat line over a packet and a file chunk to the maximums of 1.1.3 and Chromium.</summary>
    public static readonly int[] MessageBytes = [200, 1_000, 16_384, 65_536, 262_144];

    /// <summary>The size of the bulk messages that compete with pings.</summary>
    public const int BulkBytes = 16_384;

    /// <summary>The size of a ping.</summary>
    public const int PingBytes = 64;

    public static WebRtcPlan Of(BenchArguments arguments) => arguments.Quick
        ? new(TimeSpan.FromSeconds(arguments.Seconds), TimeSpan.FromSeconds(0.1), 8, [4, 16], 8, TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(1))
        : new(
            TimeSpan.FromSeconds(arguments.Seconds), TimeSpan.FromSeconds(0.5), 60, [50, 500], 200, TimeSpan.FromSeconds(3),
            TimeSpan.FromSeconds(Math.Max(5, arguments.Seconds)));
}
