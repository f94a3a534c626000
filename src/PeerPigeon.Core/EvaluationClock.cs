using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The current time during one evaluation. It records the earliest future deadline that any rule checked.</summary>
/// <remarks>
/// Without new input, all rules give the same result until that deadline, so the next evaluation time needs no separate calculation.
/// </remarks>
internal sealed class EvaluationClock(MonotonicTime now)
{
    /// <summary>The earliest future deadline checked so far; null if there is none.</summary>
    public MonotonicTime? NextChange { get; private set; }

    /// <summary>Whether this time has come. <see cref="MonotonicTime.MaxValue"/> never does.</summary>
    public bool HasReached(MonotonicTime time)
    {
        if (time <= now)
            return true;
        if (time < (NextChange ?? MonotonicTime.MaxValue))
            NextChange = time;
        return false;
    }
}
