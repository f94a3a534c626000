using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Base.Runtime;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Indexes and counts this peer's messages, and bounds the history of finished ones.</summary>
/// <remarks>
/// Only this class erases content: when a message is handled or cancelled, when the application purges it, and when the quota needs the room of
/// an <see cref="OutgoingMessage.IsEvictable">evictable</see> one.
/// </remarks>
internal sealed class OutgoingTable(QueueContext context, Func<To, string> describe)
{
    // For handled messages, and for the others without content, so that successes do not displace failures.
    private const int HistoryLength = 1000;

    private const int MaxIdleAddressees = 4096;
    private const long KeyLifetime = TimeSpan.MillisecondsPerDay;

    private readonly SortedSet<OutgoingMessage> _all = new(OutgoingMessage.ByMessageId), _failed = new(OutgoingMessage.ByMessageId);
    private readonly SortedSet<OutgoingMessage> _evictable = new(OutgoingMessage.ByMessageId);
    private readonly Dictionary<DurableId, OutgoingMessage> _byId = [];      // by both of its ids
    private readonly Dictionary<UInt128, OutgoingMessage> _byKey = [];
    private readonly Dictionary<DurableId, FanOut> _fanOuts = [];
    private readonly Dictionary<UInt128, FanOut> _fanOutsByKey = [];
    private readonly Dictionary<To, AddresseeQueue> _addressees = [];
    private readonly Queue<OutgoingMessage> _handledHistory = [], _otherHistory = [];
    private readonly QueueQuota _pinned = new(context.Settings, describe);      // what an eviction cannot free

    /// <summary>Counts all stored content, also that of failed messages.</summary>
    public QueueQuota Quota { get; } = new(context.Settings, describe);

    /// <summary>The messages that are kept to be retried or purged, oldest first.</summary>
    public IReadOnlyCollection<OutgoingMessage> Failed => _failed;

    public IReadOnlyDictionary<To, AddresseeQueue> Addressees => _addressees;

    public int Keys => _byKey.Count + _fanOutsByKey.Count;

    public OutgoingMessage? Find(DurableId id) => _byId.GetValueOrDefault(id);

    public OutgoingMessage? FindByKey(UInt128 hash) => _byKey.GetValueOrDefault(hash) is { } message && HasKey(message) ? message : null;

    public FanOut? FindFanOut(DurableId? id) => id is null ? null : _fanOuts.GetValueOrDefault(id);

    public FanOut? FindFanOutByKey(UInt128 hash) => _fanOutsByKey.GetValueOrDefault(hash) is { } fanOut && HasKey(fanOut) ? fanOut : null;

    public IEnumerable<OutgoingMessage> After(DurableId? id)
    {
        OutgoingMessage? first = id is null ? null : new(row: 0, id, To.Any, "") { From = default };
        return first is null ? _all
            : OutgoingMessage.ByMessageId.Compare(first, _all.Max ?? first) >= 0 ? []
            : _all.GetViewBetween(first, _all.Max).Where(message => message.MessageId != id);
    }

    public void Add(OutgoingMessage message)
    {
        AddIds(message);
        message.Parent?.Parts.Add(message);
        Count(message, 1);
        OnEntered(message);
    }

    /// <summary>Forgets the object of a message that is spilled, but goes on counting it.</summary>
    public void Unindex(OutgoingMessage message)
    {
        _all.Remove(message);
        _byId.Remove(message.MessageId);
        if (_byKey.GetValueOrDefault(message.KeyHash) == message)
            _byKey.Remove(message.KeyHash);
        QueueOf(message.To).Waiting.Remove(message);
        message.Timer?.Cancel();
    }

    /// <summary>Reverses <see cref="Unindex"/>.</summary>
    public void Index(OutgoingMessage message)
    {
        AddIds(message);
        QueueOf(message.To).Waiting.Add(message);
    }

    /// <summary>Adds a fan-out, after its parts.</summary>
    public void Add(FanOut fanOut)
    {
        _fanOuts[fanOut.Id] = fanOut;
        if (fanOut.KeyHash != 0 && FindFanOutByKey(fanOut.KeyHash) is not { Users.All: > 0 })
            _fanOutsByKey[fanOut.KeyHash] = fanOut;
        DeleteIfUnused(fanOut);
    }

