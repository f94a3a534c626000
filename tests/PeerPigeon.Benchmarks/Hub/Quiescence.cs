using System.Diagnostics;
using PeerPigeon.Bench.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>Detects that a server has finished sending to its clients, which it does not announce.</summary>
internal static class Quiescence
{
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMilliseconds(300);

    // The hub keeps introducing more peers to clients that never signal, so it may never fall quiet.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(8);

    /// <summary>Waits until no client receives a frame for a while.</summary>
    /// <returns>The total number of frames, and the timestamp of the last one.</returns>
    public static async Task<(long Frames, long LastAt)> WaitAsync(IReadOnlyCollection<LoadClient> clients)
    {
        long start = Stopwatch.GetTimestamp();
        for (long before = -1, now; ; before = now)
        {
            now = clients.Sum(client => client.Frames);
            if (now == before || Stopwatch.GetElapsedTime(start) > MaxWait)
                return (now, clients.Max(client => client.LastFrameAt));
            await Task.Delay(QuietPeriod);
        }
    }
}
