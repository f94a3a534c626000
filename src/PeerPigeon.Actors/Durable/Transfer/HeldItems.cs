using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Stores the items that only pass through this peer: those that it keeps as a custodian, and its own notices.</summary>
internal sealed class HeldItems
{
    private const int MaxNoticeBytes = 8 * 1024;

    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(10);

    private readonly QueueContext _context;
    private readonly Forwarder _forwarder;
    private readonly Dictionary<ItemKey, Held> _items = [];      // those in memory
    private readonly Dictionary<FlowKey, FlowTail> _tails = [];
    private readonly List<Held> _stored = [];      // on the disk, but not forwarded yet
    private readonly Dictionary<PeerIdentity, int> _bySender = [];
    private readonly Dictionary<PeerIdentity, int> _ownReceipts = [];      // by their addressee
    private readonly QueueQuota _notices;
    private readonly BacklogMemory _memory;

    public HeldItems(QueueContext context, Forwarder forwarder, Func<To, string> describe)
    {
        _context = context;
        _forwarder = forwarder;
        Quota = new(context.Settings, describe) { IsShared = true };
        _notices = new(context.Settings, describe);
        _memory = new(context, MemoryUse.Custody);
        forwarder.Done += (item, _) => Remove(item as Held);
        forwarder.HandedOver += item => Remove(item as Held);
        forwarder.Damaged += item => Remove(item as Held);
    }

    /// <summary>Raised with a member when the last of this peer's receipts for it has left.</summary>
    public event Action<PeerId>? ReceiptsDrained;

    public QueueQuota Quota { get; }

    public DepthCounter Depths { get; } = new();

    /// <summary>The number of messages from each sender.</summary>
    public IEnumerable<(PeerId Id, int Count)> Senders => _bySender.Select(sender => (sender.Key.Id, sender.Value));

    public bool Contains(ItemKey key) => Find(key) is not null;

