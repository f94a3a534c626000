using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts this peer's messages to members, and moves them between memory, the index of rows and the archive.</summary>
/// <remarks>
/// Only this class erases content: when a message is handled or cancelled, when the application purges it, and when the quota needs the room of
/// an <see cref="OutgoingMessage.IsEvictable">evictable</see> one.
/// </remarks>
internal sealed class OutgoingTable
{
    private const int MaxIdleAddressees = 4096;

    private readonly QueueContext _context;
    private readonly SortedSet<OutgoingMessage> _all = new(OutgoingMessage.ByMessageId);
    private readonly Dictionary<DurableId, OutgoingMessage> _byId = [];      // by both of its ids
    private readonly Dictionary<UInt128, OutgoingMessage> _byKey = [];
    private readonly Dictionary<To, AddresseeQueue> _addressees = [];
    private readonly OutgoingIndex _index = new();

    public OutgoingTable(QueueContext context, OutgoingQuota quota)
    {
        _context = context;
        Quota = quota;
        FanOuts = new(context, _index);
        Reader = new(context.Journal, _index, FanOuts);
        History = new(context, this);
        Archive = new(context);
        quota.Sources.Add(FindEvictable);
    }

    public OutgoingQuota Quota { get; }

    public FanOutTable FanOuts { get; }

    public OutgoingReader Reader { get; }

    public OutgoingHistory History { get; }

    public KeyArchive Archive { get; }

    /// <summary>The number of messages that are kept to be retried or purged.</summary>
    public int Failed => _addressees.Values.Sum(queue => queue.Counts.Failed);

    public IReadOnlyDictionary<To, AddresseeQueue> Addressees => _addressees;

    /// <summary>Finds a message in memory, which a failed, spilled or archived one is not.</summary>
    public OutgoingMessage? Find(DurableId id) => _byId.GetValueOrDefault(id);

    /// <summary>Finds any message that is not left to its tail. The result is valid until that message changes, as by an eviction.</summary>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public OutgoingMessage? FindByKey(UInt128 hash)
    {
        OutgoingMessage? inMemory = _byKey.GetValueOrDefault(hash);
        if (inMemory is { HasBody: true })
            return inMemory;
        if (Reader.FindByKey(hash) is { } indexed)
            return indexed;
        return inMemory is not null && _context.Now < _context.KeyEndOf(inMemory.FinishedAt) ? inMemory : Archive.FindByKey(hash) as OutgoingMessage;
    }

    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public FanOut? FindFanOutByKey(UInt128 hash) => hash == 0 ? null : FanOuts.FindByKey(hash) ?? Archive.FindByKey(hash) as FanOut;

    /// <summary>The messages in memory that follow an id, in order.</summary>
    public IEnumerable<OutgoingMessage> After(DurableId? id)
    {
        if (id is null)
            return _all;
        OutgoingMessage first = new(row: 0, id, To.Any, "") { From = default };
        if (OutgoingMessage.ByMessageId.Compare(first, _all.Max ?? first) >= 0)
            return [];
        return _all.GetViewBetween(first, _all.Max).Where(message => message.MessageId != id);
    }

    /// <summary>Adds a message. The caller adds one without content to the <see cref="History"/>.</summary>
    public void Add(OutgoingMessage message)
    {
        AddIds(message);
        Count(message, 1);
        if (message.IsFailed)
            Unload(message);
    }

    /// <summary>Counts the outcome of a message that stays in the archive.</summary>
    public void CountArchived(OutgoingMessage message) => QueueOf(message.To).CountArchived(message);

    /// <summary>Forgets the object of a message that has failed or is spilled, but goes on counting it.</summary>
    public void Unload(OutgoingMessage message)
    {
        RemoveIds(message);
        if (message.State == QueueState.Waiting)
            QueueOf(message.To).Waiting.Remove(message);
        if (OutgoingIndex.Covers(message))
            _index.Add(message);
    }

    /// <summary>Reverses <see cref="Unload"/>.</summary>
    public void Load(OutgoingMessage message)
    {
        if (message.Parent is { } parent)
            message.Parent = FanOuts.Load(parent.Row);
        if (OutgoingIndex.Covers(message))
            _index.Remove(message);
        AddIds(message);
        if (message is { State: QueueState.Waiting, IsScheduled: false })
            QueueOf(message.To).Waiting.Add(message);
    }