    /// <summary>Changes the state or the id of a message, and stores it.</summary>
    public void Update(OutgoingMessage message, Action change)
    {
        (bool hadBody, QueueState before) = (message.HasBody, message.State);
        Count(message, -1);
        change();
        if (!message.HasBody)
            message.PublicKey = "";
        Count(message, 1);

        // A late receipt corrects an outcome, whereas a retry adds another one.
        if (before != QueueState.Waiting && message.State == QueueState.Waiting)
            QueueOf(message.To).KeepOutcome(before);
        bool isErased = hadBody && !message.HasBody;
        if (isErased && message.Parent is null)
            context.Journal.SaveWithoutBody(message);
        else
            context.Journal.Save(message);
        if (isErased && message.Parent is { Users.All: 0 } parent)
            context.Journal.SaveWithoutBody(parent);
        OnEntered(message);
    }

    /// <summary>Counts the new body of a fan-out.</summary>
    public void Resize(FanOut fanOut, int size)
    {
        Quota.Count(fanOut.From, fanOut.To, fanOut.Users.All > 0 ? size - fanOut.Size : 0);
        _pinned.Count(fanOut.From, fanOut.To, fanOut.Users.Pinned > 0 ? size - fanOut.Size : 0);
        fanOut.Size = size;
    }

    /// <summary>Evicts what is necessary to store more. It evicts nothing if that would not be enough.</summary>
    /// <param name="to">The addressee.</param>
    /// <param name="size">The additional bytes.</param>
    /// <param name="revived">The message or fan-out that needs them, if it exists already.</param>
    /// <exception cref="MeshException">There is no room.</exception>
    public void MakeRoom(To to, long size, IJournaled? revived)
    {
        if (!_pinned.Allows(context.Self, to, size))
            throw NoRoom(_pinned);
        while (!Quota.Allows(context.Self, to, size))
        {
            bool isOwnLimit = Quota.IsAtAddresseeLimit(context.Self, to, size);
            if (_evictable.Where(FreesRoom).FirstOrDefault(old => !isOwnLimit || old.To == to || old.Parent?.To == to) is not { } oldest)
            {
                if (_evictable.Any(MayBeFresh))
                    throw NoRoom(Quota);
                return;
            }

            context.Warn(oldest.MessageId, $"its content was evicted, because new messages need its room in the quota; its state was {oldest.State}");
            Update(oldest, () => oldest.PublicKey = "");
            QueueOf(oldest.To).Evicted++;
        }

        bool FreesRoom(OutgoingMessage old) =>
            ((IJournaled?)old.Parent ?? old) != revived && old.Parent is not { Users.Pinned: > 0 } && !MayBeFresh(old);

        MeshException NoRoom(QueueQuota quota) => new(
            MeshErrors.StoreFull,
            $"there is no room for a durable message of {size} bytes: {quota.Explain(context.Self, to, size)}; "
            + "wait for receipts, cancel messages or purge failed ones (pigeon queue lists them), or raise the limit");
    }

    /// <summary>Deletes a failed message for the application. That frees its key, and the key of a fan-out with the last of its content.</summary>
    public void Purge(OutgoingMessage message)
    {
        if (message.Parent is { Users.All: 1 } parent)
        {
            if (_fanOutsByKey.GetValueOrDefault(parent.KeyHash) == parent)
                _fanOutsByKey.Remove(parent.KeyHash);
            parent.KeyHash = 0;
        }

        Delete(message);
    }

    /// <summary>Deletes a message with its content: one that was purged or refused by the disk, or whose history has ended.</summary>
    public void Delete(OutgoingMessage message)
    {
        if (Find(message.MessageId) != message)
            return;
        Count(message, -1);
        QueueOf(message.To).KeepOutcome(message.State);
        Unindex(message);
        context.Journal.Delete(message.Row, message is { HasBody: true, Parent: null });
        if (message.Parent is not { } parent)
            return;
        parent.Forget(message);
        if (message.HasBody && parent.Users.All == 0)
            context.Journal.SaveWithoutBody(parent);
        else
            context.Journal.Save(parent);
        DeleteIfUnused(parent);
    }

    /// <inheritdoc cref="Delete(OutgoingMessage)" />
    public void Delete(FanOut fanOut)
    {
        _fanOuts.Remove(fanOut.Id);
        if (_fanOutsByKey.GetValueOrDefault(fanOut.KeyHash) == fanOut)
            _fanOutsByKey.Remove(fanOut.KeyHash);
        Array.ForEach([.. fanOut.Parts], Delete);
        fanOut.Timer?.Cancel();
        context.Journal.Delete(fanOut.Row, hasBody: true);
    }

