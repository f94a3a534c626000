using PeerPigeon.Core;

namespace PeerPigeon.Actors.Documents;

/// <summary>Tracks local writes: the versions that no other member is known to have, and the order in which places were written.</summary>
internal sealed class PendingEntries
{
    // By branch of the hash tree, each with the number of its write.
    private readonly Dictionary<EntryHead, long>[] _pending =
        [.. Enumerable.Range(0, DocumentSlots.Width).Select(_ => new Dictionary<EntryHead, long>())];
    private readonly Dictionary<ulong, long> _written = [];

    /// <summary>Raised when another member is found to have a version.</summary>
    public event Action<EntryHead>? Shared;

    public event Action? CountChanged;

    public int Count
    {
        get;
        private set
        {
            if (field == value)
                return;
            field = value;
            CountChanged?.Invoke();
        }
    }

    /// <summary>Counts the writes of this run, and those that an earlier one left pending.</summary>
    public long LastWrite { get; private set; }

    public bool Contains(EntryHead head) => BranchOf(head).ContainsKey(head);

    public void Add(EntryHead head)
    {
        if (!Contains(head))
            Count++;
        LastWrite++;
        _written[head.Place] = LastWrite;
        BranchOf(head)[head] = LastWrite;
    }

    /// <summary>The pending versions that were written after one write, up to another.</summary>
    public IEnumerable<EntryHead> Between(long after, long upTo) =>
        _pending.SelectMany(branch => branch).Where(entry => entry.Value > after && entry.Value <= upTo).Select(entry => entry.Key);

    /// <summary>The places that were last written after a write, and still have any version.</summary>
    public IEnumerable<ulong> PlacesSince(long write) => _written.Where(place => place.Value > write).Select(place => place.Key);

    /// <summary>Marks versions as replicated to another member.</summary>
    public void OnShared(IEnumerable<EntryHead> heads)
    {
        foreach (EntryHead head in heads.ToArray())
        {
            bool wasPending = Remove(head);
            if (wasPending)
                Shared?.Invoke(head);
        }
    }

    /// <inheritdoc cref="DocumentReplica.Changed" />
    public void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        foreach (EntryHead dropped in before.Where(head => !head.IsHeld))
            Remove(dropped);
        if (after.Count == 0)
            _written.Remove(before[0].Place);
    }

    private Dictionary<EntryHead, long> BranchOf(EntryHead head) => _pending[DocumentSlots.LeafOf(head.Place) / DocumentSlots.Width];

    private bool Remove(EntryHead head)
    {
        bool wasPending = BranchOf(head).Remove(head);
        if (wasPending)
            Count--;
        return wasPending;
    }
}
