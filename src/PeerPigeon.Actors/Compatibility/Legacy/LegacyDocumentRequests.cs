using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.Legacy;

/// <summary>Maps the stores and lookups of legacy peers (PeerPigeon 1.1.3) to documents.</summary>
/// <remarks>
/// A legacy peer has one name per document and no verifiable owner. So its stores become shared documents, and its lookups return the shared document
/// of that name or the latest public one with that name.
/// </remarks>
/// <param name="rules">Validates writes.</param>
/// <param name="publish">Publishes entries to the other members.</param>
/// <param name="legacyFeed">Notifies legacy peers of changes.</param>
internal sealed class LegacyDocumentRequests(
    DocumentTable table, DocumentCatalogue catalogue, DocumentRules rules, PeerId self, Action<IReadOnlyList<EntryHead>> publish,
    LegacyDocumentFeed legacyFeed,
    IActorClock clock)
{
    /// <summary>Handles a store by a legacy peer.</summary>
    public void OnStore(DhtRecord record)
    {
        if (record.IsTombstone || record.IsOwned || !LegacyDocument.TryRead(record.Value, out _))
            return;
        legacyFeed.Add(record.Key.Name);
        DhtKey key = table.KeyOf(record.Key.Name, owner: null, isFrozen: false);
        ulong place = EntryHead.PlaceOf(key);
        EntryHead? held = VersionRules.V020Winner([.. table.Entries.At(place), .. table.Arriving(place)]);
        if (held?.Time >= record.Timestamp || legacyFeed.DeletedAt(record.Key.Name) >= record.Timestamp)
            return;
        // The entry has no causal metadata, so every member linked to the legacy peer creates an identical entry.
        DocumentEntry? replaced = table.Shown(place) is { } shown ? table.Cache.Find(shown)?.Entry : null;
        DocumentEntry entry;
        try
        {
            long life = held is { IsDeleted: true } ? held.Life + 1 : held?.Life ?? 1;
            entry = DocumentEntry.Create(
                key, record.Value, record.Publisher, record.Timestamp, life, past: replaced is null ? [] : OwnVersions.PastOver(replaced));
        }
        catch (ArgumentException)
        {
            return;      // the name or value is not valid for a document
        }

        EntryHead head = EntryHead.Of(new ProvenEntry(entry, RecordProof.Unsigned));
        if (rules.Judge(head.Entry!, held: null, clock.UtcNow) == RecordVerdict.Accept && table.Take(head, clock.Now) == RecordVerdict.Accept)
            publish([head]);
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
        EntryHead? head = table.Current(asked, clock.Now);
        if (Candidates(asked).MaxBy(document => document.Timestamp) is not { } found)
            return head is { IsDeleted: true } ? DhtRecord.Tombstone(asked, head.Writer, head.Time)
                : legacyFeed.DeletedAt(asked.Name) is { } deleted ? DhtRecord.Tombstone(asked, self, deleted)
                : null;
        try
        {
            RawJson value = head is { IsDeleted: false } && table.Cache.Find(head)?.Entry is { } entry && LegacyDocument.TryRead(entry.Value, out _)
                ? entry.Value
                : LegacyDocument.From(asked.Label, found);
            return DhtRecord.Create(asked, value, found.Writer, found.Timestamp, space: asked.IsFrozen ? RecordSpace.Frozen : RecordSpace.Public);
        }
        catch (ArgumentException)
        {
            return null;      // larger, or nested more deeply, than a record may be
        }
    }

    private IEnumerable<Document> Candidates(DhtKey asked) => catalogue.Readable(asked.Label)
        .Where(document => document.Space != DocumentSpace.Private)
        .Where(document => !asked.IsOwned || document.Name == asked.Name);
}