    /// <summary>Whether a message may have expired only because the clock is, or was, ahead.</summary>
    private bool MayBeFresh(OutgoingMessage message)
    {
        if (message.State != QueueState.Expired)
            return false;

        // After a start, a clock that is ahead looks like downtime. A message whose expiry was skipped may have had all of its lifetime left.
        bool wasSkipped = message.FinishedAt > message.Expires + ClockSteps.Tolerance;
        long surelyOverAt = wasSkipped ? message.FinishedAt + message.Lifetime : message.Expires;
        return surelyOverAt > Math.Min(context.Now, context.Steady + ClockSteps.Tolerance)
            || (context.Journal.IsOld(message.Row) && message.Expires > context.Confirmed.Now);
    }

    private void DeleteAt(OutgoingMessage message, long? at) =>
        message.SetTimer(at is { } time ? context.HistoryDeadlines.Add(time, () => Delete(message)) : null);

    // A key is indexed even if it has ended, because the clock may be ahead. Each lookup checks its age.
    private void AddIds(OutgoingMessage message)
    {
        _all.Add(message);
        _byId[message.MessageId] = message;
        if (message.KeyHash != 0 && FindByKey(message.KeyHash) is not { HasBody: true })
            _byKey[message.KeyHash] = message;
    }

    private bool HasKey(OutgoingMessage message) => message.KeyHash != 0 && (message.HasBody || context.Now < message.FinishedAt + KeyLifetime);

    private bool HasKey(FanOut fanOut) => fanOut.KeyHash != 0 && (fanOut.Users.All > 0 || context.Now < fanOut.FinishedAt + KeyLifetime);

    private void DeleteIfUnused(FanOut fanOut)
    {
        if (fanOut.Parts.Count > 0 || FindFanOut(fanOut.Id) != fanOut)
            return;
        if (fanOut.KeyHash != 0 && context.Confirmed.Now < fanOut.FinishedAt + KeyLifetime)
            fanOut.Timer = context.HistoryDeadlines.Add(fanOut.FinishedAt + KeyLifetime, () => Delete(fanOut));
        else
            Delete(fanOut);
    }

    private AddresseeQueue QueueOf(To to)
    {
        if (_addressees.TryGetValue(to, out AddresseeQueue? queue))
            return queue;
        if (_addressees.Count >= MaxIdleAddressees && _addressees.FirstOrDefault(old => old.Value.IsIdle) is { Value: not null } idle)
            _addressees.Remove(idle.Key);
        return _addressees[to] = new();
    }

    private void Count(OutgoingMessage message, int sign)
    {
        if (message.Id != message.MessageId)
            _ = sign > 0 ? _byId.TryAdd(message.Id, message) : _byId.Remove(message.Id);
        QueueOf(message.To).Count(message, sign);
        message.Parent?.Count(message, sign);
        if (!message.HasBody)
            return;
        if (message.IsFailed)
            _ = sign > 0 ? _failed.Add(message) : _failed.Remove(message);
        Quota.Count(message.From, message.To, sign * message.Size);
        if (message.IsEvictable)
            _ = sign > 0 ? _evictable.Add(message) : _evictable.Remove(message);
        else
            _pinned.Count(message.From, message.To, sign * message.Size);
        if (message.Parent is not { } parent)
            return;

        // The shared body counts once, from its first user to its last.
        (int all, int pinned) = parent.Users;
        parent.Users = (all + sign, pinned + (message.IsEvictable ? 0 : sign));
        Quota.Count(parent.From, parent.To, (Math.Sign(parent.Users.All) - Math.Sign(all)) * parent.Size);
        _pinned.Count(parent.From, parent.To, (Math.Sign(parent.Users.Pinned) - Math.Sign(pinned)) * parent.Size);
    }

    private void OnEntered(OutgoingMessage message)
    {
        DeleteAt(message, message.HasBody ? null : message.FinishedAt + DurableId.Retention);
        if (!message.HasBody)
            Remember(message, message.State == QueueState.Handled ? _handledHistory : _otherHistory);
    }

    private void Remember(OutgoingMessage message, Queue<OutgoingMessage> history)
    {
        history.Enqueue(message);

        // The oldest may have been revived since.
        if (history.Count <= HistoryLength || history.Dequeue() is not { HasBody: false } oldest)
            return;
        if (oldest.KeyHash == 0)
            Delete(oldest);
        else if (Find(oldest.MessageId) == oldest)
            DeleteAt(oldest, oldest.FinishedAt + KeyLifetime);
    }
}
