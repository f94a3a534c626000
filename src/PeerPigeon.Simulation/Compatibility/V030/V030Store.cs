using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The entries that a member of an older version keeps, by the rules in docs/internals/protocol.md.</summary>
/// <param name="isCausal">True for version 0.3.0, which has <c>storage/2</c>; false for version 0.2.0.</param>
internal sealed class V030Store(bool isCausal)
{
    private const ulong BelowLeaf = ulong.MaxValue / HashTree.Leaves;

    private readonly SortedDictionary<(ulong Place, ulong Id), ProvenEntry> _entries = [];
    private ILookup<int, (ulong Number, ulong Version, DocumentEntry Entry)>? _leaves;
    private HashTree? _tree;

    public bool IsCausal => isCausal;

    public IEnumerable<ProvenEntry> Entries => _entries.Values;

    public HashTree Tree => _tree ??= new(leaf => [.. InLeaf(leaf).Select(row => (row.Number, row.Version))]);

    public IEnumerable<(ulong Number, ulong Version, DocumentEntry Entry)> InLeaf(int leaf) => (_leaves ??= _entries.ToLookup(
        row => DocumentSlots.LeafOf(row.Key.Place),
        row => (row.Value.Entry.Causality is null ? row.Key.Place : (row.Key.Place & ~BelowLeaf) | (row.Key.Id & BelowLeaf), row.Key.Id,
            row.Value.Entry)))[leaf];

    /// <summary>Makes the next run of a peer an older member with this store.</summary>
    public void InstallAt(SimulatedPeer peer) => peer.StandIn = V030StoreActor.StandInFor(this);

    /// <returns>Whether the entry is new, and is kept.</returns>
    public bool Add(ProvenEntry proven)
    {
        DocumentEntry entry = proven.Entry;
        (ulong Place, ulong Id) key = (DocumentSlots.NumberOf(new(entry.Key.Stored, entry.Kind, entry.Item)), entry.Id);
        if ((!isCausal && entry.Kind > DocumentKind.Part) || entry is { Kind: DocumentKind.Note, Item.Length: > 0 } || !_entries.TryAdd(key, proven))
            return false;
        foreach ((ulong Place, ulong Id) dead in _entries
            .Where(row => (row.Key.Place == key.Place || entry.Kind == DocumentKind.Removal) && IsDead(row.Key.Place, row.Value.Entry))
            .Select(row => row.Key).ToArray())
            _entries.Remove(dead);
        (_leaves, _tree) = (null, null);
        return _entries.ContainsKey(key);
    }

    private bool IsDead(ulong place, DocumentEntry entry)
    {
        DocumentEntry[] others = [.. _entries.Where(row => row.Key.Place == place).Select(row => row.Value.Entry).Where(other => other != entry)];
        if (entry.Kind == DocumentKind.Removal)
            return RangesOf(entry).All(range => others.Where(other => other.Time > entry.Time).SelectMany(RangesOf)
                .Any(later => later.From <= range.From && range.To <= later.To));
        if (entry.Causality is { Origins.IsEmpty: false } causality && causality.Origins.All(origin => HasEnded(entry.Key.Owner, origin)))
            return true;
        return entry.Causality is { } own && entry.Kind is DocumentKind.Document or DocumentKind.Map or DocumentKind.Set
            ? others.Any(other => other.Causality is { } later && later.Clock > own.Clock
                && later.Seen.Any(seen => seen.Replica == own.Dot.Replica && seen.Number >= own.Dot.Number))
            : others.Any(other => (other.Causality is null) == (entry.Causality is null)
                && (DocumentOrder.Compare(other, entry), other.Id).CompareTo((0, entry.Id)) > 0);
    }

    private bool HasEnded(PeerId? owner, Dot origin) => origin.Replica.ToString("x16", CultureInfo.InvariantCulture) is var item && Entries
        .Select(row => row.Entry).Where(entry => entry.Kind == DocumentKind.Removal && entry.Item == item && entry.Key.Owner == owner)
        .SelectMany(RangesOf).Any(range => range.From <= origin.Number && origin.Number <= range.To);

    private static IEnumerable<(long From, long To)> RangesOf(DocumentEntry removal) =>
        JArray.Parse(removal.Value.ToString()).Chunk(2).Select(range => ((long)range[0], (long)range[1]));
}
