using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The time from which this peer computes the expiry of a document. A clock that is behind must not make it expire early.</summary>
/// <remarks>
/// One clock that differs proves nothing, and a clock that jumps ahead may be that of a machine that has slept. So the own clock counts as slow
/// only on two pieces of evidence, out of: a member's clock, that of a second member, that it was set back, and that it was set forward again.
/// </remarks>
internal sealed class ExpiryClock
{
    // Members accept times that are this far ahead, so an own version can have such a time although no clock was set.
    private const long Tolerance = 5 * 60 * 1000;

    private readonly PeerId _self;
    private readonly RunClock _run;
    private readonly AgreedTime _agreed;
    private readonly Action<EntryHead, long, Action> _rewrite;

    // Clock readings are offsets from the monotonic clock.
    private readonly Dictionary<EntryHead, long> _doubtful = [];      // written after the clock was set back, with no member to ask
    private readonly HashSet<EntryHead> _correcting = [];
    private long _latestOffset;

    /// <param name="replica">The stored versions.</param>
    /// <param name="run">The wall clock.</param>
    /// <param name="agreed">The clocks of other members.</param>
    /// <param name="rewrite">Writes a version again with another expiry, and then calls back.</param>
    public ExpiryClock(PeerId self, DocumentReplica replica, RunClock run, AgreedTime agreed, Action<EntryHead, long, Action> rewrite)
    {
        _self = self;
        _run = run;
        _agreed = agreed;
        _rewrite = rewrite;
        _latestOffset = run.Clock.WallClockOffset;
        replica.Added += OnAdded;
        replica.Dropped += head => _doubtful.Remove(head);
    }

    /// <summary>Milliseconds since 1970.</summary>
    public long Now => _run.Now + Lag;

    private bool IsSetBack => _latestOffset - _run.Clock.WallClockOffset > Tolerance;

    // By how many milliseconds this peer's clock is known to be behind.
    private long Lag
    {
        get
        {
            int witnessesNeeded = IsSetBack ? 1 : 2;
            if (_agreed.Witnesses < witnessesNeeded || _agreed.OfOthers is not { } others)
                return 0;
            long lag = others - _run.Now;
            return lag > Tolerance ? lag : 0;
        }
    }

    /// <summary>Whether a version is being replaced by one with a later expiry, and must not be deleted.</summary>
    public bool IsCorrecting(EntryHead head) => _correcting.Contains(head);

    /// <summary>Postpones the expiry of the versions that have turned out to be written with a slow clock.</summary>
    public void Review()
    {
        if (_doubtful.Count == 0)
            return;
        long offset = _run.Clock.WallClockOffset + Lag;
        (EntryHead Head, long Error)[] early = [.. _doubtful.Select(pair => (pair.Key, offset - pair.Value)).Where(one => one.Item2 > Tolerance)];
        if (_agreed.Witnesses > 0)
            _doubtful.Clear();
        foreach ((EntryHead head, long error) in early)
        {
            _doubtful.Remove(head);
            _correcting.Add(head);
            _rewrite(head, head.Causality!.Expires + error, () => _correcting.Remove(head));
        }
    }

    private void OnAdded(EntryHead head)
    {
        if (!head.Writer.SameBytes(_self))
            return;
        long offset = _run.Clock.WallClockOffset;
        _latestOffset = Math.Max(_latestOffset, offset + Math.Max(head.Time - _run.Now, 0));
        bool isExpiringWriteOfThisRun = head.Causality is { Expires: > 0 } version && version.Dot.Replica == _run.Replica;
        if (isExpiringWriteOfThisRun && IsSetBack && _agreed.Witnesses == 0)
            _doubtful[head] = offset;
    }
}
