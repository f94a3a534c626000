using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Finds and removes the versions that are encrypted with a network key which this peer lacks. Their names are unknown too.</summary>
/// <param name="names">Knows who may write.</param>
/// <param name="documents">Rewrites documents.</param>
/// <param name="items">Rewrites fields and elements.</param>
internal sealed class UnreadableEntries(DocumentTable table, DocumentNames names, Writers writers, DocumentWrites documents, SharedWrites items)
{
    /// <summary>Whether a version would count towards a value if it could be read.</summary>
    public static bool IsUnreadable(DocumentTable table, EntryHead head) => head.Kind switch
    {
        _ when head.IsDeleted || head.IsExpired || head.IsQueued => false,
        DocumentKind.Document or DocumentKind.Map or DocumentKind.Set => head.Description.Label is null,
        DocumentKind.Counter => CounterShare.Of(table, head) is { Amount: null },
        _ => false,
    };

    /// <summary>The unreadable versions that this peer may remove, each with the write that does so and replies with <see cref="Done"/>.</summary>
    /// <param name="isLocal">Drops only this peer's copies. A deletion would also delete the versions that others have re-encrypted since.</param>
    public IEnumerable<(EntryHead Head, DeferredWrite Removal)> Find(bool isLocal) => table.Entries.All
        .Where(head => IsUnreadable(table, head) && names.MayWrite(head.Owner))
        .Select(head => (head, new DeferredWrite(table.Shown(head.Place)?.Description.Label ?? head.Name, end => Remove(head, isLocal, end))));

    private void Remove(EntryHead head, bool isLocal, Action<object> end)
    {
        if (!head.IsHeld)
            end(new Done());
        else if (isLocal)
            writers.Entries.Erase(head.Name, [head], Reply);
        else if (head.Kind == DocumentKind.Counter || table.Shown(head.Place) is not { Description.Label: not null } readable)
            writers.Removals.Delete(head.Name, table.Cache.Load(head).Entry.Key, table.Entries.At(head.Place), with: [], Reply);
        else if (head.Kind == DocumentKind.Document)
            documents.Rewrite(readable, answer => Reply(answer as MeshProtocol.Refused), dropsUnreadable: true);
        else
            items.Rewrite(readable, end, dropsUnreadable: true);

        void Reply(MeshProtocol.Refused? refused) => end(refused ?? (object)new Done());
    }
}
