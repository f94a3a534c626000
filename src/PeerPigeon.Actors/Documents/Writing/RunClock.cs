using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Stamps the writes of the current run of this peer. None of its state is stored.</summary>
/// <remarks>
/// A write has up to three stamps:
/// <list type="bullet">
/// <item>Its <i>dot</i> identifies it: a replica id that is random for each run, and a number (<see cref="NextWrite()"/>).</item>
/// <item>Its <i>clock</i> orders concurrent writes. It is a hybrid logical clock: the date, with a counter in the low bits.</item>
/// <item>Its <i>time</i> and <i>life</i> order it among entries without causality, and on legacy peers (<see cref="Outrank"/>).</item>
/// </list>
/// Any member's date may be wrong. A clock that is far ahead therefore affects only the entry that has it.
/// </remarks>
internal sealed class RunClock(IMeshClock clock, Random random)
{
    // A date that is more than this many milliseconds ahead counts as wrong.
    private const long MaxAhead = 5 * 60 * 1000;

    // The latest date that is converted to a clock. It is a quarter of the range, so that later writes can still outrank it.
    private const long MaxDate = Causality.MaxClock >> (Causality.LogicalBits + 2);

    private long _latestClock;      // of all versions that were added, except those that are far ahead

    /// <summary>The number of the last write.</summary>
    public long Writes { get; private set; }

    public ulong Replica { get; private set; } = (ulong)random.NextInt64();

    public IMeshClock Clock => clock;

    /// <summary>The wall clock: milliseconds since 1970.</summary>
    public long Now => clock.UnixTime;

    /// <summary>Converts milliseconds since 1970 to a reading of the hybrid logical clock.</summary>
    public static long ClockAt(long time) => Math.Min(time, MaxDate) << Causality.LogicalBits;

    /// <summary>Advances the clock past a version. One that is far ahead is ignored, or it would decide the writes of all other entries.</summary>
    public void Observe(EntryHead head)
    {
        if (!IsFarAhead(head.Clock))
            _latestClock = Math.Max(_latestClock, head.Clock);
    }

    /// <summary>The clock for a write that is made now, and comes after some versions.</summary>
    public long After(IEnumerable<EntryHead> versions)
    {
        long current = Math.Max(_latestClock + 1, ClockAt(Now));
        return FirstAfter(versions, minimum: current);
    }

    /// <summary>The clock for a write that comes after some versions, but otherwise counts as made at an earlier date.</summary>
    /// <param name="asOf">That date, in milliseconds since 1970. Null, or a date that has not passed, means now.</param>
    public long After(IEnumerable<EntryHead> versions, long? asOf)
    {
        if (asOf is { } date && date < Math.Min(Now, MaxDate))
            return FirstAfter(versions, minimum: ClockAt(date));
        return After(versions);
    }

    /// <summary>Returns the time and life with which an entry outranks another where only those count.</summary>
    /// <remarks>They compare lives first, and then times. The time of an entry is never below its life.</remarks>
    public (long Time, long Life) Outrank(EntryHead? held)
    {
        long now = Math.Max(Now, 0);
        if (held is null)
            return (now, 1);

        bool isLaterTimeAccepted = held.Time < now + MaxAhead;
        if (isLaterTimeAccepted)
        {
            long later = Math.Max(now, held.Time + 1);
            return (Math.Max(later, held.Life), held.Life);
        }

        long nextLife = held.IsFrozen ? held.Life : held.Life + 1;
        return (Math.Max(now, nextLife), nextLife);
    }

    /// <summary>The dot of a note, a removal or a counter's entry.</summary>
    public Dot NextWrite()
    {
        Writes++;
        return new(Replica, Writes);
    }

    /// <summary>The dot of a version. Its number is at least the version's clock, so that a floor can stand for it later.</summary>
    /// <param name="versions">The versions in its place.</param>
    public Dot NextWrite(long versionClock, IEnumerable<EntryHead> versions)
    {
        // A replica of its own keeps a wrong clock out of the dots of later writes.
        bool inheritsWrongClock = versionClock > _latestClock + 1 && IsFarAhead(versionClock);
        if (inheritsWrongClock)
            return new(NewReplica(), versionClock);

        // A version that has seen a write which this run has not made yet is forged, or the machine was reverted with its memory.
        Dot unused = new(Replica, Writes + 1);
        if (versions.Any(head => head.Causality?.HasSeen(unused) == true))
            Replica = NewReplica();
        Writes = Math.Max(Writes + 1, versionClock);
        return new(Replica, Writes);
    }

    /// <inheritdoc cref="Causality.IsDefault" />
    public Dot NextDefault() => new(NewReplica(), 0);

    private static long FirstAfter(IEnumerable<EntryHead> versions, long minimum) => versions.Select(head => head.Clock + 1).Append(minimum).Max();

    private bool IsFarAhead(long reading) => reading >> Causality.LogicalBits > Now + MaxAhead;

    private ulong NewReplica() => (ulong)random.NextInt64(1, long.MaxValue);
}
