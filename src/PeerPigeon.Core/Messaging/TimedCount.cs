using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A number of events, and the times of the first and the last.</summary>
internal readonly record struct TimedCount(MonotonicTime First, MonotonicTime Last, long Count)
{
    public TimedCount(MonotonicTime time) : this(time, time, 1)
    {
    }

    public static TimedCount None => new(MonotonicTime.Start, MonotonicTime.Start, 0);

    public TimedCount Merge(TimedCount other) =>
        new(MonotonicTime.Earlier(First, other.First), MonotonicTime.Later(Last, other.Last), Count + other.Count);

    /// <summary>How many happened at or after a time, assuming that they were evenly spread.</summary>
    public long Since(MonotonicTime time) =>
        time <= First ? Count : time > Last ? 0 : 1 + (long)((Count - 1) * ((Last - time) / (Last - First)));
}
