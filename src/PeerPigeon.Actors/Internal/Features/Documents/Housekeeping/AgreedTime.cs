using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A time that has passed by this peer's clock and by those of other members. One clock that is far ahead must not erase anything.</summary>
/// <param name="run">The wall clock.</param>
/// <param name="clock">The monotonic clock.</param>
internal sealed class AgreedTime(RunClock run, IActorClock clock)
{
    private const int MaxWitnesses = 3;

    // The members that have most recently reported their clocks, relative to the monotonic clock, because the local one may be set meanwhile.
    private readonly List<(PeerId Member, long Offset)> _witnesses = [];

    /// <summary>The earliest of the clocks, in milliseconds since 1970; null until a member has reported its own.</summary>
    public long? Now => _witnesses.Count == 0 ? null : Math.Min(run.Now, Monotonic + _witnesses.Min(witness => witness.Offset));

    private long Monotonic => (long)clock.Monotonic.TotalMilliseconds;

    /// <summary>A member has reported its wall clock.</summary>
    public void OnClock(PeerId member, long time)
    {
        _witnesses.RemoveAll(witness => witness.Member == member);
        _witnesses.Add((member, Math.Clamp(time, 0, JsonNumber.MaxSafeInteger) - Monotonic));
        if (_witnesses.Count > MaxWitnesses)
            _witnesses.RemoveAt(0);
    }
}
