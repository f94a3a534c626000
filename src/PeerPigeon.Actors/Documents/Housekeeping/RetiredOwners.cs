using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Drops and refuses the documents of the owners that an operator has retired with a <see cref="RetirementNote"/>.</summary>
/// <remarks>
/// Every member stores and passes on all notes, but obeys only its own and those of <c>storage.operators</c>. An owner never obeys a note about
/// itself: it answers with a later note, which ends its retirement. Notes expire after <c>storage.deletions-kept</c>.
/// </remarks>
internal sealed class RetiredOwners
{
    // Each end of a retirement causes comparisons, and any member can write that it has returned.
    private static readonly TimeSpan GatherReturns = TimeSpan.FromSeconds(10);

    private readonly StorageContext _context;
    private readonly DocumentTable _table;
    private readonly Writers _writers;
    private readonly AgreedTime _agreed;
    private readonly Dictionary<EntryHead, RetirementNote> _obeyed = [];
    private readonly Dictionary<PeerIdentity, long> _returned = [];
    private readonly HashSet<EntryHead> _notes = [];
    private Dictionary<PeerIdentity, long>? _lastWrites;
    private long _ownRetiredAt = -1, _oldestOwnPrivate = long.MaxValue;
    private bool _isDue, _isAnswering, _mustSweep, _hasEnded;

    public RetiredOwners(StorageContext context, DocumentTable table, Writers writers, AgreedTime agreed)
    {
        _context = context;
        _table = table;
        _writers = writers;
        _agreed = agreed;
        table.Replica.Added += OnAdded;
        table.Replica.Dropped += OnDropped;
    }

    /// <summary>Raised when a retirement has ended, so that documents which were refused are wanted again.</summary>
    public event Action? Ended;

    private PeerId? Self => _context.Mesh.Ports.Key?.Id;

    // The operator does not see most private documents, so each member checks for itself whether an owner is still active.
    private Dictionary<PeerIdentity, long> LastWrites => _lastWrites ??= _table.Entries.All
        .GroupBy(head => (PeerIdentity)head.Writer, head => head.Time).ToDictionary(writes => writes.Key, writes => writes.Max());

    /// <summary>Whether a version is removed with its owner. Durable messages and the records of deletions stay.</summary>
    public static bool IsRemovable(EntryHead head) =>
        head is { Kind: DocumentKind.Document or DocumentKind.Part, IsDeleted: false, IsQueued: false, IsOwned: true };

    /// <summary>Whether to store a received note.</summary>
    public bool Accepts(EntryHead head) => RetirementNote.IsNote(head) && !IsOutdated(head);

    public bool Refuses(EntryHead head)
    {
        if (_obeyed.Count == 0 || !IsRemovable(head))
            return false;
        if (head.Owner is not { } owner || IsSelf(owner))
            return false;
        if (head is { IsHeld: false, IsPrivate: true })
            _table.Describe(head);
        ulong prefix = OwnerPrefix.Of(owner);
        long returned = _returned.GetValueOrDefault(owner, -1);
        // An owner with an older version cannot answer a note, so its later writes count as its answer.
        return _obeyed.Any(note => note.Key.Time > returned && note.Key.Time >= head.Time
            && note.Value.Covers(prefix, head, () => LastWrites.GetValueOrDefault(owner)));
    }

    /// <summary>Writes the notes that retire owners, and replies with <see cref="StorageProtocol.Done"/>.</summary>
    /// <param name="owners">The owners whose documents are all removed.</param>
    /// <param name="others">The note about the private documents of other owners, if any.</param>
    /// <exception cref="MeshException">They cannot be written.</exception>
    public void Retire(IEnumerable<PeerId> owners, RetirementNote? others, Action<object> end)
    {
        if (Self is not { } self)
            throw new MeshException(MeshErrors.NotOwner, "this peer has an explicit id and no key, so it cannot sign a retirement; omit the id");
        EntryHead[] own = [.. _notes.Where(note => note.Owner?.SameBytes(self) == true)];
        ulong[][] lists = [.. owners.Select(OwnerPrefix.Of).Chunk(RetirementNote.OwnersPerList)];
        string[] free = [.. Enumerable.Range(0, RetirementNote.MaxLists).Select(RetirementNote.ItemOf)
            .Except(own.Select(note => note.Item), StringComparer.Ordinal)];
        if (lists.Length > free.Length)
            throw new MeshException(
                MeshErrors.StoreFull,
                $"this peer has written {RetirementNote.MaxLists - free.Length} of {RetirementNote.MaxLists} lists of retired owners within "
                + "storage.deletions-kept; prune less often, or on another operator");
        long time = _returned.Values.Concat(own.Select(note => note.Time)).Select(earlier => earlier + 1).Append(_writers.Run.Now).Max();
        List<EntryHead> notes = [.. lists.Zip(free, (list, item) => Make(item, new RetirementNote(list.ToHashSet()).ToJson(), time))];
        if (others is not null)
            notes.Add(Make(RetirementNote.PrivateItem, others.ToJson(), time));
        _writers.Entries.Write(RetirementNote.Label, notes, deleted: [], refused =>
        {
            Review();
            end(refused ?? (object)new StorageProtocol.Done());
        });
    }

