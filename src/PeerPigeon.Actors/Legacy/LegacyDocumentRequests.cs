using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Maps the stores and lookups of legacy peers (PeerPigeon 1.1.3) to documents.</summary>
/// <remarks>
/// A legacy peer has one name per document and no verifiable owner. So its stores become shared documents, and its lookups return the shared document
/// of that name or the latest public one with that name.
/// </remarks>
/// <param name="rules">Validates writes.</param>
/// <param name="publish">Publishes entries to the other members.</param>
/// <param name="legacyFeed">Notifies legacy peers of changes.</param>
internal sealed class LegacyDocumentRequests(
    StorageContext context, DocumentTable table, DocumentCatalogue catalogue, DocumentRules rules, Action<IReadOnlyList<EntryHead>> publish,
    LegacyDocumentFeed legacyFeed)
{
    private readonly LegacyRefusals _refusals = new(context.Clock, context.Log);

    private IActorClock Clock => context.Clock;

    /// <summary>Reads a version that is in the legacy format.</summary>
    /// <returns>An absent value if it is in another format.</returns>
    public static RawJson FindStored(DocumentTable table, EntryHead? head)
    {
        // Larger values are not reassembled, because no legacy peer can have written or can read them.
        if (head is not { IsDeleted: false, IsPrivate: false } || head.Description.Number > ProtocolLimits.Default.MaxFrameBytes)
            return default;
        RawJson value = (head.Parts > 0 ? table.Open(head)?.Value : table.Cache.Find(head)?.Entry.Value) ?? default;
        return LegacyDocument.TryRead(value, out _) ? value : default;
    }

    /// <summary>Handles a store by a legacy peer.</summary>
    public void OnStore(DhtRecord record)
    {
        if (record.IsTombstone || record.IsOwned || !LegacyDocument.TryRead(record.Value, out _))
        {
            ReportIfTooLarge(record);
            return;
        }

        legacyFeed.Add(record.Key.Name);
        DhtKey key = table.KeyOf(record.Key.Name, owner: null, isFrozen: false);
        ulong place = EntryHead.PlaceOf(key);
        EntryHead? held = VersionRules.LatestByTime([.. table.Entries.At(place), .. table.Arriving(place)]);
        if (held?.Time >= record.Timestamp || legacyFeed.DeletedAt(record.Key.Name) >= record.Timestamp)
            return;
        try
        {
            Take(record, MakeEntries(record, key, held));
        }
        catch (ArgumentException error)
        {
            _refusals.Report(record.Key, "invalid", $"it is not a valid document: {error.MessageWithoutParamName()}");
        }
    }

    /// <summary>Handles a lookup by a legacy peer.</summary>
    public DhtRecord? OnLookUp(DhtKey asked)
    {
        DhtRecord? found = Find(asked);
        if (found is not null && !asked.IsOwned)
            legacyFeed.Add(asked.Name);
        return found;
    }

    /// <summary>Returns the document or tombstone that a legacy peer gets for a key, or null if there never was one.</summary>
    public DhtRecord? Find(DhtKey asked)
    {
        EntryHead? head = table.Current(asked, Clock.Now);
        if (Candidates(asked).MaxBy(document => document.Timestamp) is not { } found)
            return head is { IsDeleted: true } ? DhtRecord.Tombstone(asked, head.Writer, head.Time)
                : legacyFeed.DeletedAt(asked.Name) is { } deleted ? DhtRecord.Tombstone(asked, context.Mesh.Self, deleted)
                : null;
        try
        {
            RawJson stored = FindStored(table, head);
            RawJson value = stored.IsAbsent ? LegacyDocument.From(asked.Label, found) : stored;
            return DhtRecord.Create(asked, value, found.Writer, found.Timestamp, space: asked.IsFrozen ? RecordSpace.Frozen : RecordSpace.Public);
        }
        catch (ArgumentException error)
        {
            _refusals.Report(asked, "unsendable", $"it is not a valid record: {error.MessageWithoutParamName()}");
            return null;
        }
    }

    // The DHT refuses every large value, but cannot tell which of them are kept as documents.
    private void ReportIfTooLarge(DhtRecord record)
    {
        int bytes = record.Value.Utf8.Length;
        long maxBytes = context.Mesh.Settings.Dht.ValueBytes;
        if (bytes > maxBytes)
            _refusals.Report(record.Key, "record", $"its record of {bytes} bytes exceeds the limit of {maxBytes} (dht.value-bytes); split it");
    }

    // The document, followed by its parts. They have no causal metadata, so every member linked to the legacy peer creates identical entries.
    private EntryHead[] MakeEntries(DhtRecord record, DhtKey key, EntryHead? held)
    {
        DocumentEntry? replaced = table.Shown(EntryHead.PlaceOf(key)) is { } shown ? table.Cache.Find(shown)?.Entry : null;
        long life = held is { IsDeleted: true } ? held.Life + 1 : held?.Life ?? 1;
        IReadOnlyList<RawJson> parts = record.Value.Utf8.Length > rules.MaxValueBytes ? DocumentParts.Split(record.Value, rules.MaxValueBytes) : [];
        var document = DocumentEntry.Create(
            key, parts.Count > 0 ? DocumentParts.Describe(record.Value) : record.Value, record.Publisher, record.Timestamp, life, parts: parts.Count,
            past: replaced is null ? [] : OwnVersions.PastOver(replaced));
        return [.. parts.Select(MakePart).Prepend(document).Select(entry => EntryHead.Of(new ProvenEntry(entry, RecordProof.Unsigned)))];

        DocumentEntry MakePart(RawJson part, int number) => DocumentEntry.Create(
            key, part, record.Publisher, record.Timestamp, kind: DocumentKind.Part,
            item: DocumentParts.ItemOf(record.Timestamp, record.Publisher, number));
    }

    private void Take(DhtRecord record, EntryHead[] entries)
    {
        EntryHead document = entries[0];
        bool isTooLarge = record.Value.Utf8.Length > context.Mesh.Settings.Documents.DocumentBytes;
        RecordVerdict verdict = isTooLarge ? RecordVerdict.TooLarge : rules.Judge(document.Entry!, held: null, Clock.UtcNow);
        for (var i = 0; i < entries.Length && verdict == RecordVerdict.Accept; i++)
            verdict = table.Take(entries[i], Clock.Now);
        if (verdict == RecordVerdict.Accept)
        {
            publish([.. entries[1..], document]);
            return;
        }

        table.Abandon(arriving => arriving == document);
        if (Explain(verdict, record) is { } reason)
            _refusals.Report(record.Key, verdict.ToString(), reason);
    }

    // Null for a version that has only lost to a later one.
    private string? Explain(RecordVerdict verdict, DhtRecord record) => verdict switch
    {
        RecordVerdict.TooLarge => $"its document of {record.Value.Utf8.Length} bytes exceeds the limit of "
            + $"{context.Mesh.Settings.Documents.DocumentBytes} (storage.document-bytes); split it",
        RecordVerdict.Full => $"there is no room for its document: {table.Replica.Capacity.Describe()}; delete documents, or raise the limit",
        RecordVerdict.TooFarAhead => $"its clock is more than {rules.MaxAhead.TotalMinutes:0} minutes ahead; synchronize the clocks",
        _ => null,
    };

    private IEnumerable<Document> Candidates(DhtKey asked) => catalogue.Readable(asked.Label)
        .Where(document => document.Space != DocumentSpace.Private)
        .Where(document => !asked.IsOwned || document.Name == asked.Name);
}
