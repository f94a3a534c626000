using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Finds the versions that would become unreadable if the earlier network keys were dropped.</summary>
/// <param name="names">Knows who may write.</param>
/// <param name="mayTakeOver">Whether this peer may replace the sum of another writer.</param>
internal sealed class Reencryption(MeshContext mesh, DocumentTable table, DocumentNames names, Func<EntryHead, bool> mayTakeOver)
{
    /// <summary>Searches one branch of the hash tree, so that other calls can run between branches.</summary>
    /// <exception cref="MeshException">The newest key is not in use yet, or the disk cannot be read.</exception>
    public Stale Find(int branch)
    {
        if (table.Encryption.NewestKeyDue is { } due)
            throw new MeshException(MeshErrors.Conflict, $"the newest network key is not used before {due:u}; re-encrypt after that");
        IEnumerable<EntryHead> heads = Enumerable.Range(branch * DocumentSlots.Width, DocumentSlots.Width).SelectMany(table.Entries.InLeaf)
            .Where(head => head.Kind is not (DocumentKind.Part or DocumentKind.Removal or DocumentKind.Note)).GroupBy(head => head.Place)
            .SelectMany(place => VersionRules.Visible([.. place]));
        return new([.. heads.Where(head => IsCounted(head) && table.Encryption.UsesOldKey(table.Cache.Load(head).Entry)).Select(head => (
            new StaleEntry(head.Kind == DocumentKind.Cleared ? DocumentKind.Counter : head.Kind, head.DisplayName, head.Owner ?? head.Writer),
            MayRewrite(head) ? new Rewrite(head.Description.Label!, head.Place, head.Id) : null))]);
    }

    // A sum that has been cleared as a whole is not read any more.
    private bool IsCounted(EntryHead head) => head.Kind != DocumentKind.Counter || CounterShare.Of(table, head) is { IsCleared: false };

    private bool MayRewrite(EntryHead head)
    {
        if (!head.Description.IsReadable || !names.MayWrite(head.Owner))
            return false;
        if (head.Kind != DocumentKind.Counter)
            return true;
        if (mesh.Ports.Key is not { } own)
            return false;
        bool isOwnSum = head.Item.StartsWith(own.Id.ToString(), StringComparison.OrdinalIgnoreCase);
        return isOwnSum || mayTakeOver(head);
    }
}
