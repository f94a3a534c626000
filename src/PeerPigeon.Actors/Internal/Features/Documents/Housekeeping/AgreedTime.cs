using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Documents;

/// <summary>A time that has passed by this peer's clock and by those of other members. One clock that is far ahead must not erase anything.</summary>
/// <param name="run">The wall clock.</param>
/// <param name="clock">The monotonic clock.</param>
internal sealed class AgreedTime(RunClock run, IActorClock clock)
{
    private const int MaxWitnesses = 3, MaxClockStep = 60_000, MaxSkew = 5 * 60_000;

    // The members that have most recently reported their clocks, relative to the monotonic clock, because the local one may be set meanwhile.
    private readonly List<(PeerId Member, long Offset)> _witnesses = [];
    private (long Offset, TimeSpan Since) _steady = (run.WallClockOffset, clock.Monotonic);

    /// <summary>Raised when the first member reports its clock.</summary>
    public event Action? Known;

    /// <summary>The earliest of the clocks, in milliseconds since 1970; null until a member has reported its own.</summary>
    public long? Now => OfOthers is { } others ? Math.Min(run.Now, others) : null;

    /// <summary>As <see cref="Now"/>, without this peer's clock.</summary>
    public long? OfOthers => _witnesses.Count == 0 ? null : OtherClocks.Min();

    /// <summary>The current readings of the other members' clocks, in milliseconds since 1970.</summary>
    public IEnumerable<long> OtherClocks => _witnesses.Select(witness => Monotonic + witness.Offset);

    /// <summary>This peer's clock or, if that is well behind, the median of all clocks. Of two clocks the later one counts.</summary>
    public long Corrected => OtherClocks.Append(run.Now).Order().ElementAt((Witnesses + 1) / 2) is var median && median - run.Now > MaxSkew
        ? median
        : run.Now;

    /// <summary>The number of other members whose clocks count.</summary>
    public int Witnesses => _witnesses.Count;

    /// <summary><see cref="Now"/>, or at a peer that has met no other, its own clock once that <see cref="IsSteady"/>.</summary>
    public long? Confirmed => Now ?? (IsSteady ? run.Now : null);

    /// <summary>Whether this peer's clock has run for a day without being set, which a briefly wrong clock has not.</summary>
    public bool IsSteady => IsSteadyFor(TimeSpan.FromDays(1));

    private long Monotonic => (long)clock.Monotonic.TotalMilliseconds;

    public bool IsSteadyFor(TimeSpan period)
    {
        if (Math.Abs(run.WallClockOffset - _steady.Offset) > MaxClockStep)
            _steady = (run.WallClockOffset, clock.Monotonic);
        return clock.Monotonic - _steady.Since >= period;
    }

    /// <summary>A member has reported its wall clock.</summary>
    public void OnClock(PeerId member, long time)
    {
        bool isFirst = _witnesses.Count == 0;
        _witnesses.RemoveAll(witness => witness.Member == member);
        _witnesses.Add((member, Math.Clamp(time, 0, JsonNumber.MaxSafeInteger) - Monotonic));
        if (_witnesses.Count > MaxWitnesses)
            _witnesses.RemoveAt(0);
        if (isFirst)
            Known?.Invoke();
    }
}
