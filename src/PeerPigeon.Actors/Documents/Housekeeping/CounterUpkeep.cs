using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Releases the space of cleared and retired shares, and repeats additions of this peer that went to a sum which no longer counts.</summary>
/// <remarks>Additions are repeated after a disk was restored, or after another member has absorbed the sum.</remarks>
/// <param name="commits">Erases the rows of deleted sums.</param>
/// <param name="counters">Writes the sums.</param>
/// <param name="retired">Absorbs the shares of departed writers.</param>
/// <param name="timers">Confirm that a grace period has really passed.</param>
/// <param name="agreedNow">The time that other members agree has passed; null while this peer may not remove the shares of others.</param>
/// <param name="deletionsKept">How long a cleared sum waits for a writer that has a state directory.</param>
/// <param name="catchUp">Knows whether this peer has compared, and so has the latest version of its own sums.</param>
internal sealed class CounterUpkeep(
    DocumentTable table, DocumentCommits commits, CounterWrites counters, RetiredShares retired, GraceTimers timers, Func<long?> agreedNow,
    TimeSpan deletionsKept, CatchUp catchUp, Action<IWrite, Action<object>> enqueue, IActorClock clock)
{
    // How long the cleared sum of a single run waits for a concurrent addition. Its writer has usually ended, so any member releases it.
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(30);

    private static readonly TimeSpan ReleaseDelay = TimeSpan.FromSeconds(1), RetryDelay = TimeSpan.FromMinutes(1);

    private readonly SortedSet<string> _cleared = new(StringComparer.Ordinal);      // counters in which a sum of this peer has a marker
    private bool _isStopped, _isDue, _hasStartedTimers;

    /// <summary>How long a cleared or retired share waits for additions that this peer has not seen.</summary>
    public static TimeSpan GracePeriodOf(CounterShare? share, TimeSpan deletionsKept) =>
        share is { IsContinued: true } ? deletionsKept : AbandonedAfter;

    /// <inheritdoc cref="DocumentReplica.Changed" />
    public void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        if (after is [{ Kind: DocumentKind.Cleared } marker, ..] && counters.IsOwn(marker))
            ReleaseSoon(marker.Name);
        if (before is not [{ Kind: DocumentKind.Counter, Description.Label: { } name } sum, ..])
            return;
        if (!CounterRuns.AreListed(sum) || !counters.IsOwn(sum))
            return;
        CounterRuns runs = new CounterShare(table.Encryption, before, []).Added.Runs;
        if (!LostRuns(runs, sum, after).Any())
            return;

        // Until the additions are repeated, these rows are their only record. A full disk or a crash can delay that beyond this run.
        EntryHead[] rows = [.. before.Where(head => !head.IsHeld)];
        Array.ForEach(rows, commits.KeepRow);
        clock.Next(() => Repeat(name, sum, rows, () => [.. LostRuns(runs, sum, after)]));
    }

    /// <summary>This peer has compared with a member, so it can do the work that had to wait for that.</summary>
    public void OnCompared()
    {
        if (!_hasStartedTimers)
            timers.Update();
        _hasStartedTimers = true;
        ReleaseOwn();
        if (_isDue && agreedNow() is not null)
            RunMaintenance();
    }

    /// <summary>Releases the cleared sums, and absorbs the retired ones, that have waited long enough.</summary>
    public void RunMaintenance()
    {
        if (_isStopped)
            return;
        timers.Update();
        long? now = agreedNow();
        _isDue = now is null;
        IEnumerable<EntryHead> markers = catchUp.HasCompared ? table.Entries.All.Where(head => head.Kind == DocumentKind.Cleared) : [];
        foreach (string name in markers.Select(marker => marker.Name).Distinct(StringComparer.Ordinal).ToArray())
            Release(name, share => counters.IsOwn(share.Latest) || IsAbandoned(share, now));
        if (now is null)
            return;
        foreach (DeferredWrite write in retired.Settle(now.Value, timers))
            enqueue(write, static _ => { });
    }

    public void End() => _isStopped = true;

    private void ReleaseSoon(string storedName)
    {
        bool isNew = _cleared.Add(storedName);
        if (isNew && !clock.IsRunning(this))
            clock.Once(this, ReleaseDelay, ReleaseOwn);
    }

    // Only after a comparison is this peer sure to have the latest versions of its own sums.
    private void ReleaseOwn()
    {
        if (!catchUp.HasCompared)
            return;
        foreach (string name in _cleared.ToArray())
            Release(name, share => counters.IsOwn(share.Latest));
        _cleared.Clear();
    }

    private bool IsAbandoned(CounterShare share, long? now)
    {
        if (share.Latest.Causality is null)
            return false;
        TimeSpan period = GracePeriodOf(share, deletionsKept);
        return share.Markers.All(marker => now - marker.ClockTime > period.TotalMilliseconds && timers.ElapsedOf(marker) >= period);
    }

    private void Release(string storedName, Func<CounterShare, bool> isFinal)
    {
        if (_isStopped || CounterShare.AllOf(table, storedName).FirstOrDefault(share => share.IsCleared && isFinal(share)) is not { } first)
            return;
        string name = first.Latest.Description.Label ?? storedName;
        enqueue(new DeferredWrite(name, end => counters.Release(name, DhtKey.Plain(table.Network, storedName), isFinal, end)), static _ => { });
    }

    private IEnumerable<CounterRun> LostRuns(CounterRuns runs, EntryHead sum, IReadOnlyList<EntryHead> after)
    {
        IEnumerable<CounterRun> current = runs.Runs.Where(one => counters.IsCurrent(sum, one));
        // By a slow clock, the current run looks like one of the earlier runs that the other branch no longer lists.
        if (after.Count > 0)
            return current.Where(one => after.All(head => CounterRuns.AreListed(head) && CounterRuns.Of(head).Find(one.Id) is null));
        if (!table.Replica.Origins.IsDead(sum))
            return [];
        // The runs that the deletion saw have ended with the sum. If none of this peer's runs is among them, earlier runs cannot be told from later
        // ones.
        return runs.Runs.Any(HasEnded) ? runs.Runs.TakeWhile(one => !HasEnded(one)) : current;

        bool HasEnded(CounterRun one) => table.Replica.Origins.HasEnded(owner: null, sum.Causality!.Origins[0] with { Number = one.Id });
    }

    // The runs are determined again, because the same message may have brought further removals.
    private void Repeat(string name, EntryHead sum, EntryHead[] rows, Func<CounterRun[]> findLost)
    {
        if (_isStopped || findLost() is not [_, ..] lost)
        {
            Array.ForEach(rows, commits.OnDropped);
            return;
        }

        enqueue(new DeferredWrite(name, end => counters.Repeat(name, sum, lost, end)), answer =>
        {
            if (answer is MeshProtocol.Refused { Code: MeshErrors.StoreFull })
                clock.Once(new object(), RetryDelay, () => Repeat(name, sum, rows, findLost));
            else if (answer is Done)
                Array.ForEach(rows, commits.OnDropped);
        });
    }
}
