using PeerPigeon.Actors.Migrations;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Decides which versions stay on this peer: its local notes, and the versions that <see cref="ReaderRepair"/> withholds.</summary>
internal sealed class WithheldVersions
{
    private readonly HashSet<EntryHead> _withheld = [];

    public WithheldVersions(DocumentTable table)
    {
        table.Replica.Added += Invalidate;
        table.Replica.Dropped += head =>
        {
            _withheld.Remove(head);
            Invalidate(head);
        };
    }

    /// <summary>Raised with a leaf whose offered versions have changed.</summary>
    public event Action<int>? Invalidated;

    /// <summary>Hides a version from other members until it is released.</summary>
    public void Withhold(EntryHead head)
    {
        _withheld.Add(head);
        Invalidate(head);
    }

    public void Release(EntryHead head)
    {
        if (_withheld.Remove(head))
            Invalidate(head);
    }

    /// <summary>Whether other members may have a version.</summary>
    public bool IsOffered(EntryHead head)
    {
        if (head.Kind == DocumentKind.Note && !IsReplicatedNote(head))
            return false;
        return _withheld.Count == 0 || !_withheld.Contains(head);
    }

    private static bool IsReplicatedNote(EntryHead note) => note.IsOwned
        ? Custody.IsNote(note) || RetirementNote.IsNote(note)
        : CompatibilityNotes.IsNote(note) || BucketNameNote.IsNote(note);

    private void Invalidate(EntryHead head) => Invalidated?.Invoke(DocumentSlots.LeafOf(head.Place));
}
