using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>A time that has passed by this peer's clock and by those of other members. One clock that is far ahead must not erase anything.</summary>
internal sealed class AgreedTime(IMeshClock clock)
{
    private const int MaxSkew = 5 * 60_000;

    private readonly MemberClocks _witnesses = new(capacity: 3);
    private readonly ClockSteps _steps = new(clock);

    /// <summary>Raised when the first member reports its clock.</summary>
    public event Action? Known;

    /// <summary>The earliest of the clocks, in milliseconds since 1970; null until a member has reported its own.</summary>
    public long? Now => OfOthers is { } others ? Math.Min(clock.UnixTime, others) : null;

    /// <summary>As <see cref="Now"/>, without this peer's clock.</summary>
    public long? OfOthers => _witnesses.Count == 0 ? null : OtherClocks.Min();

    /// <summary>The current readings of the other members' clocks, in milliseconds since 1970.</summary>
    public IEnumerable<long> OtherClocks => _witnesses.Read(clock);

    /// <summary>This peer's clock or, if that is well behind, the median of all clocks. Of two clocks the later one counts.</summary>
    public long Corrected
    {
        get
        {
            long own = clock.UnixTime;
            long median = OtherClocks.Append(own).Order().ElementAt((Witnesses + 1) / 2);
            return median - own > MaxSkew ? median : own;
        }
    }

    /// <summary>The number of other members whose clocks count.</summary>
    public int Witnesses => _witnesses.Count;

    /// <summary><see cref="Now"/>, or at a peer that has met no other, its own clock once that <see cref="IsSteady"/>.</summary>
    public long? Confirmed => Now ?? (IsSteady ? clock.UnixTime : null);

    /// <summary>Whether this peer's clock has run for a day without being set, which a briefly wrong clock has not.</summary>
    public bool IsSteady => IsSteadyFor(TimeSpan.FromDays(1));

    public bool IsSteadyFor(TimeSpan period) => _steps.IsSteadyFor(period);

    /// <summary>A member has reported its wall clock.</summary>
    public void OnClock(PeerId member, long time)
    {
        bool isFirst = _witnesses.Count == 0;
        _witnesses.Add(member, time, clock);
        if (isFirst)
            Known?.Invoke();
    }
}
