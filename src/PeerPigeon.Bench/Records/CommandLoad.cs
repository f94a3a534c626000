using System.Collections.Concurrent;
using System.Diagnostics;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Bench.Records;

/// <summary>Runs many commands concurrently on one peer, and holds their latencies and errors.</summary>
/// <param name="Took">From the first command to the last answer.</param>
/// <param name="Millis">The latency of each command.</param>
/// <param name="Faults">How many failed, by error code.</param>
internal sealed record CommandLoad(TimeSpan Took, double[] Millis, IReadOnlyDictionary<string, int> Faults)
{
    /// <summary>The number of commands in flight.</summary>
    public const int InFlight = 32;

    public static async Task<CommandLoad> RunAsync(PeerProcess peer, int count, Func<int, string> command, CancellationToken stop)
    {
        double[] millis = new double[count];
        ConcurrentDictionary<string, int> faults = new(StringComparer.Ordinal);
        int last = -1;
        long began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, InFlight).Select(async _ =>
        {
            for (int i = Interlocked.Increment(ref last); i < count; i = Interlocked.Increment(ref last))
            {
                long sentAt = Stopwatch.GetTimestamp();
                if (await peer.CommandAsync(command(i)).WaitAsync(stop) is { } fault)
                    faults.AddOrUpdate(fault, 1, static (_, before) => before + 1);
                millis[i] = Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds;
            }
        }));
        return new(Stopwatch.GetElapsedTime(began), millis, faults);
    }
}
