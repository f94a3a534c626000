using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// Emulates delay, jitter and loss between two TAP devices, for kernels without netem. It forwards Ethernet frames, so it affects both TCP and UDP.
/// Its threads end when the devices are deleted.
/// </summary>
internal static class LabRelay
{
    private const int LongestFrame = 2048;

    // The queue limit per direction, about 30 MB. Further frames are dropped, as in a congested router.
    private const int MaxUnderWay = 20_000;

    public static void Start(SafeFileHandle one, SafeFileHandle other, LabLine line)
    {
        StartWay(one, other, line);
        StartWay(other, one, line);
    }

    private static void StartWay(SafeFileHandle from, SafeFileHandle to, LabLine line)
    {
        BlockingCollection<(long Due, byte[] Frame)> underWay = new(MaxUnderWay);
        Begin(() => Read(from, underWay, line));
        Begin(() => Write(to, underWay));
    }

    private static void Begin(ThreadStart run) => new Thread(run) { IsBackground = true, Name = "pigeon-lab-relay" }.Start();

    private static void Read(SafeFileHandle from, BlockingCollection<(long Due, byte[] Frame)> underWay, LabLine line)
    {
        byte[] buffer = new byte[LongestFrame];
        long last = 0;
        while (Tap.Read(from, buffer) is { } length)
        {
            if (Random.Shared.NextDouble() < line.Loss)
                continue;
            TimeSpan delay = line.Delay + line.Jitter * (2 * Random.Shared.NextDouble() - 1);
            last = Math.Max(last, Stopwatch.GetTimestamp() + (long)(delay.TotalSeconds * Stopwatch.Frequency));
            underWay.TryAdd((last, buffer[..length]));
        }

        underWay.CompleteAdding();
    }

    private static void Write(SafeFileHandle to, BlockingCollection<(long Due, byte[] Frame)> underWay)
    {
        foreach ((long due, byte[] frame) in underWay.GetConsumingEnumerable())
        {
            while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is var left && left > TimeSpan.Zero)
                Thread.Sleep((int)Math.Ceiling(left.TotalMilliseconds));
            Tap.Write(to, frame);
        }
    }
}
