using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>A receiver's byte and message counters, with a timestamp from its own clock.</summary>
internal readonly record struct TrafficCounters(double AtMicros, long Bytes, long Messages)
{
    public static TrafficCounters Of(JObject json) => new((double)json["at"]!, (long)json["bytes"]!, (long)json["messages"]!);
}

/// <summary>Measures a running transfer: throughput at the receiver, and CPU time at both ends.</summary>
internal static class ThroughputMeter
{
    private const double Mega = 1e6;

    /// <summary>Waits for the warm-up to pass, then for the time of the measurement.</summary>
    /// <param name="counters">Reads the receiver's counters.</param>
    /// <param name="sender">Reads the sender's CPU time.</param>
    /// <param name="receiver">Reads the receiver's CPU time; the same delegate if one browser runs both ends.</param>
    public static async Task<(BenchColumn, double?)[]> MeasureAsync(
        Func<Task<TrafficCounters>> counters, Func<TimeSpan?> sender, Func<TimeSpan?> receiver, WebRtcPlan plan, CancellationToken stop)
    {
        await Task.Delay(plan.WarmUp, stop);
        TimeSpan? sent = sender();
        TimeSpan? received = receiver();
        TrafficCounters first = await counters();
        await Task.Delay(plan.Measure, stop);
        TrafficCounters last = await counters();
        double megabytes = (last.Bytes - first.Bytes) / Mega, seconds = (last.AtMicros - first.AtMicros) / Mega;
        double? sending = (sender() - sent)?.TotalMilliseconds / megabytes, receiving = (receiver() - received)?.TotalMilliseconds / megabytes;
        bool isOne = sender == receiver;
        return
        [
            (BenchColumn.MegabytesPerSecond, megabytes / seconds),
            (BenchColumn.MessagesPerSecond, (last.Messages - first.Messages) / seconds),
            (BenchColumn.Cpu, isOne ? sending : sending + receiving),
            (BenchColumn.SenderCpu, isOne ? null : sending),
            (BenchColumn.ReceiverCpu, isOne ? null : receiving),
        ];
    }
}
