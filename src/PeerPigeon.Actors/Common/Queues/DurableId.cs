using System.Buffers;
using System.Globalization;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The id of a durable message. It holds all that is needed to reason about a message that is not stored here.</summary>
/// <param name="Sequence">Orders the messages from one sender to one addressee. A restored sender may repeat it.</param>
/// <param name="Origin">A random stream and a number in it, which make the id unique. A run of the sender has a stream for each addressee.</param>
/// <param name="Expires">Milliseconds since 1970 on the sender's clock.</param>
internal sealed record DurableId(long Sequence, Dot Origin, long Expires)
{
    public const int RetentionDays = 7;

    public const long Retention = RetentionDays * TimeSpan.MillisecondsPerDay;

    public const long MaxRetention = (365 * TimeSpan.MillisecondsPerDay) + Retention;

    /// <summary>The expiry and the lifetime of a message that does not expire. It is the year 2500.</summary>
    public const long Never = 16_725_225_600_000;

    /// <summary>The limit of the sequence, the number and the expiry.</summary>
    public const long MaxField = (long)MaxNumber - 1;

    private const ulong MaxNumber = 1UL << 47;

    public static TimeSpan MaxLifetime { get; } = TimeSpan.FromDays(365);

    public static Comparer<DurableId> BySequence { get; } = Comparer<DurableId>.Create(static (left, right) =>
        left.Sequence == right.Sequence ? left.Rank.CompareTo(right.Rank) : left.Sequence.CompareTo(right.Sequence));

    public DateTimeOffset ExpiresAt => TimeOf(Expires);

    /// <summary>When its outcome may be forgotten. The margin covers wrong clocks, and a sender that returns late.</summary>
    public long RetainedUntil => Expires + Retention;

    private (long, ulong, long, long) Rank => (Sequence, Origin.Replica, Origin.Number, Expires);

    /// <summary>The lifetime in milliseconds for the <c>expiresIn</c> of a call.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is neither infinite nor within the limit.</exception>
    public static long LifetimeOf(TimeSpan expiresIn) => expiresIn == Timeout.InfiniteTimeSpan ? Never
        : expiresIn > TimeSpan.Zero && expiresIn <= MaxLifetime ? (long)Math.Ceiling(expiresIn.TotalMilliseconds)
        : throw new ArgumentOutOfRangeException(
            nameof(expiresIn), expiresIn, "expiresIn must be positive and at most 365 days, or Timeout.InfiniteTimeSpan for no expiry");

    /// <returns>Null unless the text is exactly what <see cref="ToString"/> produces.</returns>
    public static DurableId? Parse(string text)
    {
        ulong[] numbers = Array.ConvertAll(
            text.Split('-', 5), part => ulong.TryParse(part, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong n) ? n : 0);
        if (numbers is not [< MaxNumber, _, < MaxNumber, < MaxNumber])
            return null;
        DurableId id = new((long)numbers[0], new Dot(numbers[1], (long)numbers[2]), (long)numbers[3]);
        return id.ToString() == text ? id : null;
    }

    public static DurableId Read(ref BinaryFieldReader fields) =>
        new(fields.ReadNumber(MaxField), new Dot(fields.ReadFixed(), fields.ReadNumber(MaxField)), fields.ReadNumber(MaxField));

    public static DateTimeOffset TimeOf(long expires) =>
        expires >= Never ? DateTimeOffset.MaxValue : DateTimeOffset.FromUnixTimeMilliseconds(expires);

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteNumber(Sequence);
        output.WriteFixed(Origin.Replica);
        output.WriteNumber(Origin.Number);
        output.WriteNumber(Expires);
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Sequence:x}-{Origin.Replica:x}-{Origin.Number:x}-{Expires:x}");
}
