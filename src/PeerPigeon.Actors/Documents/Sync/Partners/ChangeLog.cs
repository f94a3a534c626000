using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// The most recently added versions, in order. Each partner follows it at its own pace, and skips versions that were replaced meanwhile.
/// </summary>
internal sealed class ChangeLog(EntryTable table)
{
    // A partner that is further behind compares instead.
    private const int Capacity = 16_384;

    private readonly List<Change> _changes = [];

    /// <summary>The position of the latest change.</summary>
    public long End { get; private set; }

    /// <summary>The position up to which changes have been discarded.</summary>
    public long Start { get; private set; }

    /// <param name="source">The member that it came from, if any.</param>
    public Change Add(EntryHead head, PeerId? source)
    {
        if (_changes.Count >= 2 * Capacity)
            Compact();
        End++;
        _changes.Add(new Change(End, head.Place, head.Id, source));
        return _changes[^1];
    }

    /// <summary>The changes after a position whose versions are still current.</summary>
    public IEnumerable<(Change Change, EntryHead Head)> Since(long position)
    {
        for (int i = ~CollectionsMarshal.AsSpan(_changes).BinarySearch(new After(position)); i < _changes.Count; i++)
        {
            if (Find(_changes[i]) is { } head)
                yield return (_changes[i], head);
        }
    }

    private EntryHead? Find(Change change) => table.At(change.Place).FirstOrDefault(head => head.Id == change.Id);

    private void Compact()
    {
        _changes.RemoveAll(change => Find(change) is null);
        if (_changes.Count <= Capacity)
            return;
        Start = _changes[^(Capacity + 1)].Position;
        _changes.RemoveRange(0, _changes.Count - Capacity);
    }

    internal sealed record Change(long Position, ulong Place, ulong Id, PeerId? Source);

    // Never equal, so that the search ends at the first later change.
    private readonly struct After(long position) : IComparable<Change>
    {
        public int CompareTo(Change? other) => position < other!.Position ? -1 : 1;
    }
}
