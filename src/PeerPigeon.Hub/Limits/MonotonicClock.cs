using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Time for a <see cref="TokenBucket"/> that never jumps. A wall clock that is set back would stop its refill.</summary>
internal sealed class MonotonicClock(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();

    public MonotonicTime Now => MonotonicTime.Start + time.GetElapsedTime(_start);
}
