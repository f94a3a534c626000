using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Documents that tabs of PeerPigeon 1.1.3 write and look for.</summary>
/// <remarks>
/// A tab knows one name for each document, and no owner that anybody could check. So what it stores is a shared document, and what it looks for is
/// the shared one of that name, or the last one that a member made public under it.
/// </remarks>
/// <param name="book">The documents.</param>
/// <param name="catalogue">The same, as they are read.</param>
/// <param name="rules">What may be written.</param>
/// <param name="self">This peer.</param>
/// <param name="publish">Tells the other members.</param>
/// <param name="tabs">Tells tabs of changes.</param>
/// <param name="clock">The time.</param>
internal sealed class BrowserRequests(
    DocumentBook book, DocumentCatalogue catalogue, DocumentRules rules, PeerId self, Action<IReadOnlyList<EntryHead>> publish, TabFeed tabs,
    IActorClock clock)
{
    /// <summary>A tab stores something.</summary>
    public void OnStore(DhtRecord record)
    {
        if (record.IsTombstone || record.IsOwned || !BrowserDocument.TryRead(record.Value, out _))
            return;
        tabs.Add(record.Key.Name);
        DhtKey key = book.KeyOf(record.Key.Name, owner: null, isFrozen: false);
        ulong place = EntryHead.PlaceOf(key);
        EntryHead? held = VersionRules.LegacyWinner([.. book.Table.At(place), .. book.Arriving(place)]);
        if (held?.Time >= record.Timestamp || tabs.DeletedAt(record.Key.Name) >= record.Timestamp)
            return;
        // It gets no causality: each member that is linked with the tab makes the same entry of it.
        DocumentEntry? replaced = book.Shown(place) is { } shown ? book.Cache.Find(shown)?.Entry : null;
        DocumentEntry entry;
        try
        {
            long life = held is { IsDeleted: true } ? held.Life + 1 : held?.Life ?? 1;
            entry = DocumentEntry.Create(
                key, record.Value, record.Publisher, record.Timestamp, life, past: replaced is null ? [] : OwnVersions.PastOver(replaced));
        }
        catch (ArgumentException)
        {
            return;      // a name or a value that no document has
        }

        EntryHead head = EntryHead.Of(new(entry, RecordProof.Unsigned));
        if (rules.Judge(head.Entry!, held: null, clock.Now) == RecordVerdict.Accept && book.Take(head, clock.Now) == RecordVerdict.Accept)
            publish([head]);
    }

    /// <summary>A tab looks for something.</summary>
    public DhtRecord? OnLookUp(DhtKey asked)
    {
        DhtRecord? found = Find(asked);
        if (found is not null && !asked.IsOwned)
            tabs.Add(asked.Name);
        return found;
    }

    /// <summary>What a tab gets under a key: a document, or the mark that it was deleted. Null: there was none.</summary>
    public DhtRecord? Find(DhtKey asked)
    {
        EntryHead? head = book.Current(asked, clock.Now);
        if (Candidates(asked).MaxBy(document => document.Timestamp) is not { } found)
            return head is { IsDeleted: true } ? DhtRecord.Tombstone(asked, head.Writer, head.Time)
                : tabs.DeletedAt(asked.Name) is { } deleted ? DhtRecord.Tombstone(asked, self, deleted)
                : null;
        try
        {
            RawJson value = head is { IsDeleted: false } && book.Cache.Find(head)?.Entry is { } entry && BrowserDocument.TryRead(entry.Value, out _)
                ? entry.Value
                : BrowserDocument.From(asked.Label, found);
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
