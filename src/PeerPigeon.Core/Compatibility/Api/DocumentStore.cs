using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// One peer's document entries for one network, indexed by a hash tree so that two peers can find their differences cheaply.
/// </summary>
/// <remarks>
/// The tree has 64 branches of 64 leaves. The first bits of a slot's hash select its leaf. A full store rejects new entries and evicts none, because
/// it may hold the only copy. The mesh no longer uses this class.
/// </remarks>
/// <param name="rules">The validation rules.</param>
/// <param name="bounds">The capacity limits.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DocumentStore(DocumentRules rules, StoreBounds bounds)
{
    /// <summary>Branches of the tree, and leaves of each branch.</summary>
    public const int Width = HashTree.Width;

    private const int Leaves = Width * Width;

    private readonly SortedDictionary<ulong, ProvenEntry>?[] _leaves = new SortedDictionary<ulong, ProvenEntry>?[Leaves];

    /// <summary>The validation rules.</summary>
    public DocumentRules Rules => rules;

    /// <summary>Entries, deletions included.</summary>
    public int Count { get; private set; }

    /// <summary>The number of tombstones. They count towards the byte limit but not the entry limit.</summary>
    public int Deletions { get; private set; }

    /// <summary>The total size of the entries, counted as for <see cref="StoreBounds.MaxBytes"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether more than half of the bytes are taken.</summary>
    public bool IsHalfFull => Bytes > bounds.MaxBytes / 2;

    /// <summary>All entries, in the order of the tree.</summary>
    public IEnumerable<ProvenEntry> Entries => _leaves.Where(leaf => leaf is not null).SelectMany(leaf => leaf!.Values);

    private HashTree Tree => field ??= new(InLeaf);

    /// <summary>Validates an entry, and stores it if it wins over the current one and there is room.</summary>
    public RecordVerdict Put(ProvenEntry incoming, DateTimeOffset now)
    {
        RecordVerdict verdict = Judge(incoming, now);
        if (verdict == RecordVerdict.Accept && !HasRoom([incoming.Entry], leaving: []))
            return RecordVerdict.Full;
        if (verdict == RecordVerdict.Accept)
            Restore(incoming);
        return verdict;
    }

    /// <summary>Returns the verdict for an entry, ignoring capacity, without storing it.</summary>
    public RecordVerdict Judge(ProvenEntry incoming, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        ulong number = NumberOf(incoming.Entry.Slot);
        ProvenEntry? held = At(number);
        if (held is not null && held.Entry.Slot != incoming.Entry.Slot)
            return RecordVerdict.Full;      // a hash collision of two slots, which is practically impossible
        return rules.Judge(incoming, held?.Entry, now);
    }

    /// <summary>Whether all these entries fit together. A change that does not increase usage always fits.</summary>
    /// <param name="entries">The entries to add.</param>
    /// <param name="leaving">The entries removed by the same change, besides those replaced in the same slots.</param>
    /// <param name="reserved">Bytes that are in use elsewhere.</param>
    public bool HasRoom(IReadOnlyCollection<DocumentEntry> entries, IReadOnlyCollection<DocumentEntry> leaving, long reserved = 0)
    {
        ArgumentNullException.ThrowIfNull(entries);
        ArgumentNullException.ThrowIfNull(leaving);
        (int more, long bytes) = (-leaving.Count, -leaving.Sum(SizeOf));
        foreach (DocumentEntry entry in entries)
        {
            ProvenEntry? held = Find(entry.Slot);
            more += (entry.IsDeleted ? 0 : 1) - (held is null or { Entry.IsDeleted: true } ? 0 : 1);
            bytes += SizeOf(entry) - (held is null ? 0 : SizeOf(held.Entry));
        }

        return (more <= 0 || Count - Deletions + more <= bounds.MaxRecords) && (bytes <= 0 || Bytes + reserved + bytes <= bounds.MaxBytes);
    }

    /// <summary>Adds a previously accepted entry without revalidating it, so that a clock set back does not lose it.</summary>
    public void Restore(ProvenEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ulong number = NumberOf(entry.Entry.Slot);
        Remove(number);
        (_leaves[LeafOf(number)] ??= [])[number] = entry;
        Tree.Invalidate(LeafOf(number));
        Count++;
        Deletions += entry.Entry.IsDeleted ? 1 : 0;
        Bytes += SizeOf(entry.Entry);
    }

    /// <summary>The entry of a slot, which may be a deletion.</summary>
    public ProvenEntry? Find(DocumentSlot slot) => At(NumberOf(slot)) is { } held && held.Entry.Slot == slot ? held : null;

    /// <summary>The entry with this number.</summary>
    public ProvenEntry? At(ulong number) => _leaves[LeafOf(number)]?.GetValueOrDefault(number);

    /// <summary>Removes the local copy of an entry. This is not a deletion: other peers keep it.</summary>
    public bool Remove(DocumentSlot slot) => Remove(NumberOf(slot));

    /// <summary>The hashes of all branches.</summary>
    public IReadOnlyList<ulong> Branches() => Tree.Branches();

    /// <summary>The hashes of the leaves of a branch.</summary>
    /// <param name="branch">0 to 63.</param>
    public IReadOnlyList<ulong> LeavesOf(int branch)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(branch);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(branch, Width);
        return Tree.LeavesOf(branch);
    }

    /// <summary>The numbers and versions in a leaf.</summary>
    /// <param name="leaf">0 to 4,095: branch × 64 + its leaf.</param>
    public IReadOnlyList<(ulong Number, ulong Version)> InLeaf(int leaf)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(leaf);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(leaf, Leaves);
        return [.. (_leaves[leaf] ?? []).Select(pair => (pair.Key, pair.Value.Entry.Fingerprint))];
    }

    /// <summary>The number of a slot in the tree.</summary>
    public static ulong NumberOf(DocumentSlot slot) => DocumentSlots.NumberOf(slot);

    /// <summary>The size of an entry in bytes, including overhead.</summary>
    public static long SizeOf(DocumentEntry entry) => DocumentSlots.SizeOf(entry ?? throw new ArgumentNullException(nameof(entry)));

    /// <summary>The leaf of a number.</summary>
    public static int LeafOf(ulong number) => DocumentSlots.LeafOf(number);

    private bool Remove(ulong number)
    {
        int leaf = LeafOf(number);
        if (_leaves[leaf] is not { } entries || !entries.Remove(number, out ProvenEntry? held))
            return false;
        Tree.Invalidate(leaf);
        Count--;
        Deletions -= held.Entry.IsDeleted ? 1 : 0;
        Bytes -= SizeOf(held.Entry);
        return true;
    }
}
