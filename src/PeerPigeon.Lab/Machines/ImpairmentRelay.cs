using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// Emulates delay, jitter and loss between two TAP devices, for kernels without netem. It forwards Ethernet frames, so it affects both TCP and UDP.
/// Its threads end when the devices are deleted.
/// </summary>
internal static class ImpairmentRelay
{
    private const int MaxFrameBytes = 2048;

    // The queue limit per direction, about 30 MB. Further frames are dropped, as in a congested router.
    private const int MaxQueuedFrames = 20_000;

    public static void Start(SafeFileHandle one, SafeFileHandle other, NetworkImpairment impairment)
    {
        StartDirection(one, other, impairment);
        StartDirection(other, one, impairment);
    }

    private static void StartDirection(SafeFileHandle from, SafeFileHandle to, NetworkImpairment impairment)
    {
        BlockingCollection<(long Due, byte[] Frame)> queue = new(MaxQueuedFrames);
        StartThread(() => Read(from, queue, impairment));
        StartThread(() => Write(to, queue));
    }

    private static void StartThread(ThreadStart run) => new Thread(run) { IsBackground = true, Name = "pigeon-lab-relay" }.Start();

    private static void Read(SafeFileHandle from, BlockingCollection<(long Due, byte[] Frame)> queue, NetworkImpairment impairment)
    {
        byte[] buffer = new byte[MaxFrameBytes];
        long last = 0;
        while (Tap.Read(from, buffer) is { } length)
        {
            if (Random.Shared.NextDouble() < impairment.Loss)
                continue;
            TimeSpan delay = impairment.Delay + impairment.Jitter * (2 * Random.Shared.NextDouble() - 1);
            last = Math.Max(last, Stopwatch.GetTimestamp() + (long)(delay.TotalSeconds * Stopwatch.Frequency));
            queue.TryAdd((last, buffer[..length]));
        }

        queue.CompleteAdding();
    }

    private static void Write(SafeFileHandle to, BlockingCollection<(long Due, byte[] Frame)> queue)
    {
        foreach ((long due, byte[] frame) in queue.GetConsumingEnumerable())
        {
            while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is var left && left > TimeSpan.Zero)
                Thread.Sleep((int)Math.Ceiling(left.TotalMilliseconds));
            Tap.Write(to, frame);
        }
    }
}
