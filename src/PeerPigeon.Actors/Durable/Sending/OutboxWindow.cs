using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Keeps only a window of this peer's stored messages to each addressee in memory, and sends those.</summary>
/// <remarks>The window of an addressee is never empty while due messages wait on the disk. Decision 0029 gives the reasons.</remarks>
internal sealed class OutboxWindow
{
    private readonly QueueContext _context;
    private readonly OutgoingTable _table;
    private readonly Forwarder _forwarder;
    private readonly ScheduledMessages _scheduled;
    private readonly Func<OutgoingMessage, MessageContent?> _open;
    private readonly Action<OutgoingMessage> _expire;
    private long _graceEnd, _lastOldSequence;
    private MonotonicTime? _loadedAt;
    private int _active;

    /// <param name="table">Indexes the messages in memory, and counts all.</param>
    /// <param name="forwarder">Sends the messages.</param>
    /// <param name="scheduled">Releases the messages of the scheduled lanes.</param>
    /// <param name="open">Reads the content of a message.</param>
    /// <param name="expire">Ends a message at its expiry.</param>
    public OutboxWindow(
        QueueContext context, OutgoingTable table, Forwarder forwarder, ScheduledMessages scheduled, Func<OutgoingMessage, MessageContent?> open,
        Action<OutgoingMessage> expire)
    {
        _context = context;
        _table = table;
        _forwarder = forwarder;
        _scheduled = scheduled;
        _open = open;
        _expire = expire;
        Lanes = new(table.Reader, CreateTail);
    }

    public OutboxLanes Lanes { get; }

    /// <summary>The time until overdue messages of an earlier run expire. It is negative afterwards, and null if none was loaded.</summary>
    public TimeSpan? GraceLeft => _loadedAt + TimeSpan.FromMilliseconds(MessageTimes.ReceiptGrace) - _context.Clock.Now;

    /// <summary>Gives a spilled message that has been read its item.</summary>
    public void OnSpilledRead(OutgoingMessage message) => message.Item = ItemOf(message, IsOld(message));

    /// <summary>Spills a message of an earlier run at once, before <see cref="Start"/>.</summary>
    public void Load(OutgoingMessage message)
    {
        _loadedAt = _context.Clock.Now;
        _table.Add(message);
        Spill(Lanes.Get(message), message, isOld: true);
    }

    /// <summary>Call it after the loaded messages in memory have been sent.</summary>
    public void Start()
    {
        if (_loadedAt is null)
            return;
        _context.Endpoints.ExpectReceipts();
        Array.ForEach([.. Lanes.Spilled], Refill);
    }

    /// <summary>Takes a message that is on the disk.</summary>
    public void Send(OutgoingMessage message, bool isOld)
    {
        _context.Endpoints.ExpectReceipts();
        if (isOld)
            _loadedAt = _context.Clock.Now;
        OutboxLane lane = Lanes.Get(message);

        // It enters a full window if later messages have.
        bool isOvertaken = message.Id.Sequence <= lane.LastEntered;
        bool mustWait = lane.Tail.First < message.Position || !HasRoom(lane);
        if (lane.Key.IsScheduled || (mustWait && !isOvertaken))
        {
            Spill(lane, message, isOld);
            return;
        }

        SetExpiry(message, isOld ? _context.Now + MessageTimes.ReceiptGrace : 0);
        Enter(lane, message, isOld, isFromTail: false);
    }

    /// <summary>Takes a message out of its lane, because it has finished or is due. The table then indexes it.</summary>
    public void Release(OutgoingMessage message)
    {
        if ((message.IsSpilled ? Lanes.Get(message) : message.Lane) is not { } lane)
            return;
        if (message.IsSpilled)
        {
            Unspill(lane, message);
        }
        else
        {
            _active--;
            lane.Active--;
            message.Lane = null;
        }

        Refill(lane);
    }

    private static void AddToTail(QueueTail tail, OutgoingMessage message, long at) =>
        tail.Add(message.Position, at, message.Terms.HasFlag(DeliveryTerms.Strict), OutgoingIndex.Covers(message) ? 0 : message.KeyHash);

    private QueueTail CreateTail() => new(_context.Deadlines, position => OnExpiry(Lanes.Read(position)));

    // A retry keeps the row, but has a new id.
    private bool IsOld(OutgoingMessage spilled) =>
        _context.Journal.IsOld(spilled.Row) && (spilled.Id == spilled.MessageId || spilled.Id.Sequence <= _lastOldSequence);

