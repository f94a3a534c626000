using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Decides which versions a partner is offered, and hashes them by range. Parts are fetched with their document instead.</summary>
internal sealed class OfferedEntries
{
    private readonly DocumentTable _table;
    private readonly WithheldVersions _withheld;
    private readonly Custody _custody;
    private readonly Dictionary<int, LeafSummary> _leaves = [];

    public OfferedEntries(DocumentTable table, WithheldVersions withheld, Custody custody)
    {
        _table = table;
        _withheld = withheld;
        _custody = custody;
        withheld.Invalidated += leaf => _leaves.Remove(leaf);
    }

    /// <summary>Whether every member holds it, for durable messages. The removals of messages look like those of other owned documents.</summary>
    public static bool IsForQueues(EntryHead head) => head.IsOwned && (head.Kind == DocumentKind.Removal || QueueKey.IsReserved(head.StoredLabel));

    public bool Offers(EntryHead head, PartnerFilter filter)
    {
        if (!IsListed(head))
            return false;
        if (filter.IsQueuesOnly && !IsForQueues(head))
            return false;
        if (Custody.Covers(head) && !_custody.IsEntitled(filter.Member, head))
            return false;
        return !OwnerPrefix.IsListed(head, filter.Without);
    }

    /// <summary>The offered versions in a range.</summary>
    public IEnumerable<EntryHead> In(PlaceRange range, PartnerFilter filter) =>
        LeavesOf(range).SelectMany(_table.Entries.InLeaf).Where(head => range.Contains(head.Place) && Offers(head, filter));

    public VersionNotice NoticeOf(EntryHead head) =>
        new(head.Place, head.Id, head.Size + _table.PartsOf(head).Sum(part => part.Size), head.IsDeletion || head.IsQueued);

    /// <summary>The hash and the number of the versions in a range. The hash is 0 if there are none.</summary>
    /// <param name="filter">Selects the versions. Blocked owners are included, so that all partners share the hashes of leaves.</param>
    public (ulong Hash, int Count) Summarize(PlaceRange range, PartnerFilter filter)
    {
        filter = filter with { Without = [] };
        if (DocumentSlots.LeafOf(range.First) == DocumentSlots.LeafOf(range.Last))
            return Summarize(In(range, filter));
        List<ulong> hashes = [];
        var total = 0;
        foreach (int leaf in LeavesOf(range))
        {
            (ulong hash, int count) = SummarizeLeaf(leaf, filter);
            total += count;
            if (count > 0)
                hashes.Add(hash);
        }

        return (HashOf(hashes), total);
    }

    private static (ulong Hash, int Count) Add((ulong Hash, int Count) left, (ulong Hash, int Count) right) =>
        (unchecked(left.Hash + right.Hash), left.Count + right.Count);

    private static (ulong Hash, int Count) Summarize(IEnumerable<EntryHead> heads)
    {
        List<ulong> ids = [.. heads.Select(head => head.Id)];
        return (HashOf(ids), ids.Count);
    }

    private static ulong HashOf(List<ulong> numbers)
    {
        byte[] bytes = new byte[numbers.Count * sizeof(ulong)];
        for (var i = 0; i < numbers.Count; i++)
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), numbers[i]);
        return numbers.Count == 0 ? 0 : BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(bytes));
    }

    private bool IsListed(EntryHead head) => head.Kind != DocumentKind.Part && _withheld.IsOffered(head);

    private List<int> LeavesOf(PlaceRange range) =>
        _table.Entries.OccupiedLeaves(DocumentSlots.LeafOf(range.First), DocumentSlots.LeafOf(range.Last));

    // Only the private documents differ between partners, so the hashes of the others are cached.
    private (ulong Hash, int Count) SummarizeLeaf(int leaf, PartnerFilter filter)
    {
        LeafSummary known = SummaryOf(leaf);
        (ulong Hash, int Count) cached = filter.IsQueuesOnly ? known.Queues : Add(known.Queues, known.Common);
        if (!known.HasPrivate)
            return cached;
        return Add(cached, Summarize(_table.Entries.InLeaf(leaf).Where(Custody.Covers).Where(head => Offers(head, filter))));
    }

    private LeafSummary SummaryOf(int leaf)
    {
        if (_leaves.TryGetValue(leaf, out LeafSummary? known))
            return known;
        EntryHead[] heads = [.. _table.Entries.InLeaf(leaf).Where(IsListed)];
        known = new(
            Queues: Summarize(heads.Where(IsForQueues)),
            Common: Summarize(heads.Where(head => !IsForQueues(head) && !Custody.Covers(head))),
            HasPrivate: Array.Exists(heads, Custody.Covers));
        _leaves[leaf] = known;
        return known;
    }

    private sealed record LeafSummary((ulong Hash, int Count) Queues, (ulong Hash, int Count) Common, bool HasPrivate);
}

/// <summary>The filter that selects the entries for a partner.</summary>
/// <param name="Member">The partner, which gets only the private documents that it is entitled to.</param>
/// <param name="IsQueuesOnly">Whether it holds only durable messages.</param>
/// <param name="Without">The owners that it blocks, as a sorted list of <see cref="OwnerPrefix"/> values.</param>
internal sealed record PartnerFilter(PeerId Member, bool IsQueuesOnly, ImmutableArray<ulong> Without);
