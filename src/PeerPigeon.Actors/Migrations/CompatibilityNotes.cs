using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Migrations;

/// <summary>Ends the compatibility mode for version 0.2.0. Earlier releases keep it on with a replicated note for each such member.</summary>
internal static class CompatibilityNotes
{
    private const string Label = "legacy-members";

    public static bool IsNote(EntryHead head) =>
        head is { Kind: DocumentKind.Note, Name: Label } && (head.Item.Length == 0 || PeerId.TryParse(head.Item, out _));

    public static bool IsOutdated(EntryHead note, MeshContext mesh, IActorClock clock) =>
        (double)clock.UnixTime - note.Time >= mesh.Settings.Documents.DeletionsKept.TotalMilliseconds;

    /// <summary>Cancels the active notes for all members. If the write fails, the next start repeats it.</summary>
    public static void Cancel(StorageContext context, DocumentTable table, Writers writers)
    {
        ILookup<bool, EntryHead> notes = table.Entries.PlacesOf(Label, DocumentKind.Note).SelectMany(table.Entries.At)
            .ToLookup(note => IsOutdated(note, context.Mesh, context.Clock));
        foreach (EntryHead outdated in notes[true])
            table.Replica.Drop(outdated);
        try
        {
            EntryHead[] cancelled = [.. notes[false].Where(note => table.Cache.Find(note)?.Entry.Value.ToString() != "0").Select(Cancelled)];
            if (cancelled.Length > 0)
                writers.Entries.Write(Label, cancelled, deleted: [], static _ => { });
        }
        catch (MeshException)
        {
            // The store is full. The notes affect only members of 0.7.0, which then keep writing tombstones.
        }

        EntryHead Cancelled(EntryHead note) =>
            writers.MakeNote(DhtKey.Plain(table.Network, Label), RawJson.From(0), Math.Max(writers.Run.Now, note.Time + 1), note.Item);
    }
}
