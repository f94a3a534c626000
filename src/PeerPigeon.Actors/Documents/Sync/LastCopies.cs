using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// At the stop of a peer without a state directory, finds the documents of one bucket that no other member has, and waits for the partners that are
/// still fetching them.
/// </summary>
/// <remarks>
/// Members are asked even if they have caught up, because they may be stopping too. A peer that has begun this confirms no more copies, so of the
/// members that stop together, at least one reports the loss.
/// </remarks>
internal sealed class LastCopies(
    StorageContext context, DocumentTable table, PendingEntries pending, Partners partners, OfferedEntries offered, CopyQueries queries)
{
    private const int MaxMembers = 64;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(100), MaxDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    private readonly SortedSet<ulong> _unconfirmed = [];      // places
    private readonly Dictionary<PeerIdentity, Query> _queries = [];
    private Action? _onEnded;
    private MonotonicTime _progressAt;

    private enum Query
    {
        Running,
        Ended,
        MemberLeaves,
    }

    /// <summary>The documents, maps, sets and counters of which no other member is known to have all.</summary>
    public int Count => _unconfirmed.SelectMany(table.Entries.At).Where(IsAtRisk).DistinctBy(head => head.Name).Count();

    private StorageMemory Memory => context.Memory;

    private IActorClock Clock => context.Clock;

    /// <param name="onEnded">Called when other members have everything, or waiting is of no use.</param>
    public void Begin(Action onEnded)
    {
        queries.IsLeaving = true;
        _onEnded = onEnded;
        _progressAt = Clock.Now;
        foreach (Partner partner in partners.All.Where(partner => !Memory.Keepers.ContainsKey(partner.Id)))
            OnPartnerGone(partner);
        _unconfirmed.UnionWith(table.Entries.All.Where(head => IsAtRisk(head) || pending.Contains(head)).Select(head => head.Place));
        AskRound(members: 1, FirstDelay);
    }

    /// <summary>Remembers what a member has on its disk, because it cannot be asked after it has stopped.</summary>
    public void OnPartnerGone(Partner partner)
    {
        if (context.Mesh.HasState || !partner.HasDisk || partner.IsPartial)
            return;
        foreach (EntryHead head in partner.Outgoing?.FindDelivered() ?? [])
            head.IsOnOtherDisk |= !pending.Contains(head);
        _unconfirmed.RemoveWhere(place => table.Entries.At(place).All(head => head.IsOnOtherDisk));
    }

    /// <summary>Ends the wait if no member is left that could have the documents, or fetch them.</summary>
    public void Review()
    {
        if (_onEnded is null)
            return;
        bool hasStalled = Clock.Now - _progressAt >= StallTimeout;
        if (_unconfirmed.Count == 0 || hasStalled || !Candidates().Any())
            End();
    }

    public void End()
    {
        Action? onEnded = _onEnded;
        _onEnded = null;
        Clock.Cancel(this);
        onEnded?.Invoke();
    }

    private static bool IsAtRisk(EntryHead head) =>
        head is { IsOnOtherDisk: false, IsDeletion: false, IsQueued: false, IsExpired: false, Kind: not DocumentKind.Note };

    // The first member usually has everything. Each round asks twice as many.
    private void AskRound(int members, TimeSpan delay)
    {
        Review();
        if (_onEnded is null)
            return;
        foreach (PeerId member in Candidates().Take(members).Where(member => !IsIn(member, Query.Running)).ToArray())
            Ask(member);
        Clock.Once(this, delay, () => AskRound(Math.Min(2 * members, MaxMembers), Handshakes.Backoff(delay, doublings: 1, MaxDelay)));
    }

    private IEnumerable<PeerId> Candidates() => Memory.KeeperIds
        .Where(MayKeep)
        .OrderBy(member => (partners.Find(member)?.Outgoing?.HasCaughtUp != true, partners.Find(member) is null))
        .Take(MaxMembers)
        .Where(member => !_queries.ContainsKey(member) || IsIn(member, Query.Running) || (IsIn(member, Query.Ended) && MayStillFetch(member)));

    private bool IsIn(PeerId member, Query state) => _queries.TryGetValue(member, out Query current) && current == state;

    private bool MayKeep(PeerId member) => Memory.Keepers.GetValueOrDefault(member) is not { } keeper
        || (!keeper.IsSuspected && (keeper.KeepsDefault || !context.Bucket.IsDefault));

    private bool MayStillFetch(PeerId member)
    {
        if (partners.Find(member) is not { IsPartial: false } partner)
            return false;
        PartnerFilter filter = partner.Outgoing?.Filter ?? new PartnerFilter(member, IsQueuesOnly: false, Without: []);
        bool isBehind = partner.Outgoing?.HasCaughtUp != true;
        return _unconfirmed.SelectMany(table.Entries.At).Any(head => head.Kind == DocumentKind.Part ? isBehind : offered.Offers(head, filter));
    }

    // For a partner that has acknowledged everything, one request is proof enough. Asking for a large store would take long on a slow line.
    private void Ask(PeerId member)
    {
        _queries[member] = Query.Running;
        ulong[] delivered = FindDelivered(member);
        if (delivered.Length == 0)
        {
            AskFrom(member, [.. _unconfirmed], first: 0);
            return;
        }

        Send(member, delivered, report =>
        {
            if (report.Places.Length == report.Asked)
                Confirm(delivered);
            AskFrom(member, [.. _unconfirmed], first: 0);
        });
    }

    private ulong[] FindDelivered(PeerId member)
    {
        if (partners.Find(member) is not { IsPartial: false, Outgoing: { } outgoing })
            return [];
        HashSet<EntryHead> delivered = [.. outgoing.FindDelivered()
            .Where(head => !pending.Contains(head) && (head.Kind == DocumentKind.Part || offered.Offers(head, outgoing.Filter)))];
        return [.. _unconfirmed.Where(place => table.Entries.At(place).All(delivered.Contains))];
    }

    private void AskFrom(PeerId member, ulong[] places, int first)
    {
        if (first < places.Length && _unconfirmed.Count > 0)
            Send(member, places.Skip(first), report => AskFrom(member, places, first + report.Asked));
        else
            EndQuery(member, Query.Ended);
    }

    private void Send(PeerId member, IEnumerable<ulong> places, Action<CopyReport> then) => queries.Ask(member, places, isDiskNeeded: false, report =>
    {
        if (_onEnded is null)
            return;
        if (report is not { IsLeaving: false })
        {
            EndQuery(member, report is null ? Query.Ended : Query.MemberLeaves);
            return;
        }

        Confirm(report.Places);
        then(report);
    });

    private void Confirm(ulong[] places)
    {
        int before = _unconfirmed.Count;
        _unconfirmed.ExceptWith(places);
        if (_unconfirmed.Count < before)
            _progressAt = Clock.Now;
    }

    private void EndQuery(PeerId member, Query state)
    {
        _queries[member] = state;
        Review();
    }
}
