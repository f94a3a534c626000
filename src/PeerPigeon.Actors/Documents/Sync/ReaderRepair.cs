using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Keeps a restored state directory from handing a private document to a reader that was revoked after the backup.</summary>
/// <remarks>
/// Local writes for other readers are withheld until this peer has compared with a member. If the comparison brings concurrent versions with
/// different readers, the versions are rewritten for the merged reader list before they are released.
/// </remarks>
/// <param name="withheld">Withholds and releases versions.</param>
/// <param name="writes">Finds versions with wrong readers.</param>
/// <param name="onReleased">Called for each version that is released to other members.</param>
internal sealed class ReaderRepair(
    DocumentTable table, WithheldVersions withheld, DocumentWrites writes, Action<IWrite, Action<object>> enqueue,
    Action<EntryHead> onReleased)
{
    private readonly SortedSet<ulong> _unchecked = [], _inFlight = [];

    /// <summary>Withholds a version with other readers, and its parts.</summary>
    public void Withhold(EntryHead head)
    {
        if (!head.Description.HasOtherReaders)
            return;
        MarkForCheck(head.Place);
        foreach (EntryHead version in table.PartsOf(head).Append(head))
            withheld.Withhold(version);
    }

    /// <summary>Marks a private document of this peer as needing a check of its readers.</summary>
    public void MarkForCheck(ulong place) => _unchecked.Add(place);

    /// <summary>Reconciles the readers of concurrent versions and releases withheld ones. Call it only after this peer has compared.</summary>
    public void RepairAll()
    {
        foreach (ulong place in _unchecked.ToArray())
            Repair(place);
    }

    private void Repair(ulong place)
    {
        if (_inFlight.Contains(place))
            return;
        EntryHead? wrong;
        try
        {
            wrong = writes.FindWrongReaders(place);
        }
        catch (MeshException)
        {
            return;      // a version is temporarily unreadable; the next comparison retries
        }

        if (wrong is not null)
        {
            _inFlight.Add(place);
            enqueue(new Rewrite(wrong.Description.Label ?? wrong.Name, place, wrong.Id), answer =>
            {
                _inFlight.Remove(place);
                if (answer is not MeshProtocol.Refused)
                    Repair(place);
            });
            return;
        }

        _unchecked.Remove(place);
        foreach (EntryHead head in table.Entries.At(place).SelectMany(head => table.PartsOf(head).Append(head))
            .Where(head => !withheld.IsOffered(head)))
        {
            withheld.Release(head);
            onReleased(head);
        }
    }
}