    /// <summary>Changes the state or the id of a message that is not spilled, and stores it.</summary>
    public void Update(OutgoingMessage message, Action change)
    {
        bool hadBody = message.HasBody;
        bool wasArchived = message.Block is not null;
        QueueState before = message.State;
        if (before != QueueState.Waiting)
            Reopen(message);
        Count(message, -1);
        change();
        if (!message.HasBody)
            message.PublicKey = "";
        Count(message, 1);

        // A late receipt corrects an outcome, whereas a retry adds another one. That of an archived message is kept already.
        if (before != QueueState.Waiting && message.State == QueueState.Waiting && !wasArchived)
            QueueOf(message.To).Counts.KeepOutcome(before);
        bool isErased = hadBody && !message.HasBody;
        if (isErased && message.Parent is null)
            _context.Journal.SaveWithoutBody(message);
        else
            _context.Journal.Save(message);
        if (isErased && message.Parent is { Users.All: 0 } parent)
            _context.Journal.SaveWithoutBody(parent);
        message.SetTimer(null);
        if (message.IsFailed)
            Unload(message);
        else if (!message.HasBody)
            History.Add(message);
    }

    /// <summary>Counts the new body of a fan-out.</summary>
    public void Resize(FanOut fanOut, int size)
    {
        long growth = size - fanOut.Size;
        long usedGrowth = fanOut.Users.All > 0 ? growth : 0;
        long pinnedGrowth = fanOut.Users.Pinned > 0 ? growth : 0;
        Quota.Count(fanOut.To, usedGrowth, pinnedGrowth);
        fanOut.Size = size;
    }

    /// <summary>Frees the key of a message that was just cancelled. That of a fan-out is free once none of its parts is waiting.</summary>
    public void FreeKey(OutgoingMessage cancelled)
    {
        if (cancelled.Parent is { State: not QueueState.Waiting } whole)
        {
            FanOuts.FreeKey(whole);
            _context.Journal.Save(whole);
        }

        RemoveKey(cancelled);
        cancelled.KeyHash = 0;
        _context.Journal.Save(cancelled);
    }

    /// <summary>Deletes a failed message for the application. That frees its key, and the key of a fan-out with the last of its content.</summary>
    public void Purge(OutgoingMessage message)
    {
        if (message.Parent is not null && FanOuts.Load(message.Parent.Row) is { Users.All: 1 } parent)
            FanOuts.FreeKey(parent);
        Delete(message);
    }

    /// <summary>Deletes a message with its content: one that was purged or refused by the disk, or whose history has ended.</summary>
    public void Delete(OutgoingMessage message)
    {
        if (message.IsFailed && _index.IsFailed(OutgoingIndex.PositionOf(message)))
            Load(message);
        if (Find(message.MessageId) != message)
            return;
        Count(message, -1);
        QueueOf(message.To).Counts.KeepOutcome(message.State);
        RemoveIds(message);
        _context.Journal.Delete(message.Row, message is { HasBody: true, Parent: null });
        if (message.Parent is not { } parent)
            return;
        parent.Forget(message.State);
        if (message.HasBody && parent.Users.All == 0)
            _context.Journal.SaveWithoutBody(parent);
        else
            _context.Journal.Save(parent);
        if (parent.ListedParts == 0)
            History.Retire(parent);
    }

    /// <inheritdoc cref="Delete(OutgoingMessage)" />
    public void Delete(FanOut fanOut)
    {
        FanOuts.Remove(fanOut);
        _context.Journal.Delete(fanOut.Row, hasBody: true);
    }

    /// <summary>Deletes the record of work that has been revived.</summary>
    public void DeleteRecord(DurableId id)
    {
        try
        {
            if ((Find(id) ?? Archive.Find(id)) is not OutgoingMessage record)
                return;
            Reopen(record);
            Delete(record);
        }
        catch (IOException)
        {
            // The log hides it until it ends.
        }
    }

