namespace PeerPigeon.Protocol;

/// <summary>A reading of a clock that cannot be set, for timeouts and rates. It has a meaning only inside its process.</summary>
/// <remarks>The default value is long before the clock's start, so an event that has never happened counts as long ago.</remarks>
internal readonly record struct MonotonicTime : IComparable<MonotonicTime>
{
    private readonly long _ticks;

    private MonotonicTime(long ticks) => _ticks = ticks;

    public static MonotonicTime MinValue => default;

    public static MonotonicTime MaxValue => new(DateTime.MaxValue.Ticks);

    /// <summary>The time at which the clock started.</summary>
    public static MonotonicTime Start => new(DateTime.UnixEpoch.Ticks);

    public static MonotonicTime operator +(MonotonicTime time, TimeSpan duration) => new(checked(time._ticks + duration.Ticks));

    public static MonotonicTime operator -(MonotonicTime time, TimeSpan duration) => new(checked(time._ticks - duration.Ticks));

    public static TimeSpan operator -(MonotonicTime left, MonotonicTime right) => new(left._ticks - right._ticks);

    public static bool operator <(MonotonicTime left, MonotonicTime right) => left._ticks < right._ticks;

    public static bool operator >(MonotonicTime left, MonotonicTime right) => left._ticks > right._ticks;

    public static bool operator <=(MonotonicTime left, MonotonicTime right) => left._ticks <= right._ticks;

    public static bool operator >=(MonotonicTime left, MonotonicTime right) => left._ticks >= right._ticks;

    public static MonotonicTime Earlier(MonotonicTime left, MonotonicTime right) => left < right ? left : right;

    /// <summary>The earlier of two deadlines, where null means never.</summary>
    public static MonotonicTime? Earlier(MonotonicTime? left, MonotonicTime? right) => left is null || right < left ? right : left;

    public static MonotonicTime Later(MonotonicTime left, MonotonicTime right) => left > right ? left : right;

    public int CompareTo(MonotonicTime other) => _ticks.CompareTo(other._ticks);

    public override string ToString() => $"{this - Start} after the start";
}
