using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// The documents that one peer holds of one network, in a hash tree: two peers find out what differs between them without naming what does not.
/// </summary>
/// <remarks>
/// 64 branches with 64 leaves each. An entry is in the leaf that the first bits of its slot's hash name. A full store refuses new entries and drops
/// none, since nobody else may have them.
/// </remarks>
/// <param name="rules">Who may write what.</param>
/// <param name="bounds">How much there may be.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DocumentStore(DocumentRules rules, StoreBounds bounds)
{
    /// <summary>Branches of the tree, and leaves of each branch.</summary>
    public const int Width = 64;

    private const int Leaves = Width * Width, LeafShift = 64 - 12;

    private readonly SortedDictionary<ulong, ProvenEntry>?[] _leaves = new SortedDictionary<ulong, ProvenEntry>?[Leaves];

    /// <summary>Who may write what.</summary>
    public DocumentRules Rules => rules;

    /// <summary>Entries, deletions included.</summary>
    public int Count { get; private set; }

    /// <summary>Marks of deletions. They take bytes, and no place among the entries that there may be.</summary>
    public int Deletions { get; private set; }

    /// <summary>What they take, as <see cref="StoreBounds.MaxBytes"/> counts.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether more than half of the bytes are taken.</summary>
    public bool IsHalfFull => Bytes > bounds.MaxBytes / 2;

    /// <summary>All entries, in the order of the tree.</summary>
    public IEnumerable<ProvenEntry> Entries => _leaves.Where(leaf => leaf is not null).SelectMany(leaf => leaf!.Values);

    private HashTree Tree => field ??= new(InLeaf);

    /// <summary>The number of a slot in the tree. Parts are in the leaf of their document, so that whoever compares it gets both.</summary>
    public static ulong NumberOf(DocumentSlot slot)
    {
        ulong number = BinaryPrimitives.ReadUInt64BigEndian(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{slot.Key}\n{(int)slot.Kind}\n{slot.Item}")));
        if (slot.Kind != DocumentKind.Part)
            return number;
        ulong document = NumberOf(new(slot.Key, DocumentKind.Document, ""));
        return (document >> LeafShift << LeafShift) | (number & ((1UL << LeafShift) - 1));
    }

    /// <summary>Judges an entry against what is held, and keeps it if it wins and there is room.</summary>
    public RecordVerdict Put(ProvenEntry incoming, DateTimeOffset now)
    {
        RecordVerdict verdict = Judge(incoming, now);
        if (verdict == RecordVerdict.Accept && !HasRoom([incoming.Entry], leaving: []))
            return RecordVerdict.Full;
        if (verdict == RecordVerdict.Accept)
            Restore(incoming);
        return verdict;
    }

    /// <summary>What would become of an entry if there is room. Nothing changes.</summary>
    public RecordVerdict Judge(ProvenEntry incoming, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        ulong number = NumberOf(incoming.Entry.Slot);
        ProvenEntry? held = At(number);
        if (held is not null && held.Entry.Slot != incoming.Entry.Slot)
            return RecordVerdict.Full;      // the numbers of two names are the same, which nobody will see
        return rules.Judge(incoming, held?.Entry, now);
    }

    /// <summary>Whether these entries fit, all together. What takes no more room than what goes for it always does.</summary>
    /// <param name="entries">What comes.</param>
    /// <param name="leaving">What goes then, beside what has the same slots.</param>
    /// <param name="reserved">Bytes that are taken elsewhere.</param>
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

    /// <summary>Takes an entry that was accepted before, without judging it again: a clock that was set back must not lose it.</summary>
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

    /// <summary>Lets an entry go. Not a deletion: others still have it.</summary>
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

    /// <summary>What is in a leaf: numbers and versions.</summary>
    /// <param name="leaf">0 to 4,095: branch × 64 + its leaf.</param>
    public IReadOnlyList<(ulong Number, ulong Version)> InLeaf(int leaf)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(leaf);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(leaf, Leaves);
        return [.. (_leaves[leaf] ?? []).Select(pair => (pair.Key, pair.Value.Entry.Fingerprint))];
    }

    /// <summary>What an entry takes.</summary>
    public static long SizeOf(DocumentEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        int names = Encoding.UTF8.GetByteCount(entry.Key.Stored) + Encoding.UTF8.GetByteCount(entry.Item);
        return entry.Value.Utf8.Length + names + StoreBounds.PerRecord;
    }

    /// <summary>The leaf of a number.</summary>
    public static int LeafOf(ulong number) => (int)(number >> LeafShift);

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
