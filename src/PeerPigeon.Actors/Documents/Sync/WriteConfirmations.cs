using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Waits until other members confirm that this peer's writes, of this run and of earlier ones, are on their disks now.</summary>
/// <remarks>
/// A member is asked for the versions that are in the written places now: a write that has been replaced is safe with its successor. Every wait asks
/// again, but only for later writes if the member has lost nothing since it last confirmed.
/// </remarks>
/// <param name="pending">Tracks the versions that were written in this run.</param>
/// <param name="queries">Asks the members.</param>
/// <param name="custody">Knows who gets private documents.</param>
internal sealed class WriteConfirmations(StorageContext context, DocumentTable table, PendingEntries pending, CopyQueries queries, Custody custody)
{
    // Extra members to ask beyond the required number, and rounds in which the writes should reach the neighbours by themselves.
    private const int Spare = 3, RoundsOfGossip = 4;

    // The places in a request to a member that may have none of them yet.
    private const int FewPlaces = 32;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(10), MaxDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecruitAfter = TimeSpan.FromSeconds(5), ConfirmationLifetime = TimeSpan.FromSeconds(5);

    private readonly List<Wait> _waits = [];
    private readonly TwoGenerationDictionary<PeerIdentity, (long Epoch, long LastWrite)> _confirmed = new(1024);
    private MonotonicTime _fetchedAt;

    private StorageMemory Memory => context.Memory;

    private IActorClock Clock => context.Clock;

    /// <summary>Answers with <see cref="StorageProtocol.Done"/>, or refuses after a time.</summary>
    /// <param name="members">The number of copies.</param>
    /// <param name="others">Selects entries of other members to wait for too.</param>
    public void Begin(Action<object> reply, int members, TimeSpan within, Func<EntryHead, bool>? others = null)
    {
        Wait wait = new(reply, members, pending.LastWrite, others) { ProgressAt = Clock.Now, HalfTime = Clock.Now + (within / 2) };
        if (!PlacesOf(wait, since: null).Any())
        {
            reply(new StorageProtocol.Done());
            return;
        }

        _waits.Add(wait);
        Clock.Once(wait.Copies, within, () => End(wait, new MeshProtocol.Refused(MeshErrors.NotAcknowledged, DescribeTimeout(wait, within))));
        AskAll(wait);
    }

    /// <summary>A partner has fetched entries from this peer.</summary>
    public void OnFetched() => _fetchedAt = Clock.Now;

    public void End(MeshProtocol.Refused refused)
    {
        foreach (Wait wait in _waits.ToArray())
            End(wait, refused);
    }

    private string DescribeTimeout(Wait wait, TimeSpan within)
    {
        if (wait.HasExpiredCopy)
        {
            return "a document has already expired by the clocks of the other members, which are ahead by more than its time to live; correct the "
                + "clock, and write it again. The other writes are kept and continue to replicate";
        }

        int confirmed = wait.Copies.Count(copy => copy.Value is { Remaining.Count: 0, ConfirmedAt: not null } && IsPresent(copy.Key));
        return $"{confirmed} of {wait.Members} other members confirmed storing the writes on disk within {within.TotalSeconds:0.###} s; only members "
            + "with a state directory can confirm. The writes are kept and continue to replicate";
    }

    /// <param name="since">The last write that the member has confirmed before; null for all places, including those of earlier runs.</param>
    private IEnumerable<ulong> PlacesOf(Wait wait, long? since)
    {
        if (since is { } write)
            return pending.PlacesSince(write);
        IEnumerable<EntryHead> awaited = table.Entries.All.Where(head => IsAwaited(wait, head) && IsKeptByOthers(head));
        return pending.PlacesSince(0).Concat(awaited.Select(head => head.Place));
    }

    private bool IsAwaited(Wait wait, EntryHead head) => wait.Others?.Invoke(head) == true || head.Writer.SameBytes(context.Mesh.Self);

    // A member whose store is half full purges old deletions.
    private bool IsKeptByOthers(EntryHead head) => head.Kind != DocumentKind.Note && queries.NeedsCopy(head)
        && !DeletionHorizon.IsOlderThan(head, Clock.UnixTime - (long)context.Mesh.Settings.Documents.DeletionsKept.TotalMilliseconds);

    private bool IsPresent(PeerIdentity member) => Memory.Keepers.GetValueOrDefault(member) is { IsSuspected: false };

    private bool IsConfirmed(Wait wait, PeerIdentity member) => wait.Copies.GetValueOrDefault(member) is { Remaining.Count: 0, ConfirmedAt: { } at }
        && Clock.Now - at < ConfirmationLifetime && IsPresent(member);

    private void AskAll(Wait wait)
    {
        PeerId[] custodians = custody.Holds(context.Mesh.Self) ? custody.CustodiansOf(context.Mesh.Self) : [];
        PeerId[] members = [.. Memory.KeeperIds
            .Where(member => !wait.WithoutDisk.Contains(member) && !IsConfirmed(wait, member))
            .OrderBy(member => PriorityOf(wait, member, custodians))
            .ThenBy(_ => context.Random.Next())];
        int missing = wait.Members - wait.Copies.Keys.Count(member => IsConfirmed(wait, member));
        foreach (PeerId member in members.Take(missing + Math.Max(Spare, wait.Recruits.Count + 1)))
            Ask(wait, member);
        if (IsStalled(wait) && wait.Recruits.Count < wait.Members + Spare)
            Recruit(wait, members.Where(member => !custodians.Contains(member.ToLowerCase())));
        TimeSpan delay = TimeSpan.FromTicks(Math.Min(MaxDelay.Ticks, FirstDelay.Ticks << Math.Min(wait.Round, 10)));
        wait.Round++;
        Clock.Once(wait, delay, () => AskAll(wait));
    }