    public bool HasReceiptsFor(PeerId member) => _ownReceipts.ContainsKey(member);

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        Held item = Held.Read(row, ref fields, isOld: true);
        if (fields.HasFailed || Contains(item.Key))
            return false;
        item.Deadline = _context.Reload(item.Deadline, item.Key.Kind == ItemKind.Receipt ? item.Key.Id.RetainedUntil : item.Key.Id.Expires);
        _context.Confirmed.Observe(item.StoredAt);
        Track(item);
        Forward(item);
        return true;
    }

    /// <summary>Adds a notice of this peer. Without room it is left out, and the other end learns the outcome when they meet.</summary>
    /// <param name="publicKey">The key of its addressee.</param>
    /// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
    /// <param name="expectsMore">Whether others will follow at once, so that it waits a moment to share their packet.</param>
    public void AddNotice(ItemKey key, string publicKey, ReadOnlySpan<byte> content, long deadline, bool expectsMore = false)
    {
        if (!_context.MayCarry(key))
            return;
        byte[] body = _context.Cipher.Seal(key, publicKey, content);
        Remove(Find(key));      // a message that is retried here has a new outcome
        if (_notices.Allows(key.From, key.To, body.Length + QueueQuota.Overhead))
            Add(key, body, deadline, mayBeRefused: false, expectsMore);
    }

    /// <summary>Answers an offer to keep an item for another member.</summary>
    public OfferAnswer OnOffer(PeerId member, QueuePacket.Offer offer, long deadline)
    {
        ItemKey key = offer.Key;
        if (member == key.From && Find(key) is { } known && deadline > known.Deadline)
            Extend(known, deadline);
        if (IsStored(key))
            return OfferAnswer.Stored;
        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        bool mayBeCustodian = _context.Mesh.HasState && !_context.Members.IsLeaf && key.From != _context.Self;
        bool isOversizedNotice = key.IsNotice && size > MaxNoticeBytes;
        if (!mayBeCustodian || isOversizedNotice || !QuotaOf(key).Allows(key.From, key.To, size))
            return OfferAnswer.Full;
        if (!key.IsNotice && !_memory.Admits())
            return OfferAnswer.Full;
        if (offer.Body.IsEmpty)
            return OfferAnswer.Wanted;
        if (member != key.From && !_context.Cipher.IsSignedByAuthor(key, offer.Body))
            return OfferAnswer.Full;
        Add(key, offer.Body.ToArray(), deadline, mayBeRefused: true);
        if (key.Kind == ItemKind.Cancellation)
            Remove(Find(key with { Kind = ItemKind.Message }));
        return OfferAnswer.Stored;
    }

    /// <summary>Whether an item is here, or is a message that is known to be cancelled.</summary>
    public bool IsStored(ItemKey key) => Contains(key) || (!key.IsNotice && Contains(key with { Kind = ItemKind.Cancellation }));

    public void OnRelease(PeerId member, ItemKey key)
    {
        if (key.From == _context.Self || (member != key.From && member != key.To))
            return;
        Remove(Find(key));
        foreach (PeerId predecessor in _context.PredecessorsOf(key.To))
            Remove(Find(key with { To = predecessor }));
    }

    /// <summary>A sender has answered one of the <see cref="OutcomeQueries"/>.</summary>
    public void OnFinished(PeerId sender, PeerId addressee, ImmutableArray<DurableId> ids)
    {
        foreach (DurableId id in ids)
            Remove(Find(new ItemKey(sender, addressee, id)));
        _forwarder.FindFlow(new FlowKey(sender, addressee, IsNotices: false))?.OnQueryAnswered(hasFreed: ids.Length > 0);
    }

    public void DropFrom(PeerId sender) => RemoveAll(key => key.From == sender);

    /// <summary>Drops discarded messages, and notices for removed members.</summary>
    public void DropObsolete() => RemoveAll(key => _context.IsDiscarded(key.From) || (key.IsNotice && _context.IsRemoved(key.To)));

    /// <summary>A message whose sender and addressee have both been removed, and that no successor takes; null if there is none.</summary>
    public ItemKey? FindUnreadable() => !_bySender.Keys.Any(sender => _context.IsRemoved(sender.Id)) ? null
        : _items.Values.Select(item => item.Key).FirstOrDefault(key => !key.IsNotice && HasNoReader(key));

    // Each removal may move a spilled item into memory.
    private void RemoveAll(Func<ItemKey, bool> matches)
    {
        while (_items.Values.Where(item => matches(item.Key)).ToArray() is [_, ..] found)
        {
            foreach (Held item in found.Where(item => !item.Key.IsNotice))
                _context.WarnOfErasure(item.Key);
            Array.ForEach(found, Remove);
        }
    }

    private Held? Find(ItemKey key) => _items.GetValueOrDefault(key) ?? (_tails.GetValueOrDefault(key.Flow) is { } tail
        ? (Held?)tail.Rows.WithSequence(key.Id.Sequence).Select(tail.Read).FirstOrDefault(item => item.Key == key)
        : null);

    private void Extend(Held item, long deadline)
    {
        item.Deadline = deadline;
        if (!item.IsSpilled)
            return;
        _tails[item.Key.Flow].Rows.Remove(item.Position);
        _tails[item.Key.Flow].Rows.Add(item.Position, deadline);
    }

    private QueueQuota QuotaOf(ItemKey key) => key.IsNotice ? _notices : Quota;

    private void Add(ItemKey key, byte[] body, long deadline, bool mayBeRefused, bool expectsMore = false)
    {
        Held item = new(key, _context.Journal.NewRow(), deadline, body.Length + QueueQuota.Overhead)
        {
            StoredAt = _context.Now, Body = key.IsNotice ? body : null, WasSent = key.From != _context.Self,
        };
        Track(item);
        _context.Journal.Add(item, key.IsNotice ? null : body, mayBeRefused ? _ => Remove(item) : null);
        _context.Journal.AfterCommit(() =>
        {
            _stored.Add(item);
            if (!expectsMore)
                ForwardStored();
            else if (_stored.Count == 1)
                _context.Clock.Once(this, BatchDelay, ForwardStored);
        });
    }

    private void ForwardStored()
    {
        foreach (Held item in _stored.Where(item => _items.GetValueOrDefault(item.Key) == item))
            Forward(item);
        _stored.Clear();
    }

    private void Forward(Held item)
    {
        FlowKey key = item.Key.Flow;
        FlowTail? tail = _tails.GetValueOrDefault(key);
        if (_forwarder.FindFlow(key) is not { } flow || BelongsInWindow(item, flow, tail))
        {
            _forwarder.Add(item);
            return;
        }

        if (tail is null)
        {
            QueueTail rows = new(_context.SteadyDeadlines, position => Expire(Read(key, position)));
            tail = new FlowTail(rows, position => Read(key, position));
            _tails[key] = tail;
        }

        Unindex(item);
        tail.Rows.Add(item.Position, item.Deadline);
        item.IsSpilled = true;
        _forwarder.OnSpilled(item, tail);
    }

    private bool HasNoReader(ItemKey key) => _context.IsRemoved(key.From) && _context.IsRemoved(key.To) && _context.SuccessorOf(key.To) is null;

    private bool BelongsInWindow(QueueItem item, ItemFlow flow, FlowTail? tail) =>
        item.Key.Id.Sequence <= flow.LastInWindow.Key.Id.Sequence
        || (tail is null && _context.HasWindowRoom(_items.Count - _stored.Count, flow.Count));

    private Held Read(FlowKey flow, RowPosition position)
    {
        BinaryFieldReader fields = _context.Journal.ReadHead(position.Row);
        Held item = Held.Read(position.Row, ref fields, _context.Journal.IsOld(position.Row));
        item.Deadline = _tails[flow].Rows.ExpiryOf(position, item.Deadline);
        item.IsSpilled = true;
        item.WasSent = flow.From != _context.Self;
        return item;
    }

    private void Unspill(Held item)
    {
        QueueTail rows = _tails[item.Key.Flow].Rows;
        rows.Remove(item.Position);
        item.IsSpilled = false;
        if (rows.Count == 0 && _tails.Remove(item.Key.Flow))
            _forwarder.OnTailEnded(item.Key.Flow);
    }

    private void Refill(FlowKey flow)
    {
        while (_tails.GetValueOrDefault(flow)?.Rows.First is { } first && _context.HasWindowRoom(_items.Count, _forwarder.FindFlow(flow)?.Count ?? 0))
        {
            Held item = Read(flow, first);
            Unspill(item);
            Index(item);
            _forwarder.Add(item, isFromTail: true);
        }
    }

    private void Track(Held item)
    {
        Count(item, 1);
        Index(item);
    }

    private void Index(Held item)
    {
        _items.Add(item.Key, item);
        Schedule(item);
        if (!item.Key.IsNotice)
            Depths.Index(item.Key.To, item.Row, item.StoredAt);
    }

    private void Unindex(Held item)
    {
        _items.Remove(item.Key);
        _context.SteadyDeadlines.Cancel(item.Timer);
        if (!item.Key.IsNotice)
            Depths.Unindex(item.Key.To, item.Row, item.StoredAt);
    }

    private void Schedule(Held item) => item.Timer = _context.SteadyDeadlines.Add(item.Deadline, () =>
    {
        if (item.Deadline > item.Timer!.At)
            Schedule(item);
        else
            Expire(item);
    });

    private void Expire(Held item)
    {
        if (_context.MayBeLastCopy(item.Key))
        {
            // It still goes to its addressee or a successor, which keeps it for an operator.
            Extend(item, _context.Steady + DurableId.Retention);
        }
        else if (item.IsOld && item.StoredDeadline > _context.Confirmed.Now + ClockSteps.Tolerance)
        {
            // This run may have started with a clock that was ahead.
            Extend(item, _context.Steady + Math.Max((long)ErasureTime.MinDelay.TotalMilliseconds, item.StoredDeadline - _context.Now));
        }
        else
        {
            if (!item.Key.IsNotice)
                _context.LogExpiredCopy(item.Key);
            Remove(item);
            return;
        }

        if (!item.IsSpilled)
            Schedule(item);
    }

    private void Remove(Held? held)
    {
        if (held is null || Find(held.Key) is not { } item || item.Row != held.Row)
            return;
        Count(item, -1);
        _context.Journal.Delete(item.Row, hasBody: !item.Key.IsNotice);
        _forwarder.Remove(item, releases: false);
        if (item.IsSpilled)
            Unspill(item);
        else
            Unindex(item);
        Refill(item.Key.Flow);
    }

    private void Count(Held item, int sign)
    {
        ItemKey key = item.Key;
        QuotaOf(key).Count(key.From, key.To, sign * item.Size);
        if (!key.IsNotice)
        {
            Depths.Count(key.To, sign * item.Size);
            _memory.Count(sign);
            Count(_bySender, key.From, sign);
        }
        else if (key.Kind == ItemKind.Receipt && key.From == _context.Self)
        {
            Count(_ownReceipts, key.To, sign);
            if (!HasReceiptsFor(key.To))
                ReceiptsDrained?.Invoke(key.To);
        }
    }

    private static void Count(Dictionary<PeerIdentity, int> counts, PeerId member, int sign)
    {
        counts[member] = counts.GetValueOrDefault(member) + sign;
        if (counts[member] == 0)
            counts.Remove(member);
    }

    private sealed class Held(ItemKey key, long row, long deadline, int size) : QueueItem(key, row, deadline, size), IJournaled
    {
        public RowKind Kind => RowKind.Held;

        public long StoredAt { get; init; }

        /// <summary>The deadline in its row, without later extensions.</summary>
        public long StoredDeadline { get; } = deadline;

        public Deadline? Timer { get; set; }

        public static Held Read(long row, ref BinaryFieldReader fields, bool isOld) =>
            new(ItemKey.Read(ref fields), row, fields.ReadNumber(), fields.ReadCount())
            {
                StoredAt = fields.ReadNumber(), Body = fields.ReadBlock() is { IsEmpty: false } body ? body.ToArray() : null, IsOld = isOld,
            };

        public override long TimeLeft(QueueContext context) => Deadline - context.Steady;

        public void Write(ArrayBufferWriter<byte> output)
        {
            Key.Write(output);
            output.WriteNumber(Deadline);
            output.WriteNumber(Size);
            output.WriteNumber(StoredAt);
            output.WriteBlock(Body);
        }
    }
}
