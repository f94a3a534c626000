using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Migrations;

/// <summary>Deletes the copies that the compatibility mode of earlier releases has made, when their original is deleted or replaced.</summary>
/// <remarks>
/// Such a copy has no origin, so no removal ends it, and it can outrank a tombstone. Other members have signed it, so it cannot be converted.
/// </remarks>
/// <param name="clock">Defers writes while the table is in the middle of a change.</param>
internal sealed class CompatibilityCopies(MeshContext mesh, DocumentTable table, Writers writers, IActorClock clock)
{
    /// <inheritdoc cref="DocumentReplica.Changed" />
    public void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        if (after.FirstOrDefault(head => head is { Causality: null, IsDeleted: false, IsRegister: true }) is not { } copy)
            return;
        bool mayDelete = copy.Owner is not { } owner || mesh.Ports.Key?.Id.SameBytes(owner) == true;
        if (mayDelete && before.Any(head => IsDeletedOriginal(head, copy) || IsReplacedOriginal(head, copy, after)))
            clock.Next(() => Delete(copy));
    }

    private static bool IsReplacedOriginal(EntryHead head, EntryHead copy, IReadOnlyList<EntryHead> after) =>
        head is { IsHeld: false, Causality.Dot: var dot } && VersionRules.IsSameWrite(head, copy)
        && after.Any(other => other.Causality?.HasSeen(dot) == true);

    private bool IsDeletedOriginal(EntryHead head, EntryHead copy) => !head.IsHeld && (head.IsDeleted
        ? head.Parent != 0 && head.Lineage == copy.Lineage && head.Time > copy.Time
        : VersionRules.IsSameWrite(head, copy) && table.Replica.Origins.IsDead(head));

    private void Delete(EntryHead copy)
    {
        if (!table.Replica.Visible(copy.Place).Contains(copy))
            return;
        // A tombstone would also delete a surviving version of the same history.
        if (VersionRules.Visible([.. table.Entries.At(copy.Place).Where(head => head != copy)]) is [var winner, ..] && copy.Life <= winner.Time)
        {
            Copy(winner, copy.Life + 1);
            return;
        }

        try
        {
            writers.Removals.Delete(copy.Name, table.Cache.Load(copy).Entry.Key, [copy], with: [], static _ => { });
        }
        catch (MeshException)
        {
            // The disk cannot be read. Other members that hold the copy delete it too.
        }
    }

    private void Copy(EntryHead winner, long life)
    {
        bool isOwn = mesh.Ports.Key?.Id.SameBytes(winner.Owner ?? winner.Writer) == true;
        if (winner.IsOwned && !isOwn)
            return;
        if (table.Cache.Find(winner)?.Entry is not { } entry || entry.Value.Utf8.Length > mesh.Settings.Documents.ValueBytes)
            return;
        DocumentEntry copy = DocumentEntry.Create(
            entry.Key, entry.Value, entry.Writer, entry.Time, life, entry.IsPrivate, entry.Kind, entry.Item, entry.Parts, entry.Past);
        EntryHead head = isOwn
            ? writers.Entries.Make(winner.Name, causality: null, () => copy)
            : EntryHead.Of(new ProvenEntry(copy, RecordProof.Unsigned));
        head.Description = winner.Description;
        table.Replica.Add(head);
    }
}
