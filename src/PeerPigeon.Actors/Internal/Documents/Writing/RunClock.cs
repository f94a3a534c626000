using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The replica identity of the current run: numbers its writes and origins, and keeps a hybrid logical clock. None of it is persisted.
/// </summary>
/// <param name="mesh">Has the wall clock.</param>
/// <param name="clock">The time.</param>
/// <param name="random">Generates the replica id.</param>
internal sealed class RunClock(MeshContext mesh, IActorClock clock, Random random)
{
    /// <summary>How far ahead a time may be before version 0.2.0 refuses it, in milliseconds.</summary>
    private const long MaxAhead = 5 * 60 * 1000;

    private long _logical;

    /// <summary>The number of the last write.</summary>
    public long Writes { get; private set; }

    public ulong Replica { get; private set; } = (ulong)random.NextInt64();

    /// <summary>The numbers of the last shared and the last owned creation. They are apart, so that each has no gaps.</summary>
    public (long Shared, long Owned) Creations { get; set; }

    /// <summary>The wall clock: milliseconds since 1970.</summary>
    public long Now => mesh.Stamp(clock.Now);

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
        versions.Select(head => head.Clock + 1).Append(Math.Max(_logical + 1, Math.Min(Now, Causality.MaxClock >> 12) << Causality.LogicalBits))
            .Max();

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

    public Dot NextOrigin(bool isOwned)
    {
        Creations = isOwned ? Creations with { Owned = Creations.Owned + 1 } : Creations with { Shared = Creations.Shared + 1 };
        return new(Replica, isOwned ? Creations.Owned : Creations.Shared);
    }

    /// <summary>Switches to a new replica id if a malicious peer claims to have seen or removed writes that this replica has not made yet.</summary>
    public void RotateReplicaIfForged(IEnumerable<EntryHead> versions, RangeSet ended, bool isOwned)
    {
        if (versions.Any(head => head.Causality?.HasSeen(new(Replica, Writes + 1)) == true)
            || (ended.Ranges is [.., var last] && last.To > (isOwned ? Creations.Owned : Creations.Shared)))
            (Replica, Creations) = ((ulong)random.NextInt64(), default);
    }
}
