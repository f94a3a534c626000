using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Deletes versions by writing removals for their origins, and periodically compacts a replica's removals into a summary.</summary>
/// <param name="mesh">The context of the local mesh.</param>
/// <param name="table">The documents.</param>
/// <param name="entries">Signs and commits entries.</param>
/// <param name="run">Numbers the writes.</param>
/// <param name="hasLegacyMembers">Whether members of version 0.2.0 may have a copy.</param>
internal sealed class OwnRemovals(MeshContext mesh, DocumentTable table, OwnEntries entries, RunClock run, Func<bool> hasLegacyMembers)
{
    // A summary of at most this many ranges is written with every deletion; a larger one after this many deletions per summary entry.
    private const int SummaryThreshold = 16;

    private readonly Dictionary<ulong, int> _sinceSummary = [];      // by place; pending deletions are not in the table yet

    /// <summary>Deletes versions of one document, map, set or counter.</summary>
    /// <param name="name">Its name, for error messages.</param>
    /// <param name="key">Its key.</param>
    /// <param name="versions">All stored and arriving versions in the affected places.</param>
    /// <param name="with">More entries for the same commit.</param>
    /// <param name="then">As in <see cref="OwnEntries.Write"/>.</param>
    /// <exception cref="MeshException">They cannot be deleted.</exception>
    public void Delete(string name, DhtKey key, IReadOnlyList<EntryHead> versions, IReadOnlyList<EntryHead> with, Action<MeshProtocol.Refused?> then)
    {
        bool isMixed = hasLegacyMembers();
        IEnumerable<EntryHead> tombstones = versions.GroupBy(head => head.Place)
            .Where(place => place.Any(head => !head.IsDeleted && (isMixed || HasLegacyCopies(head))))
            .Select(place => Tombstone(name, key, [.. place]));
        IEnumerable<EntryHead> removals = Make(
            name, key.Owner, versions.SelectMany(head => head.Causality?.Origins ?? []), versions.Select(head => head.Time).DefaultIfEmpty().Max());
        entries.Write(name, [.. tombstones, .. removals, .. with], versions.Where(head => !head.IsDeleted), then);
    }

    /// <summary>Creates the removals that delete the given origins.</summary>
    /// <param name="name">The document's name, for error messages.</param>
    /// <param name="owner">The owner of the origins; null for shared entries.</param>
    /// <param name="origins">The origins.</param>
    /// <param name="time">The time of the latest version being deleted.</param>
    public IReadOnlyList<EntryHead> Make(string name, PeerId? owner, IEnumerable<Dot> origins, long time)
    {
        List<EntryHead> removals = [];
        foreach (IGrouping<ulong, Dot> replica in origins.GroupBy(origin => origin.Replica))
        {
            DhtKey key = owner is { } id
                ? DhtKey.Owned(table.Network, id, DocumentReplica.Removals)
                : DhtKey.Plain(table.Network, DocumentReplica.Removals);
            string item = DocumentReplica.ItemOf(replica.Key);
            ulong place = EntryHead.PlaceOf(key, DocumentKind.Removal, item);
            IReadOnlyList<EntryHead> held = table.Entries.At(place);
            RangeSet ended = table.Replica.Origins.EndedOf(owner, replica.Key);
            RangeSet ranges = new(replica.Select(origin => new NumberRange(origin.Number, origin.Number)).OrderBy(range => range.From));
            if (ended.Ranges.Count <= SummaryThreshold + ranges.Ranges.Count || IsSummaryDue(place, held.Count, ended.Ranges.Count))
                ranges = new(ended.Ranges.Concat(ranges.Ranges));
            long later = Math.Min(held.Select(head => head.Time + 1).Append(time).Max(), JsonNumber.MaxSafeInteger - 1);
            removals.AddRange(ranges.Ranges.Chunk(RangeSet.MaxInRemoval).Select(chunk => entries.Make(
                name, new(run.NextWrite(), Clock: 0),
                () => DocumentEntry.Create(key, RangeSet.Encode(chunk), mesh.Self, later, kind: DocumentKind.Removal, item: item))));
        }

        return removals;
    }

    /// <summary>Creates the tombstone by which version 0.2.0 deletes a place.</summary>
    public EntryHead Tombstone(string name, DhtKey key, IReadOnlyList<EntryHead> place)
    {
        // A version without causality has no origin to end, so the tombstone has to name its history.
        IReadOnlyList<EntryHead> visible = VersionRules.Visible(place);
        EntryHead deleted = visible.FirstOrDefault(head => head.Causality is null) ?? visible.Concat(place).First(head => !head.IsDeleted);
        (long time, long life) = run.Outrank(VersionRules.LegacyWinner(place));
        DocumentEntry entry = table.Cache.Load(deleted).Entry;
        return entries.Make(name, causality: null, () => DocumentEntry.Create(
            key, default, mesh.Self, time, life, kind: deleted.Kind, item: deleted.Item, past: OwnVersions.PastOver(entry)));
    }

    // It, or a version that it replaced, was written without causality; a member that was away may still hold that.
    private static bool HasLegacyCopies(EntryHead head) => head.Causality?.Seen.Any(dot => EntryHead.IsLineage(dot.Replica)) ?? true;

    private bool IsSummaryDue(ulong place, int removals, int ranges)
    {
        int since = _sinceSummary.GetValueOrDefault(place, SummaryThreshold);
        bool isDue = since >= SummaryThreshold && removals >= SummaryThreshold * (2 + (ranges / RangeSet.MaxInRemoval));
        _sinceSummary[place] = isDue ? 0 : since + 1;
        return isDue;
    }
}
