using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Deletes a copy that was made for members of version 0.2.0 when its original is deleted.</summary>
/// <remarks>A copy has no origin, and its higher life outranks the tombstone of a member that had not received it.</remarks>
/// <param name="mesh">Identifies this peer.</param>
/// <param name="table">The documents.</param>
/// <param name="writers">Write the tombstones.</param>
/// <param name="clock">Defers the write, because the table is in the middle of a change.</param>
internal sealed class LegacyCopies(MeshContext mesh, DocumentTable table, Writers writers, IActorClock clock)
{
    /// <inheritdoc cref="DocumentReplica.Changed" />
    public void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        if (after.FirstOrDefault(head => head is { Causality: null, IsDeleted: false, IsRegister: true }) is { } copy
            && (copy.Owner is not { } owner || mesh.Ports.Key?.Id.SameBytes(owner) == true) && before.Any(head => IsDeletedOriginal(head, copy)))
            clock.Next(() => Delete(copy));
    }

    private bool IsDeletedOriginal(EntryHead head, EntryHead copy) => !head.IsHeld && (head.IsDeleted
        ? head.Parent != 0 && head.Lineage == copy.Lineage && head.Time > copy.Time
        : VersionRules.IsSameWrite(head, copy) && table.Replica.Origins.IsDead(head));

    private void Delete(EntryHead copy)
    {
        if (!table.Replica.Visible(copy.Place).Contains(copy))
            return;
        try
        {
            writers.Removals.Delete(copy.Name, table.Cache.Load(copy).Entry.Key, [copy], with: [], static _ => { });
        }
        catch (MeshException)
        {
            // The disk cannot be read. Other members that hold the copy delete it too.
        }
    }
}