    /// <summary>Drops expired notes, and repeats an answer that could not be written.</summary>
    public void RunMaintenance()
    {
        Array.ForEach([.. _notes.Where(IsSurelyOutdated)], _table.Replica.Drop);
        _lastWrites = null;
        Review();
    }

    // All clocks have to agree. An owner with a dead clock would otherwise reject the note about itself, and never end its retirement.
    private bool IsOutdated(EntryHead note) => _agreed.OtherClocks.Append(_writers.Run.Now)
        .All(now => Math.Abs((double)now - note.Time) >= _context.Mesh.Settings.Documents.DeletionsKept.TotalMilliseconds);

    // The agreed time is the earliest clock, so it proves only that a note is old, not that it is from the future.
    private bool IsSurelyOutdated(EntryHead note) => IsOutdated(note) && (note.Time > _writers.Run.Now
        ? _agreed.IsSteady
        : _agreed.Confirmed - note.Time >= _context.Mesh.Settings.Documents.DeletionsKept.TotalMilliseconds);

    private bool IsSelf(PeerId? peer) => peer is { } id && Self?.SameBytes(id) == true;

    private void OnAdded(EntryHead head)
    {
        if (_lastWrites is not null && head.Time > _lastWrites.GetValueOrDefault(head.Writer))
            _lastWrites[head.Writer] = head.Time;
        if (head is { IsPrivate: true, IsQueued: false } && head.Time < _oldestOwnPrivate && IsSelf(head.Owner))
        {
            _oldestOwnPrivate = head.Time;
            foreach (EntryHead note in _notes.Where(note => note.Item == RetirementNote.PrivateItem))
                CheckOwn(note, Read(note));
        }

        if (head.Kind != DocumentKind.Note || !RetirementNote.IsNote(head) || head.Owner is not { } signer)
            return;
        _notes.Add(head);
        if (head.Item == RetirementNote.ReturnedItem)
        {
            _returned[signer] = head.Time;
            _hasEnded |= _obeyed.Count > 0;
        }
        else if (Read(head) is { } note)
        {
            CheckOwn(head, note);
            if (IsSelf(signer) || _context.IsOperator(signer))
            {
                _obeyed[head] = note;
                _mustSweep = true;
            }
        }

        ReviewSoon();
    }

    private void OnDropped(EntryHead head)
    {
        if (head.Kind != DocumentKind.Note || !_notes.Remove(head))
            return;
        if (head.Item == RetirementNote.ReturnedItem)
            _returned.Remove(head.Owner!.Value);
        _hasEnded |= _obeyed.Remove(head);
        ReviewSoon();
    }

    private RetirementNote? Read(EntryHead note) => _table.Cache.Find(note) is { } found ? RetirementNote.Read(note.Item, found.Entry.Value) : null;

    private void CheckOwn(EntryHead head, RetirementNote? note)
    {
        if (note is null || Self is not { } self || head.Time <= _ownRetiredAt)
            return;
        bool isListed = note.Owners.Contains(OwnerPrefix.Of(self));
        bool retiresSelf = note.Before is null ? isListed : !isListed && _oldestOwnPrivate < note.Before;
        if (!retiresSelf)
            return;
        _ownRetiredAt = head.Time;
        ReviewSoon();
    }

    // Deferred, because the table is in the middle of a change.
    private void ReviewSoon()
    {
        if (!_isDue)
            _context.Clock.Next(Review);
        _isDue = true;
    }

    private void Review()
    {
        bool mustSweep = _mustSweep;
        bool hasEnded = _hasEnded;
        _isDue = false;
        _mustSweep = false;
        _hasEnded = false;
        if (mustSweep)
            Drop(Refuses);
        if (hasEnded && !_context.Clock.IsRunning(this))
            _context.Clock.Once(this, GatherReturns, () => Ended?.Invoke());
        if (_isAnswering || Self is not { } self || _ownRetiredAt <= _returned.GetValueOrDefault(self, -1))
            return;
        try
        {
            _isAnswering = true;
            EntryHead answer = Make(RetirementNote.ReturnedItem, RawJson.From(1), Math.Max(_ownRetiredAt, _writers.Run.Now));
            _writers.Entries.Write(RetirementNote.Label, [answer], deleted: [], _ => _isAnswering = false);
        }
        catch (MeshException)
        {
            _isAnswering = false;      // the store is full; maintenance tries again
        }
    }

    private EntryHead Make(string item, RawJson value, long time) =>
        _writers.MakeNote(DhtKey.Owned(_table.Network, Self!.Value, RetirementNote.Label), value, time, item);

    private void Drop(Func<EntryHead, bool> isRetired)
    {
        _table.Abandon(isRetired);
        Array.ForEach([.. _table.Entries.All.Where(isRetired)], _table.Replica.Drop);
    }
}
