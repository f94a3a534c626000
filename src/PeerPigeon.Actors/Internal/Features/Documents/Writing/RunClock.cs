using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Documents;

/// <summary>
/// The replica identity of the current run: numbers its writes, and keeps a hybrid logical clock. None of it is persisted.
/// </summary>
/// <param name="random">Generates the replica id.</param>
internal sealed class RunClock(IMeshClock clock, Random random)
{
    /// <summary>How far ahead a time may be before version 0.2.0 refuses it, in milliseconds.</summary>
    private const long MaxAhead = 5 * 60 * 1000;

    private long _logical;

    /// <summary>The number of the last write.</summary>
    public long Writes { get; private set; }

    public ulong Replica { get; private set; } = (ulong)random.NextInt64();

    public IMeshClock Clock => clock;

    /// <summary>The wall clock: milliseconds since 1970.</summary>
    public long Now => clock.UnixTime;

    /// <summary>Converts milliseconds since 1970 to a reading of the hybrid logical clock.</summary>
    public static long ClockAt(long time) => Math.Min(time, Causality.MaxClock >> 12) << Causality.LogicalBits;

    /// <summary>
    /// Advances the clock past a received version. A clock that is far ahead is not adopted, because it would decide the concurrent writes of all
    /// other entries.
    /// </summary>
    public void Observe(EntryHead head)
    {
        if (head.Clock >> Causality.LogicalBits <= Now + MaxAhead)
            _logical = Math.Max(_logical, head.Clock);
    }

    /// <summary>The hybrid logical clock for a write that comes after some versions.</summary>
    public long After(IEnumerable<EntryHead> versions) =>
        versions.Select(head => head.Clock + 1).Append(Math.Max(_logical + 1, ClockAt(Now))).Max();

    /// <summary>The clock for a write that comes after some versions, but is otherwise no later than a time, if one is given.</summary>
    public long After(IEnumerable<EntryHead> versions, long? asOf) => asOf < Math.Min(Now, Causality.MaxClock >> 12)
        ? versions.Select(head => head.Clock + 1).Append(asOf.Value << Causality.LogicalBits).Max()
        : After(versions);

    /// <summary>Returns the time and life with which an entry outranks another on peers of version 0.2.0.</summary>
    /// <remarks>They reject timestamps far in the future, so such an entry is outranked by a higher life with the current time.</remarks>
    public (long Time, long Life) Outrank(EntryHead? held)
    {
        long now = Math.Max(Now, 0);
        if (held is null)
            return (now, 1);
        bool isAhead = held.Time >= now + MaxAhead;
        long life = isAhead && !held.IsFrozen ? held.Life + 1 : held.Life;
        return (Math.Max(life, isAhead ? now : Math.Max(now, held.Time + 1)), life);
    }

    public Dot NextWrite() => new(Replica, ++Writes);

    /// <summary>The dot of a version. Its number is at least the version's clock, so that a floor can stand for it later.</summary>
    /// <param name="versions">The versions in its place.</param>
    public Dot NextWrite(long versionClock, IEnumerable<EntryHead> versions)
    {
        // A clock that is far ahead must not reach the dots of other entries.
        if (versionClock > _logical + 1 && versionClock >> Causality.LogicalBits > Now + MaxAhead)
            return new(NewReplica(), versionClock);
        // A version that has seen a write which this run has not made is forged, or the machine was reverted with its memory.
        if (versions.Any(head => head.Causality?.HasSeen(new Dot(Replica, Writes + 1)) == true))
            Replica = NewReplica();
        return new(Replica, Writes = Math.Max(Writes + 1, versionClock));
    }

    /// <inheritdoc cref="Causality.IsDefault" />
    public Dot NextDefault() => new(NewReplica(), 0);

    private ulong NewReplica() => (ulong)random.NextInt64(1, long.MaxValue);
}
