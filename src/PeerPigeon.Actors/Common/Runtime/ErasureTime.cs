using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The date up to which stored data may be erased. A clock that is briefly ahead must only hide that data.</summary>
/// <remarks>
/// It begins at the latest date that has been proved, and advances with the running time. It follows an earlier wall clock at once. It follows a
/// later one after a delay, and only if that clock has been steady for the last hour.
/// </remarks>
/// <param name="delay">How long the wall clock must be ahead before it is believed.</param>
internal sealed class ErasureTime(IMeshClock clock, TimeSpan delay)
{
    public static readonly TimeSpan MinDelay = TimeSpan.FromHours(1);

    private readonly ClockSteps _steps = new(clock);
    private RunningDate _date = RunningDate.Of(unixTime: 0, clock.Now);
    private MonotonicTime _agreedAt = clock.Now;

    /// <summary>Milliseconds since 1970; never ahead of the wall clock.</summary>
    public long Now
    {
        get
        {
            RunningDate wallClock = new(clock.WallClockOffset);
            bool isSteady = _steps.IsSteadyFor(MinDelay);
            bool isAhead = wallClock.Offset > _date.Offset + ClockSteps.Tolerance;
            if (!isAhead || (isSteady && clock.Now - _agreedAt >= delay))
            {
                _date = wallClock;
                _agreedAt = clock.Now;
            }

            return _date.At(clock.Now);
        }
    }

    /// <summary>Takes a date that has surely passed, so that a peer that never runs for the whole delay also erases old data.</summary>
    public void Observe(long time)
    {
        var observed = RunningDate.Of(time, clock.Now);
        if (observed.Offset > _date.Offset)
            _date = observed;
    }
}
