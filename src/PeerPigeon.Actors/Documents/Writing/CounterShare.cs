using System.Buffers.Binary;
using System.Buffers.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>One writer's share of a counter: its sum, and the marker of the amount that was cleared. Either may have several branches.</summary>
/// <param name="encryption">Hides the amounts of single runs.</param>
/// <param name="sums">The versions of the sum; at least one.</param>
/// <param name="markers">The versions of the marker.</param>
internal sealed class CounterShare(DocumentEncryption encryption, IReadOnlyList<EntryHead> sums, IReadOnlyList<EntryHead> markers)
{
    public IReadOnlyList<EntryHead> Sums => sums;

    public IReadOnlyList<EntryHead> Markers => markers;

    public EntryHead Latest => sums.MaxBy(sum => sum.Time)!;

    /// <summary>Whether the sum continues across restarts of its writer.</summary>
    public bool IsContinued => CounterRuns.AreListed(sums[0]);

    /// <summary>Whether all of its additions have been cleared.</summary>
    public bool IsCleared => HasListedMarkers
        ? sums.All(sum => markers.Any(marker => CounterRuns.Of(marker).Includes(CounterRuns.Of(sum))))
        : markers.Any(marker => marker.Time >= Latest.Time);

    public bool IsReadable => sums.Concat(markers).All(head => head.Description.IsReadable);

    /// <summary>The merged branches of the sum.</summary>
    public (CounterRuns Runs, long Total) Added => Merge(sums);

    /// <summary>The additions that this peer knows of. A marker can arrive before the sum that it refers to.</summary>
    public (CounterRuns Runs, long Total) Known => HasListedMarkers ? Merge([.. sums, .. markers]) : Added;

    /// <summary>Its contribution to the counter's value; null if it needs a network key that this peer lacks.</summary>
    public long? Amount
    {
        get
        {
            if (IsCleared)
                return 0;
            return IsReadable ? Known.Total - ClearedTotal : null;
        }
    }

    private long ClearedTotal => markers.Count == 0 ? 0 : Merge(markers).Total;

    private bool HasListedMarkers => IsContinued && markers is [var marker, ..] && CounterRuns.AreListed(marker);

    /// <summary>The shares of a counter.</summary>
    public static IEnumerable<CounterShare> AllOf(DocumentTable table, string storedName)
    {
        ILookup<string, EntryHead> markers = table.Entries.PlacesOf(storedName, DocumentKind.Cleared).SelectMany(table.Entries.At)
            .ToLookup(marker => marker.Item, StringComparer.Ordinal);
        return table.Entries.PlacesOf(storedName, DocumentKind.Counter).Select(table.Entries.At)
            .Select(sums => new CounterShare(table.Encryption, sums, [.. markers[sums[0].Item]]));
    }

    /// <summary>The share that a sum or a marker belongs to; null if there is no such sum.</summary>
    public static CounterShare? Of(DocumentTable table, EntryHead head)
    {
        DhtKey key = DhtKey.Plain(table.Network, head.Name);
        IReadOnlyList<EntryHead> sums = table.Entries.At(EntryHead.PlaceOf(key, DocumentKind.Counter, head.Item));
        if (sums is not [{ IsDeleted: false }, ..])
            return null;
        return new(table.Encryption, sums, table.Entries.At(EntryHead.PlaceOf(key, DocumentKind.Cleared, head.Item)));
    }

    public static CounterRun Seal(DocumentEncryption encryption, long id, long clock, long amount) =>
        new(id, clock, unchecked((ulong)amount) ^ PadOf(encryption, id, clock));

    public static long Open(DocumentEncryption encryption, CounterRun run) => Math.Clamp(
        unchecked((long)(run.SealedAmount ^ PadOf(encryption, run.Id, run.Clock))), -2 * JsonNumber.MaxSafeInteger, 2 * JsonNumber.MaxSafeInteger);

    // A keyed hash of a pair that is never used for two amounts.
    private static ulong PadOf(DocumentEncryption encryption, long id, long clock)
    {
        string text = FormattableString.Invariant($"\0run {id} {clock}");
        string hidden = encryption.HideItem(text);
        bool hasNetworkKey = hidden != text;
        return hasNetworkKey ? BinaryPrimitives.ReadUInt64BigEndian(Base64Url.DecodeFromChars(hidden)) : 0;
    }

    private (CounterRuns Runs, long Total) Merge(IReadOnlyList<EntryHead> heads) =>
        CounterRuns.Merge([.. heads.Select(head => (CounterRuns.Of(head), head.Description.Number))], run => Open(encryption, run));
}
