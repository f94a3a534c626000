using PeerPigeon.Actors.Internal.Base.Runtime;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The time by which stored data may be erased. It follows a wall clock that has jumped ahead only after an hour of running.</summary>
/// <remarks>A start counts as such a jump, from the newest time that is stored. A clock that is set back is followed at once.</remarks>
/// <param name="clock">The monotonic clock.</param>
/// <param name="wallClock">Milliseconds since 1970.</param>
internal sealed class ConfirmedTime(IActorClock clock, Func<long> wallClock)
{
    public const long Delay = TimeSpan.MillisecondsPerHour;

    private long _offset;
    private (long Offset, long Since)? _jump;

    /// <summary>Milliseconds since 1970; never ahead of the wall clock.</summary>
    public long Now
    {
        get
        {
            long running = Running, offset = wallClock() - running;
            if (_jump is not { } jump || offset > jump.Offset + QueueContext.MaxClockStep)
                _jump = jump = (offset, running);
            if (offset <= _offset + QueueContext.MaxClockStep || running - jump.Since >= Delay)
                (_offset, _jump) = (offset, null);
            return running + _offset;
        }
    }

    private long Running => (long)clock.Monotonic.TotalMilliseconds;

    /// <summary>Takes a time that an earlier run has stored, so that a peer that never runs for an hour also erases old data.</summary>
    public void Observe(long time) => _offset = Math.Max(_offset, time - Running);
}
