using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V020;

/// <summary>Keeps members of version 0.2.0 consistent with newer ones. They store one version per entry, chosen by life and time.</summary>
/// <remarks>
/// If they would choose another version than the causal winner, they get a copy of the winner with a higher life. Every member creates the same
/// copy. It has no origin and can outrank a tombstone, so it has to be removed when its original is deleted or replaced.
/// </remarks>
/// <param name="writers">Sign copies and write tombstones.</param>
/// <param name="isOffered">Whether others may have a version.</param>
/// <param name="publish">Publishes an entry to the other members.</param>
/// <param name="clock">Defers writes while the table is in the middle of a change.</param>
internal sealed class V020Copies(
    MeshContext mesh, DocumentTable table, Writers writers, Func<EntryHead, bool> isOffered, Action<DocumentEntry> publish, IActorClock clock)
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

    /// <summary>Makes members of version 0.2.0 read the same value in a place.</summary>
    public void Repair(ulong place)
    {
        EntryHead[] held = [.. table.Entries.At(place).Where(isOffered)];
        if (held is [{ Kind: DocumentKind.Cleared } marker])
            DeleteSum(marker);
        else if (held is [{ IsRegister: true }, _, ..] && VersionRules.Visible(held) is [var winner, ..])
            CopyIfOutranked(winner, VersionRules.V020Winner(held)!);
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

    private void CopyIfOutranked(EntryHead winner, EntryHead v020Winner)
    {
        if (!VersionRules.IsSameWrite(v020Winner, winner) && v020Winner.Life <= winner.Time)
            Copy(winner, v020Winner.Life + 1);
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
        Add(head);
    }

    // Version 0.2.0 has no cleared markers. A sum that has grown since it was cleared cannot be corrected for it.
    private void DeleteSum(EntryHead marker)
    {
        DhtKey key = DhtKey.Plain(table.Network, marker.Name);
        if (CounterShare.Of(table, marker) is { IsCleared: true, Latest: var sum })
            Add(EntryHead.Of(new ProvenEntry(
                DocumentEntry.Create(key, default, sum.Writer, sum.Time, sum.Life, kind: DocumentKind.Counter, item: sum.Item),
                RecordProof.Unsigned)));
    }

    private void Add(EntryHead head)
    {
        DocumentEntry entry = head.Entry!.Entry;
        if (table.Replica.Add(head))
            publish(entry);
    }
}
