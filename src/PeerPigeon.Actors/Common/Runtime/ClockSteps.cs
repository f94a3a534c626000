using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Detects that the date has jumped, because the clock was set, or the machine was resumed or reverted to a snapshot.</summary>
internal sealed class ClockSteps(IMeshClock clock)
{
    /// <summary>A change of up to this many milliseconds is an ordinary adjustment.</summary>
    public const long Tolerance = 60_000;

    private long _offset = clock.WallClockOffset;
    private MonotonicTime _steadySince = clock.Now;

    /// <summary>Whether the date has jumped since this detector was last used.</summary>
    public bool Detect()
    {
        long offset = clock.WallClockOffset;
        if (Math.Abs(offset - _offset) <= Tolerance)
            return false;
        _offset = offset;
        _steadySince = clock.Now;
        return true;
    }

    /// <summary>Whether the clock has run for a period without a jump, which a briefly wrong clock has not.</summary>
    public bool IsSteadyFor(TimeSpan period) => !Detect() && clock.Now - _steadySince >= period;
}
