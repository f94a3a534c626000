using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Deletes versions by writing removals for their origins, and periodically compacts a replica's removals into a summary.</summary>
/// <param name="agreed">Dates the removals.</param>
internal sealed class OwnRemovals(MeshContext mesh, DocumentTable table, OwnEntries entries, RunClock run, AgreedTime agreed)
{
    private const long MaxTime = JsonNumber.MaxSafeInteger - 1;

    // Each removal absorbs earlier ones up to this many ranges in total.
    private const int SmallRanges = 16;

    // A summary is written when a replica has this many removals that are less than half full, at most once in so many deletions.
    private const int SparseRemovals = 4, DeletionsPerSummary = 16;

    private readonly Dictionary<ulong, int> _sinceSummary = [];      // by place; pending deletions are not in the table yet

    /// <summary>Chooses the origins that removals end.</summary>
    public OwnOrigins Origins { get; } = new(mesh, table.Replica.Origins, run);

    /// <summary>Deletes versions of one document, map, set or counter.</summary>
    /// <param name="name">Its name, for error messages.</param>
    /// <param name="versions">The stored and arriving versions to delete.</param>
    /// <param name="with">More entries for the same commit.</param>
    /// <param name="then">As in <see cref="OwnEntries.Write"/>.</param>
    /// <exception cref="MeshException">They cannot be deleted.</exception>
    public void Delete(string name, DhtKey key, IReadOnlyList<EntryHead> versions, IReadOnlyList<EntryHead> with, Action<MeshProtocol.Refused?> then)
    {
        List<EntryHead> tombstones = [];
        List<Dot> ended = [];
        foreach (IGrouping<ulong, EntryHead> group in versions.GroupBy(head => head.Place).Where(group => group.Any(head => !head.IsDeleted)))
        {
            EntryHead[] place = [.. group];
            // A reverted machine or a malicious peer can give two entries the same origin. Ending it would delete both.
            ILookup<bool, Dot> byAmbiguity = place.SelectMany(OriginsOf).Distinct().ToLookup(origin => IsUsedElsewhere(origin, place[0]));
            ended.AddRange(byAmbiguity[false]);
            bool mustOutrank = byAmbiguity[true].Any() || place.Any(head => !head.IsDeleted && HasCompatibilityCopies(head));
            long floor = place[0].IsRegister ? VersionRules.FloorOver(place) : 0;
            if (mustOutrank || floor > 0)
                tombstones.Add(Tombstone(name, key, place, floor, mustOutrank));
        }

        entries.Write(name, [.. tombstones, .. Make(name, key.Owner, ended, versions), .. with], versions.Where(head => !head.IsDeleted), then);
    }

    /// <summary>Creates the removals that delete the given origins.</summary>
    /// <param name="name">The document's name, for error messages.</param>
    /// <param name="owner">The owner of the origins; null for shared entries.</param>
    /// <param name="versions">The versions being deleted.</param>
    public IReadOnlyList<EntryHead> Make(string name, PeerId? owner, IEnumerable<Dot> origins, IReadOnlyList<EntryHead> versions)
    {
        List<EntryHead> removals = [];
        foreach (IGrouping<ulong, Dot> replica in origins.GroupBy(origin => origin.Replica))
        {
            DhtKey key = owner is { } id
                ? DhtKey.Owned(table.Network, id, DocumentReplica.Removals)
                : DhtKey.Plain(table.Network, DocumentReplica.Removals);
            string item = DocumentReplica.ItemOf(replica.Key);
            ulong place = EntryHead.PlaceOf(key, DocumentKind.Removal, item);
            EntryHead[] held = [.. table.Entries.At(place).OrderByDescending(head => (head.Time, head.Id))];
            RangeSet ended = table.Replica.Origins.EndedOf(owner, replica.Key);
            RangeSet ranges = new(replica.Select(origin => new NumberRange(origin.Number, origin.Number)).OrderBy(range => range.From));
            foreach (NumberRange range in Absorbed(place, held, ended).SelectMany(head => head.Ended!.Ranges))
                ranges.Add(ended.Widen(range));
            long time = Math.Min(held.Select(head => head.Time + 1).Concat(versions.Select(head => head.Time)).DefaultIfEmpty().Max(), MaxTime);
            long clock = ClockAfter(held.Concat(versions));
            removals.AddRange(ranges.Ranges.Chunk(RangeSet.MaxInRemoval).Select(chunk => entries.Make(
                name, new Causality(run.NextWrite(), clock),
                () => DocumentEntry.Create(key, RangeSet.Encode(chunk), mesh.Self, time, kind: DocumentKind.Removal, item: item))));
        }

        return removals;
    }

    /// <summary>Creates the removal of all shared origins below one, in its replica.</summary>
    public EntryHead MakeBelow(string name, Dot origin)
    {
        NumberRange below = new(0, origin.Number - 1);
        return MakeShared(name, DocumentReplica.ItemOf(origin.Replica), [below], ClockAfter([]), Math.Max(run.Now, 0));
    }

