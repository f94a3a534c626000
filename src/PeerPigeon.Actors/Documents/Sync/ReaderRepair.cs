using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Keeps a restored state directory from handing a private document to a reader that was revoked after the backup.</summary>
/// <remarks>
/// Local writes for other readers are withheld until this peer has compared with a member. If the comparison brings concurrent versions with
/// different readers, the versions are rewritten for the merged reader list before they are released.
/// </remarks>
/// <param name="book">The documents.</param>
/// <param name="views">Withholds and releases versions.</param>
/// <param name="writes">Finds versions with wrong readers.</param>
/// <param name="enqueue">Queues a write.</param>
/// <param name="onReleased">Called for each version that is released to other members.</param>
internal sealed class ReaderRepair(
    DocumentBook book, DocumentViews views, DocumentWrites writes, Action<IWrite, Action<object>> enqueue, Action<EntryHead> onReleased)
{
    private readonly SortedSet<ulong> _doubtful = [], _underWay = [];

    /// <summary>Withholds a version with other readers, and its parts.</summary>
    public void Withhold(EntryHead head)
    {
        if (!head.Description.HasOtherReaders)
            return;
        Note(head.Place);
        foreach (EntryHead withheld in book.PartsOf(head).Append(head))
            views.Withhold(withheld);
    }

    /// <summary>Marks a private document of this peer as needing a check of its readers.</summary>
    public void Note(ulong place) => _doubtful.Add(place);

    /// <summary>Reconciles the readers of concurrent versions and releases withheld ones. Call it only after this peer has compared.</summary>
    public void RepairAll()
    {
        foreach (ulong place in _doubtful.ToArray())
            Repair(place);
    }

    private void Repair(ulong place)
    {
        if (_underWay.Contains(place))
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
            _underWay.Add(place);
            enqueue(new Rewrite(wrong.Description.Label ?? wrong.Name, place, wrong.Id), answer =>
            {
                _underWay.Remove(place);
                if (answer is not MeshProtocol.Refused)
                    Repair(place);
            });
            return;
        }

        _doubtful.Remove(place);
        foreach (EntryHead head in book.Table.At(place).SelectMany(head => book.PartsOf(head).Append(head)).Where(head => !views.IsOffered(head)))
        {
            views.Release(head);
            onReleased(head);
        }
    }
}
