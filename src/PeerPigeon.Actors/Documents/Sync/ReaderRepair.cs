using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Keeps a restored state directory from handing a private document to a reader that was revoked after the backup.</summary>
/// <remarks>
/// What this peer writes for other readers stays here until it has compared with a member. If that brings concurrent versions with other readers,
/// the versions are written again for the merged list, and only then handed out.
/// </remarks>
/// <param name="book">The documents.</param>
/// <param name="views">Withhold versions.</param>
/// <param name="writes">Knows who may read.</param>
/// <param name="enqueue">Carries out a write in its turn.</param>
/// <param name="onReleased">Hears of each version that others may have from now on.</param>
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

    /// <summary>An own private document has concurrent versions.</summary>
    public void Note(ulong place) => _doubtful.Add(place);

    /// <summary>Brings the readers of concurrent versions into line, and releases what is withheld. For a peer that has compared.</summary>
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
            return;      // a version cannot be read just now; the next comparison leads here again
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