    // First come the members that are known to get the writes, then neighbours. Later rounds pick among all members.
    private int PriorityOf(Wait wait, PeerId member, PeerId[] custodians)
    {
        if (wait.Copies.GetValueOrDefault(member) is { Remaining.Count: 0 })
            return 0;
        if (custodians.Contains(member.ToLowerCase()) || wait.Recruits.Contains(member))
            return 1;
        if (Memory.Keepers.GetValueOrDefault(member) is { KeepsDefault: false } && context.Bucket.IsDefault)
            return 4;
        return wait.Round < RoundsOfGossip && Memory.Links.Contains(member) ? 2 : 3;
    }

    // Partners that are still fetching may be on their way, and more of them would only share the line.
    private bool IsStalled(Wait wait)
    {
        bool awaitsFetches = Clock.Now - _fetchedAt < RecruitAfter && Clock.Now < wait.HalfTime;
        return Clock.Now - wait.ProgressAt >= RecruitAfter && !awaitsFetches;
    }

    // The usual path has stalled, for example at a full disk, so one more member gets the writes directly.
    private void Recruit(Wait wait, IEnumerable<PeerId> members)
    {
        wait.ProgressAt = Clock.Now;
        foreach (PeerId member in members.Where(member => Memory.Keepers.GetValueOrDefault(member) is { HasDisk: true }
            && wait.Copies.GetValueOrDefault(member) is not { Remaining.Count: 0 } && !wait.Recruits.Contains(member)).Take(1))
        {
            wait.Recruits.Add(member);
            custody.Recruit(member);
        }
    }

    private void Ask(Wait wait, PeerId member)
    {
        if (!wait.Copies.TryGetValue(member, out Copy? copy))
        {
            bool isKnown = _confirmed.TryGetValue(member, out (long Epoch, long LastWrite) known) && wait.Others is null;
            copy = new([.. PlacesOf(wait, isKnown ? known.LastWrite : null)]) { Epoch = isKnown ? known.Epoch : null };
            wait.Copies[member] = copy;
        }

        if (copy.IsAsked)
            return;
        copy.IsAsked = true;
        queries.Ask(member, copy.Remaining.Take(copy.IsProgressing ? int.MaxValue : FewPlaces), isDiskNeeded: true, report =>
        {
            copy.IsAsked = false;
            if (report is not null && _waits.Contains(wait))
                OnReport(wait, member, copy, report);
        });
    }

    private void OnReport(Wait wait, PeerId member, Copy copy, CopyReport report)
    {
        if (!report.HasDisk)
        {
            wait.WithoutDisk.Add(member);
            return;
        }

        ulong[] usable = Array.FindAll(report.Places, place => !table.Entries.At(place).Any(queries.IsExpiredOnArrival));
        wait.HasExpiredCopy |= usable.Length < report.Places.Length;
        report = report with { Places = usable };

        // An older member that restarts has a new incarnation, and may have a new disk. If that is unknown, its answer holds only for this wait.
        long epoch = report.Epoch ?? Memory.Members.FirstOrDefault(known => known.Id.SameBytes(member))?.Incarnation
            ?? (MonotonicTime.MinValue - wait.HalfTime).Ticks;
        bool hasLost = copy.Epoch is not null && copy.Epoch != epoch;
        if (hasLost)
            copy.Remaining.UnionWith(PlacesOf(wait, since: null));
        copy.Remaining.ExceptWith(report.Places);
        copy.Epoch = epoch;
        copy.ConfirmedAt = Clock.Now;
        copy.IsProgressing = report.Places.Length == report.Asked;
        if (report.Places.Length > 0)
            wait.ProgressAt = Clock.Now;
        if (copy.Remaining.Count == 0)
            _confirmed.Set(member, (epoch, wait.LastWrite));
        if (wait.Copies.Keys.Count(one => IsConfirmed(wait, one)) >= wait.Members)
            End(wait, new StorageProtocol.Done());
        else if (copy.Remaining.Count > 0 && (hasLost || report.Places.Length > 0))
            Ask(wait, member);
    }

    private void End(Wait wait, object answer)
    {
        Clock.Cancel(wait);
        Clock.Cancel(wait.Copies);
        if (!_waits.Remove(wait))
            return;
        wait.Recruits.ForEach(custody.Dismiss);
        wait.Reply(answer);
    }

    private sealed class Wait(Action<object> reply, int members, long lastWrite, Func<EntryHead, bool>? others)
    {
        public Action<object> Reply => reply;

        public int Members => members;

        public long LastWrite => lastWrite;

        public Func<EntryHead, bool>? Others => others;

        public bool HasExpiredCopy { get; set; }

        public int Round { get; set; }

        public MonotonicTime ProgressAt { get; set; }

        public MonotonicTime HalfTime { get; init; }

        public Dictionary<PeerIdentity, Copy> Copies { get; } = [];

        public HashSet<PeerIdentity> WithoutDisk { get; } = [];

        public List<PeerId> Recruits { get; } = [];
    }

    /// <summary>The state of one member's copy.</summary>
    /// <param name="remaining">The places that it has not confirmed.</param>
    private sealed class Copy(SortedSet<ulong> remaining)
    {
        public SortedSet<ulong> Remaining => remaining;

        public long? Epoch { get; set; }

        public MonotonicTime? ConfirmedAt { get; set; }

        public bool IsAsked { get; set; }

        public bool IsProgressing { get; set; }
    }
}
