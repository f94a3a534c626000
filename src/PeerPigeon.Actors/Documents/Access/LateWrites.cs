using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Gives a member whose rights have changed one period in which it can hand in the writes that it made before it knew.</summary>
/// <remarks>The period ends when the member has been online for five minutes without sending such a write, and an hour after the first.</remarks>
internal sealed class LateWrites(ManagedNetwork network, StorageMemory memory, IActorClock clock)
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(5), Longest = TimeSpan.FromHours(1), CheckInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PeerIdentity, Period> _periods = [];

    /// <summary>Whether a member may still send its own write to a bucket that it may no longer write.</summary>
    public bool Accepts(PeerId writer, string bucket)
    {
        if (!network.Read(journal =>
            IsUnsettled(journal, writer) && FormerRights.CouldWrite(journal.Graph, writer, bucket, journal.SettledAt(writer))))
            return false;
        Period period = PeriodOf(writer);
        _periods[writer] = period with { QuietSince = clock.Now, FirstWrite = period.FirstWrite ?? clock.Now };
        ReviewSoon();
        return true;
    }

    /// <summary>The members or the roster have changed.</summary>
    public void ReviewSoon()
    {
        if (!clock.IsRunning(this))
            clock.Once(this, _periods.Count == 0 ? TimeSpan.FromSeconds(1) : CheckInterval, Review);
    }

    private static bool IsUnsettled(RosterJournal journal, PeerId member) =>
        FormerRights.LastChange(journal.Graph, member) > journal.SettledAt(member);

    // A further change of rights begins a new period.
    private Period PeriodOf(PeerId member)
    {
        int revision = network.Read(journal => FormerRights.LastChange(journal.Graph, member));
        if (_periods.GetValueOrDefault(member)?.Revision != revision)
            _periods[member] = new(revision, clock.Now, FirstWrite: null);
        return _periods[member];
    }

    private void Review()
    {
        IEnumerable<PeerId> online = memory.Members.Where(member => !member.IsSuspected && member.SeenUntil is null).Select(member => member.Id)
            .Concat(memory.Links.Entries.Keys).Concat(memory.OnDemandLinks.Keys.Select(peer => peer.Id));
        PeerId[] present = network.Read(journal => online.Distinct().Where(member => IsUnsettled(journal, member)).ToArray());
        HashSet<PeerIdentity> isPresent = [.. present];
        foreach ((PeerIdentity absent, _) in _periods.Where(one => !isPresent.Contains(one.Key) && one.Value.FirstWrite is null).ToArray())
            _periods.Remove(absent);
        Array.ForEach(present, member => PeriodOf(member));
        MonotonicTime now = clock.Now;
        ILookup<int, PeerId> endedByRevision = _periods.Where(one => one.Value.HasEnded(now, isPresent.Contains(one.Key)))
            .ToLookup(one => one.Value.Revision, one => one.Key.Id);
        foreach (IGrouping<int, PeerId> ended in endedByRevision)
        {
            network.Settle(ended, ended.Key);
            foreach (PeerId member in ended)
                _periods.Remove(member);
        }

        if (_periods.Count > 0)
            ReviewSoon();
    }

    private sealed record Period(int Revision, MonotonicTime QuietSince, MonotonicTime? FirstWrite)
    {
        public bool HasEnded(MonotonicTime now, bool isPresent) => now - FirstWrite >= Longest || (isPresent && now - QuietSince >= Quiet);
    }
}
