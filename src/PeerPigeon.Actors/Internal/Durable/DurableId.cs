using System.Globalization;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The id of a durable message. It holds all that is needed to reason about a message that is not stored here.</summary>
/// <param name="Sequence">Orders the messages from one sender to one addressee. A restored sender may repeat it.</param>
/// <param name="Origin">The origin of the message's document. It is unique, because each run numbers its origins from a random start.</param>
/// <param name="Expires">Milliseconds since 1970 on the sender's clock.</param>
internal sealed record DurableId(long Sequence, Dot Origin, long Expires)
{
    public const int RetentionDays = 7;

    private const ulong MaxNumber = 1UL << 47;

    public static TimeSpan MaxLifetime { get; } = TimeSpan.FromDays(365);

    public static Comparer<DurableId> BySequence { get; } = Comparer<DurableId>.Create(static (left, right) => left.Rank.CompareTo(right.Rank));

    public static Comparer<DurableId> ByExpiry { get; } =
        Comparer<DurableId>.Create(static (left, right) => (left.Expires, left.Rank).CompareTo((right.Expires, right.Rank)));

    public DateTimeOffset ExpiresAt => DateTimeOffset.FromUnixTimeMilliseconds(Expires);

    /// <summary>When the documents about this message expire. The margin covers wrong clocks, and a sender that returns late.</summary>
    public long RetainedUntil => Expires + (RetentionDays * TimeSpan.MillisecondsPerDay);

    private (long, ulong, long, long) Rank => (Sequence, Origin.Replica, Origin.Number, Expires);

    /// <returns>Null unless the text is exactly what <see cref="ToString"/> produces.</returns>
    public static DurableId? Parse(string text)
    {
        ulong[] numbers = Array.ConvertAll(
            text.Split('-', 5), part => ulong.TryParse(part, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong n) ? n : 0);
        if (numbers is not [< MaxNumber, _, < MaxNumber, < MaxNumber])
            return null;
        DurableId id = new((long)numbers[0], new(numbers[1], (long)numbers[2]), (long)numbers[3]);
        return id.ToString() == text ? id : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Sequence:x}-{Origin.Replica:x}-{Origin.Number:x}-{Expires:x}");
}
