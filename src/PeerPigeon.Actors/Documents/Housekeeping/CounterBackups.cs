using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Exports and imports counters as their signed entries, which merge with the copies of other members instead of adding to them.</summary>
/// <param name="mesh">Verifies signatures.</param>
/// <param name="counters">Reads the value.</param>
/// <param name="exclusive">Writes the amount that the entries do not account for.</param>
internal sealed class CounterBackups(
    MeshContext mesh, DocumentTable table, DocumentNames names, Writers writers, CounterWrites counters, ExclusiveSums exclusive)
{
    // An origin has 53 bits, and the minutes since 1970 need 27.
    private const int RandomBits = 26;

    // Escaped as strings, the entries have to fit into one request.
    private const int MaxExportBytes = DocumentEntry.MaxDocumentBytes * 3 / 4;

    /// <summary>Whether a sum holds the amount that imports have added. A counter has at most one.</summary>
    public static bool IsImported(EntryHead sum) => ExclusiveSums.IsIn(ExclusiveSums.ReplicaOf(sum.Name), sum);

    /// <summary>Returns the value, with its entries unless they are too many.</summary>
    /// <exception cref="MeshException">The counter cannot be read.</exception>
    public ExportedCounter Export(string name)
    {
        ImmutableArray<RawJson> entries =
        [
            .. CounterShare.AllOf(table, names.CollectionKey(name).Name).SelectMany(share => share.Markers.Concat(share.Sums))
                .Select(head => table.Cache.Load(head).Entry.Encode()),
        ];
        return new(counters.Get(name).Value, entries.Sum(entry => (long)entry.Utf8.Length) <= MaxExportBytes ? entries : []);
    }

    /// <summary>Merges exported entries, and replies with <see cref="MergedCounter"/>.</summary>
    /// <exception cref="MeshException">An entry is invalid, or they cannot be written.</exception>
    public void Merge(string name, ImmutableArray<RawJson> entries, Action<object> end)
    {
        DhtKey key = names.CollectionKey(name);
        EntryHead[] all = [.. entries.Select(json => Verify(name, key, json)).OfType<EntryHead>().DistinctBy(head => head.Id)];
        EntryHead[] missing = [.. all.Where(head => table.Replica.Replaces(head) is not null)];
        Array.ForEach(missing, table.Describe);
        EntryHead[] readable = [.. missing.Where(head => head.Description.IsReadable)];
        IEnumerable<EntryHead> removals = readable.Where(head => head.Kind == DocumentKind.Counter && IsImported(head))
            .Select(sum => sum.Causality!.Origins[0]).Where(origin => origin.Number > 0).Select(origin => writers.Removals.MakeBelow(name, origin));
        Write(name, [.. readable, .. removals], new MergedCounter([.. all.Select(head => head.Item)], missing.Length - readable.Length), end);
    }

    /// <summary>Sets the value by changing the imported amount, and replies with the difference as <see cref="Total"/>.</summary>
    /// <exception cref="MeshException">It cannot be read or written.</exception>
    public void Set(SetCounter set, Action<object> end)
    {
        string name = set.Name;
        DhtKey key = names.CollectionKey(set.Name);
        long difference = set.Value - counters.Get(name).Value;
        // A share that the export lacks may have been deleted since this peer last compared. Clear it with a marker, which that deletion
        // removes too. A negative amount would remain, and subtract the share a second time.
        CounterShare[] surplus = difference == 0 || set.Shares.IsEmpty ? [] :
        [
            .. CounterShare.AllOf(table, key.Name)
                .Where(share => share.Amount is not (null or 0) && !set.Shares.Contains(share.Latest.Item) && !IsImported(share.Latest)),
        ];
        decimal rest = difference + surplus.Sum(share => (decimal)share.Amount!);
        long minutes = writers.Run.Now / TimeSpan.MillisecondsPerMinute;
        EntryHead[] imported = rest == 0 ? [] : exclusive.Make(name, key, ExclusiveSums.ReplicaOf(key.Name), (minutes, RandomBits), rest);
        Write(name, [.. imported, .. surplus.Select(share => counters.MarkerOf(name, key, share))], new Total(difference), end);
    }

    /// <summary>Writes the imported amount again as this peer's, without outranking a later import, and replies with <see cref="Done"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Rewrite(string name, DhtKey key, Action<object> end) =>
        Write(name, exclusive.Make(name, key, ExclusiveSums.ReplicaOf(key.Name), (0, RandomBits), amount: 0), new Done(), end);

    private static MeshException Invalid(string name, string fault) => new(
        MeshErrors.BadContent, $"an entry of counter '{name}' is invalid ({fault}); use an unchanged export, or remove the counter's 'entries'");

    // Null for an entry of another network, bucket or counter, where its signature does not apply.
    private EntryHead? Verify(string name, DhtKey key, RawJson json)
    {
        if (!DocumentEntry.TryRead(json, out DocumentEntry? entry, out Rejection rejection))
            throw Invalid(name, rejection.Detail);
        if (entry.Key.Stored != key.Stored)
            return null;
        var head = EntryHead.Of(new ProvenEntry(entry, mesh.Ports.Verifier.Prove(entry)));
        if (head is not { Kind: DocumentKind.Counter or DocumentKind.Cleared, IsDeleted: false } || !DocumentReplica.IsWellFormed(head, key))
            throw Invalid(name, "it is not a sum or a marker");
        DocumentRules rules = new(table.Network) { MaxValueBytes = (int)mesh.Settings.Documents.ValueBytes, MaxAhead = TimeSpan.MaxValue };
        return rules.Judge(head.Entry!, held: null, DateTimeOffset.UnixEpoch) == RecordVerdict.Accept
            ? head
            : throw Invalid(name, "it is too large, or its writer has not signed it");
    }

    private void Write(string name, EntryHead[] entries, object reply, Action<object> end) =>
        writers.Entries.Write(name, entries, deleted: [], refused => end(refused ?? reply));
}
