namespace PeerPigeon.Actors;

/// <summary>What was written here: which versions no other member is known to have, and in which order the places were written.</summary>
internal sealed class PendingEntries
{
    private readonly HashSet<EntryHead> _pending = [];
    private readonly Dictionary<ulong, long> _written = [];

    /// <summary>Raised when another member is found to have a version.</summary>
    public event Action<EntryHead>? Shared;

    public IReadOnlyCollection<EntryHead> All => _pending;

    /// <summary>Counts the writes of this run, and those that an earlier one left pending.</summary>
    public long LastWrite { get; private set; }

    public bool Contains(EntryHead head) => _pending.Contains(head);

    public void Add(EntryHead head)
    {
        _pending.Add(head);
        _written[head.Place] = ++LastWrite;
    }

    /// <summary>The places that were last written after a write, and still have any version.</summary>
    public IEnumerable<ulong> PlacesSince(long write) => _written.Where(place => place.Value > write).Select(place => place.Key);

    /// <summary>Another member has these versions.</summary>
    public void OnShared(IEnumerable<EntryHead> heads)
    {
        foreach (EntryHead head in heads.Where(_pending.Remove))
            Shared?.Invoke(head);
    }

    /// <inheritdoc cref="DocumentReplica.Changed" />
    public void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        _pending.ExceptWith(before.Where(head => !head.IsHeld));
        if (after.Count == 0)
            _written.Remove(before[0].Place);
    }
}
