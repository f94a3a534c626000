using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// Emulates a line between two TAP devices. It forwards Ethernet frames, so it affects both TCP and UDP. Its threads end when the devices are
/// deleted.
/// </summary>
internal sealed class ImpairmentRelay(NetworkImpairment impairment)
{
    private const int MaxFrameBytes = 2048;

    // The queue limit per direction, about 30 MB. Further frames are dropped, as in a congested router.
    private const int MaxQueuedFrames = 20_000;

    private readonly long _start = Stopwatch.GetTimestamp();
    private volatile NetworkImpairment _impairment = impairment;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_start);

    public void Start(SafeFileHandle one, SafeFileHandle other)
    {
        StartDirection(one, other);
        StartDirection(other, one);
    }

    /// <summary>Changes the line for the frames that follow.</summary>
    public void Change(NetworkImpairment line) => _impairment = line;

    private static void StartThread(ThreadStart run) => new Thread(run) { IsBackground = true, Name = "pigeon-lab-relay" }.Start();

    private void StartDirection(SafeFileHandle from, SafeFileHandle to)
    {
        BlockingCollection<(TimeSpan Due, byte[] Frame)> queue = new(MaxQueuedFrames);
        StartThread(() => Read(from, queue));
        StartThread(() => Write(to, queue));
    }

    private void Read(SafeFileHandle from, BlockingCollection<(TimeSpan Due, byte[] Frame)> queue)
    {
        byte[] buffer = new byte[MaxFrameBytes];
        LineModel line = new(Random.Shared);
        while (Tap.Read(from, buffer) is { } length)
        {
            if (line.Send(Now, length, _impairment) is { } due)
                queue.TryAdd((due, buffer[..length]));
        }

        queue.CompleteAdding();
    }

    private void Write(SafeFileHandle to, BlockingCollection<(TimeSpan Due, byte[] Frame)> queue)
    {
        foreach ((TimeSpan due, byte[] frame) in queue.GetConsumingEnumerable())
        {
            for (TimeSpan left = due - Now; left > TimeSpan.Zero; left = due - Now)
                Thread.Sleep((int)Math.Ceiling(left.TotalMilliseconds));
            Tap.Write(to, frame);
        }
    }
}