    /// <summary>Deletes a new fan-out that the disk has refused, with its parts.</summary>
    public void Refuse(FanOut fanOut)
    {
        fanOut.IsRefused = true;
        FanOuts.FreeKey(fanOut);
        Array.ForEach(Reader.PartsOf(fanOut), Delete);
        Delete(fanOut);
    }

    // Brings a finished message back to memory, so that it can change.
    private void Reopen(OutgoingMessage message)
    {
        History.Withdraw(message);
        if (message.IsFailed)
        {
            Load(message);
        }
        else if (message.Block is not null)
        {
            Archive.Restore(message);
            Add(message);
        }
    }

    // The index excludes nearly all that may not be evicted, so that a full quota does not make each call read them.
    private Eviction? FindEvictable(EvictionSearch search)
    {
        foreach (((_, long row), OutgoingIndex.Facts facts) in _index.FindEvictable())
        {
            if (search.MayBeFresh(row, facts.Summary.State, facts.ExpirySeconds * 1000L, facts.SurelyOverSeconds * 1000L))
                continue;
            if (!search.Selects(facts.Summary.To, facts.Summary.Selection) || (facts.ParentRow != 0 && FanOuts.IsPinned(facts.ParentRow)))
                continue;
            OutgoingMessage message = Reader.Read(row);
            bool isRevived = search.IsRevived(message.Parent?.Id ?? message.MessageId);
            if (!isRevived && !search.MayBeFresh(row, message.State, message.Expires, message.SurelyOverAt))
                return new(message.MessageId, message.State, () => Evict(message));
        }

        return null;
    }

    private void Evict(OutgoingMessage message)
    {
        Update(message, () => message.PublicKey = "");
        QueueOf(message.To).Counts.Evicted++;
    }

    // A key is indexed even if it has ended, because the clock may be ahead. Each lookup checks its age.
    private void AddIds(OutgoingMessage message)
    {
        _all.Add(message);
        _byId[message.MessageId] = message;
        if (message.Id != message.MessageId)
            _byId.TryAdd(message.Id, message);
        if (message.KeyHash != 0 && _byKey.GetValueOrDefault(message.KeyHash) is not { HasBody: true })
            _byKey[message.KeyHash] = message;
        message.Parent?.PartsInMemory.Add(message);
    }

    private void RemoveIds(OutgoingMessage message)
    {
        _all.Remove(message);
        _byId.Remove(message.MessageId);
        if (message.Id != message.MessageId)
            _byId.Remove(message.Id);
        RemoveKey(message);
        message.SetTimer(null);
        message.Parent?.PartsInMemory.Remove(message);
        if (message.Parent is { PartsInMemory.Count: 0 } parent)
            FanOuts.Release(parent.Row);
    }

    private void RemoveKey(OutgoingMessage message)
    {
        if (message.KeyHash != 0 && _byKey.GetValueOrDefault(message.KeyHash) == message)
            _byKey.Remove(message.KeyHash);
    }

    private AddresseeQueue QueueOf(To to)
    {
        if (_addressees.TryGetValue(to, out AddresseeQueue? queue))
            return queue;
        if (_addressees.Count >= MaxIdleAddressees && _addressees.FirstOrDefault(old => old.Value.Counts.IsIdle) is { Value: not null } idle)
            _addressees.Remove(idle.Key);
        return _addressees[to] = new();
    }

    private void Count(OutgoingMessage message, int sign)
    {
        if (message.Id != message.MessageId)
        {
            if (sign > 0)
                _byId.TryAdd(message.Id, message);
            else
                _byId.Remove(message.Id);
        }

        QueueOf(message.To).Count(message, sign);
        message.Parent?.Count(message.State, sign);
        if (!message.HasBody)
            return;
        Quota.Count(message.To, sign * message.Size, message.IsEvictable ? 0 : sign * message.Size);
        Quota.Memory.Count(sign);
        if (message.Parent is not { } parent)
            return;

        // The shared body counts once, from its first user to its last.
        (int all, int pinned) = parent.Users;
        parent.CountUser(message.IsEvictable, sign);
        Quota.Count(
            parent.To, (Math.Sign(parent.Users.All) - Math.Sign(all)) * parent.Size,
            (Math.Sign(parent.Users.Pinned) - Math.Sign(pinned)) * parent.Size);
    }
}