    private bool HasRoom(OutboxLane lane) => _context.HasWindowRoom(_active, lane.Active);

    private void SetExpiry(OutgoingMessage message, long earliest) =>
        message.SetTimer(_context.Deadlines.Add(Math.Max(message.Expires, earliest), () => OnExpiry(message)));

    private void OnExpiry(OutgoingMessage message)
    {
        long expires = _context.ExpiryOf(message.Expires);
        if (expires == message.Expires || expires <= _context.Now)
            _expire(message);
        else if (message.IsSpilled)
            Retime(message, expires);
        else
            message.SetTimer(_context.SteadyDeadlines.Add(message.Expires, () => _expire(message)));
    }

    private void Retime(OutgoingMessage spilled, long at)
    {
        QueueTail tail = Lanes.Get(spilled).Tail;
        tail.Remove(spilled.Position);
        AddToTail(tail, spilled, at);
    }

    private void Enter(OutboxLane lane, OutgoingMessage message, bool isOld, bool isFromTail)
    {
        message.Lane = lane;
        _active++;
        lane.Active++;
        lane.LastEntered = Math.Max(lane.LastEntered, message.Id.Sequence);
        message.Item = ItemOf(message, isOld);
        if (message.Item is { } item)
            _forwarder.Add(item, isFromTail);
    }

    private void Spill(OutboxLane lane, OutgoingMessage message, bool isOld)
    {
        if (isOld)
        {
            _graceEnd = _context.Now + MessageTimes.ReceiptGrace;
            _lastOldSequence = Math.Max(_lastOldSequence, message.Id.Sequence);
        }

        AddToTail(lane.Tail, message, Math.Max(message.Expires, isOld ? _graceEnd : 0));
        if (lane.Key.IsScheduled)
            _scheduled.Add(message);
        if (lane.Tail.Count == 1)
            Lanes.Spilled.Add(lane);
        if (lane.Tail.Last == message.Position)
            lane.LastSpilled = message.Id;
        if (OutgoingIndex.Covers(message))
            lane.Indexed++;
        _table.Unload(message);
        message.IsSpilled = true;
        message.Item = ItemOf(message, isOld);
        if (message.Item is { } item)
            _forwarder.OnSpilled(item, new FlowTail(lane.Tail, position => Lanes.Read(position).Item!));
    }

    private void Unspill(OutboxLane lane, OutgoingMessage message)
    {
        lane.Tail.Remove(message.Position);
        if (lane.Key.IsScheduled)
            _scheduled.Remove(message);
        message.IsSpilled = false;
        if (OutgoingIndex.Covers(message))
            lane.Indexed--;
        _table.Load(message);
        if (lane.Tail.Count > 0)
            return;
        Lanes.Spilled.Remove(lane);
        if (!lane.Key.IsScheduled)
            _forwarder.OnTailEnded(message.Key.Flow);
    }

    private void Refill(OutboxLane lane)
    {
        while (!lane.Key.IsScheduled && lane.Tail.Count > 0 && HasRoom(lane))
            Promote(lane, lane.Tail.First!.Value);
        Lanes.RemoveIfEmpty(lane);
    }

    private void Promote(OutboxLane lane, RowPosition position)
    {
        OutgoingMessage message = Lanes.Read(position);
        Unspill(lane, message);
        SetExpiry(message, IsOld(message) ? _graceEnd : 0);
        Enter(lane, message, IsOld(message), isFromTail: true);
    }

    private QueueItem? ItemOf(OutgoingMessage message, bool isOld)
    {
        if (message.IsScheduled)
            return null;
        QueueItem item = message.Parent is null
            ? new QueueItem(message.Key, message.Row, message.Expires, message.Size) { IsOld = isOld, AddresseeKey = message.PublicKey }
            : new PartItem(message, _open) { IsOld = isOld, AddresseeKey = message.PublicKey };
        item.Topic = message.Topic;
        item.Terms = message.Terms;
        item.IsSpilled = message.IsSpilled;
        return item;
    }

    private sealed class PartItem(OutgoingMessage part, Func<OutgoingMessage, MessageContent?> open)
        : QueueItem(part.Key, part.Row, part.Expires, part.Parent!.Size)
    {
        // Each sealing has a new salt, so the signature of an earlier one does not fit.
        public override byte[]? ReadBody(QueueContext context)
        {
            Signature = null;
            return open(part) is { } content ? context.Cipher.Seal(Key, AddresseeKey!, content.Encode(context)) : null;
        }
    }
}
