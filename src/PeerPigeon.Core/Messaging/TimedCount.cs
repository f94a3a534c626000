namespace PeerPigeon.Core;

/// <summary>A number of events, and the times of the first and the last.</summary>
internal readonly record struct TimedCount(TimeSpan First, TimeSpan Last, long Count)
{
    public TimedCount(TimeSpan time) : this(time, time, 1)
    {
    }

    public TimedCount Merge(TimedCount other) =>
        new(First < other.First ? First : other.First, Last > other.Last ? Last : other.Last, Count + other.Count);

    /// <summary>How many happened at or after a time, assuming that they were evenly spread.</summary>
    public long Since(TimeSpan time) => time <= First ? Count : time > Last ? 0 : 1 + (long)((Count - 1) * ((Last - time) / (Last - First)));
}