    /// <summary>Creates a copy of a shared removal that has the current date, and replaces it.</summary>
    public EntryHead Renew(EntryHead removal) =>
        MakeShared(DocumentReplica.Removals, removal.Item, removal.Ended!.Ranges, ClockAfter([removal]), Math.Min(removal.Time + 1, MaxTime));

    private EntryHead MakeShared(string name, string item, IEnumerable<NumberRange> ranges, long clock, long time)
    {
        DhtKey key = DhtKey.Plain(table.Network, DocumentReplica.Removals);
        Causality causality = new(run.NextWrite(), clock);
        return entries.Make(
            name, causality, () => DocumentEntry.Create(key, RangeSet.Encode(ranges), mesh.Self, time, kind: DocumentKind.Removal, item: item));
    }

    // Members purge removals by their age, so one that is dated by a dead clock would be forgotten at once. A late date only keeps it longer.
    private long ClockAfter(IEnumerable<EntryHead> versions) =>
        Math.Min(Math.Max(run.After(versions), RunClock.ClockAt(agreed.Corrected)), Causality.MaxClock);

    // The runs of a sum end with it, so that a restored writer can tell which of its additions were cleared.
    private static IEnumerable<Dot> OriginsOf(EntryHead head) => head.Causality?.Origins is [var first, ..] origins
        ? origins.Concat(CounterRuns.Of(head).Runs.Where(one => one.Id is >= 0 and <= JsonNumber.MaxSafeInteger)
            .Select(one => first with { Number = one.Id }))
        : [];

    // It, or a version that it replaced, was written without causality; a member that was away may still hold that.
    private static bool HasCompatibilityCopies(EntryHead head) =>
        head.Causality is not { } causality || (head.IsRegister && causality.Seen.Any(dot => EntryHead.IsLineage(dot.Replica)));

    private static bool IsMarkerOf(EntryHead other, EntryHead sum) =>
        other.Kind == DocumentKind.Cleared && other.Name == sum.Name && other.Item == sum.Item;

    // A cleared marker has the origin of its sum, and is meant to end with it.
    private bool IsUsedElsewhere(Dot origin, EntryHead deleted) => table.Replica.Origins.PlacesOf(deleted.Owner, origin)
        .Any(place => place != deleted.Place && !IsMarkerOf(table.Entries.At(place)[0], deleted));

    // A tombstone deletes the versions that a removal cannot: versions of 0.2.0 by their history, or all versions up to a floor by their time.
    private EntryHead Tombstone(string name, DhtKey key, EntryHead[] place, long floor, bool mustOutrank)
    {
        IReadOnlyList<EntryHead> visible = VersionRules.Visible(place);
        EntryHead deleted = visible.FirstOrDefault(head => head.Causality is null) ?? visible.Concat(place).First(head => !head.IsDeleted);
        EntryHead top = VersionRules.LatestByTime(place.Union(table.Entries.At(deleted.Place)))!;
        (long time, long life) = mustOutrank ? run.Outrank(top) : (top.Life, top.Life);
        // It takes the place of an earlier tombstone, so it has to cover that one's floor.
        floor = place.Where(head => head is { IsDeleted: true, Parent: 0, IsRegister: true }).Select(head => head.Clock).Append(floor).Max();
        ImmutableArray<PastVersion> past = floor > 0 ? [] : OwnVersions.PastOver(table.Cache.Load(deleted).Entry);
        return entries.Make(name, causality: null, () => DocumentEntry.Create(
            key, default, mesh.Self, Math.Max(time, (floor >> Causality.LogicalBits) + 1), life, kind: deleted.Kind, item: deleted.Item, past: past));
    }

    // The earlier removals, newest first, that the next one includes and thereby replaces. Full ones are not replaced, so that they can age.
    private IEnumerable<EntryHead> Absorbed(ulong place, EntryHead[] held, RangeSet ended)
    {
        int since = _sinceSummary.GetValueOrDefault(place, DeletionsPerSummary) + 1;
        _sinceSummary[place] = since;
        if (ended.Ranges.Count <= SmallRanges)
            return held;
        if (since > DeletionsPerSummary && held.Length >= SparseRemovals)
        {
            _sinceSummary[place] = 0;
            List<EntryHead> sparse = FindSparse(held, ended);
            if (sparse.Count >= SparseRemovals)
                return sparse;
        }

        return TakeSmall(held);
    }

    // The removals that are less than half full, if the ranges that a later one also has do not count.
    private static List<EntryHead> FindSparse(EntryHead[] held, RangeSet ended)
    {
        List<EntryHead> sparse = [];
        HashSet<NumberRange> counted = [];
        foreach (EntryHead removal in held)
        {
            int before = counted.Count;
            counted.UnionWith(removal.Ended!.Ranges.Select(ended.Widen));
            if (counted.Count - before < RangeSet.MaxInRemoval / 2)
                sparse.Add(removal);
        }

        return sparse;
    }

    private static IEnumerable<EntryHead> TakeSmall(EntryHead[] held)
    {
        var total = 0;
        foreach (EntryHead removal in held)
        {
            total += removal.Ended!.Ranges.Count;
            if (total >= SmallRanges)
                yield break;
            yield return removal;
        }
    }
}
