using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Decides what each of this peer's stored messages waits for, and keeps only a window of those that can run in memory.</summary>
/// <remarks>
/// <code>
/// stored ─┬─► Unselected ──► a part for each further subscriber is stored
///         ├─► Scheduled ──due───────────────┐
///         ├─► Blocked ────first of its key──┤
///         └─────────────────────────────────┴─► Queue ──► sent, or assigned ──failed──┬─► Retries ──► assigned
///                                                                                     └─► Delayed ──► Retries
/// </code>
/// The window of a lane that has one is never empty while that lane has a tail. Decision 0029 gives the reasons.
/// </remarks>
internal sealed class OutboxWindow
{
    // Receipts that have waited for this peer at other members get this long to arrive, before a loaded message counts as expired.
    private const long ReceiptGrace = 30_000;

    private readonly QueueContext _context;
    private readonly OutgoingTable _table;
    private readonly Forwarder _forwarder;
    private readonly ScheduledMessages _scheduled;
    private readonly Func<OutgoingMessage, MessageContent?> _open;
    private readonly Action<OutgoingMessage> _expire;
    private long _graceEnd, _lastOldSequence;
    private MonotonicTime? _loadedAt;
    private int _active;
    private bool _isSettled;

    /// <param name="table">Indexes the messages in memory, and counts all.</param>
    /// <param name="forwarder">Sends the messages that have an addressee.</param>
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
        table.Keys.Advanced += Unblock;
    }

    /// <summary>Raised when a message enters the window, with whether it is from an earlier run.</summary>
    public event Action<OutgoingMessage, bool>? Entered;

    public OutboxLanes Lanes { get; }

    /// <summary>The time until overdue messages of an earlier run expire. It is negative afterwards, and null if none was loaded.</summary>
    public TimeSpan? GraceLeft => _loadedAt + TimeSpan.FromMilliseconds(ReceiptGrace) - _context.Clock.Now;

    /// <summary>Gives a spilled message that has been read its item.</summary>
    public void OnSpilledRead(OutgoingMessage message) => message.Item = ItemOf(message, IsOld(message));

    /// <summary>Spills a message of an earlier run at once, before <see cref="Start"/>.</summary>
    public void Load(OutgoingMessage message)
    {
        _loadedAt = _context.Clock.Now;
        _table.Add(message);
        Spill(LaneOf(message), message, isOld: true);
    }

    /// <summary>Call it after the loaded messages in memory have been sent.</summary>
    public void Start()
    {
        if (_loadedAt is null)
            return;
        _context.Endpoints.ExpectReceipts();
        _context.WhenSettled(() => _isSettled = true);
        Array.ForEach([.. Lanes.Spilled], Refill);
    }

    /// <summary>Takes a message that is on the disk.</summary>
    public void Send(OutgoingMessage message, bool isOld)
    {
        _context.Endpoints.ExpectReceipts();
        if (isOld)
            _loadedAt = _context.Clock.Now;
        Place(message, isOld, keepsOrder: true);
    }

    /// <summary>Keeps work whose attempt has failed in memory, if its delay is short and the window has room.</summary>
    /// <returns>False if it must be passed to <see cref="Park"/>.</returns>
    public bool TryKeep(OutgoingMessage work)
    {
        if (KindOf(work) is not (LaneKind.Queue or LaneKind.Retries))
            return false;

        // The workers' slots bound the number of interrupted jobs.
        OutboxLane lane = LaneOf(work);
        bool fits = lane.Key.Kind == LaneKind.Queue || (lane.Tail.Count == 0 && HasRoom(lane));
        if (fits)
            CountIn(lane, work);
        return fits;
    }

    /// <summary>Leaves work on the disk until its delay has ended.</summary>
    public void Park(OutgoingMessage work) => Spill(Lanes.Get(work, LaneKind.Delayed), work, isOld: false);

    /// <summary>Takes a message out of its lane, because it has finished, is due, or has been assigned. The table then indexes it.</summary>
    public void Release(OutgoingMessage message)
    {
        if ((message.IsSpilled ? Lanes.Holding(message) : message.Lane) is not { } lane)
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

    /// <summary>Lets the newest work of a queue enter the window out of turn, because all the work in it may be of a kind that fails.</summary>
    public void PromoteNewest(To to, string topic)
    {
        if (Lanes.Find(new LaneKey(to, topic, LaneKind.Queue)) is not { Tail: { Last: { } last, FirstStrict: null } } lane)
            return;
        long lastEntered = lane.LastEntered;
        Promote(lane, last);
        lane.LastEntered = lastEntered;
    }

    private static void AddToTail(QueueTail tail, OutgoingMessage message, long at) =>
        tail.Add(message.Position, at, message.Terms.HasFlag(DeliveryTerms.Strict), OutgoingIndex.Covers(message) ? 0 : message.KeyHash);

    // A delay runs on the steady clock, so that setting the wall clock neither shortens nor extends it.
    private QueueTail CreateTail(LaneKind kind) => kind switch
    {
        LaneKind.Delayed => new(_context.SteadyDeadlines, position => OnDelayEnded(Lanes.Read(position))),
        _ => new(_context.Deadlines, position => OnExpiry(Lanes.Read(position))),
    };

    private LaneKind KindOf(OutgoingMessage message)
    {
        if (message.IsOpenPart)
            return LaneKind.Unselected;
        if (message.IsScheduled)
            return LaneKind.Scheduled;
        if (!message.IsWork)
            return LaneKind.Queue;
        if (!_table.Keys.Allows(message))
            return LaneKind.Blocked;
        if (message.NotBefore.Left(_context.Now) > RetryPolicy.DefaultMaxDelay)
            return LaneKind.Delayed;
        return message.Outcome.Attempts == 0 || WorkerLosses.IsInterrupted(message) ? LaneKind.Queue : LaneKind.Retries;
    }

    private OutboxLane LaneOf(OutgoingMessage message) => Lanes.Get(message, KindOf(message));

    // A retry keeps the row, but has a new id.
    private bool IsOld(OutgoingMessage spilled) =>
        _context.Journal.IsOld(spilled.Row) && (spilled.Id == spilled.MessageId || spilled.Id.Sequence <= _lastOldSequence);

    // Work from an earlier run waits for late receipts after the start. Once they are in, only work that was assigned then is special.
    private bool IsUnsettled(OutgoingMessage spilled)
    {
        bool wasAssigned = spilled is { Outcome.Attempts: > 0, NotBefore.At: 0 };
        return IsOld(spilled) && (!_isSettled || !spilled.IsWork || wasAssigned);
    }

    private bool HasRoom(OutboxLane lane) => _context.HasWindowRoom(_active, lane.Active);

    /// <param name="keepsOrder">Whether it enters a full window if later messages have.</param>
    private void Place(OutgoingMessage message, bool isOld, bool keepsOrder)
    {
        OutboxLane lane = LaneOf(message);
        bool isOvertaken = keepsOrder && message.Id.Sequence <= lane.LastEntered;
        bool mustWait = lane.Tail.First < message.Position || !HasRoom(lane);
        if (lane.IsParked || (mustWait && !isOvertaken))
        {
            Spill(lane, message, isOld);
            return;
        }

        SetExpiry(message, isOld ? _context.Now + ReceiptGrace : 0);
        Enter(lane, message, isOld, isFromTail: false);
    }

    /// <summary>Takes work back that has been released from a parked lane.</summary>
    /// <remarks>Strict work that waits for it may be what keeps the window full, so it then needs no room.</remarks>
    private void Resume(OutgoingMessage work) => Place(work, IsUnsettled(work), keepsOrder: _table.Addressees[work.To].MayHaveStrict);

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

    private void OnDelayEnded(OutgoingMessage spilled)
    {
        if (_context.ExpiryOf(spilled.Expires) <= _context.Now)
        {
            _expire(spilled);
            return;
        }

        Release(spilled);
        if (spilled.NotBefore.Left(_context.Now) > TimeSpan.Zero)
        {
            spilled.NotBefore = RetryTime.After(_context.Now, TimeSpan.Zero);      // the wall clock has been set back
            _context.Journal.Save(spilled);
        }

        Resume(spilled);
    }

    private void Unblock(To selection, RowPosition first)
    {
        if (!Lanes.Of(selection).Any(lane => lane.Key.Kind == LaneKind.Blocked && lane.Tail.Contains(first)))
            return;
        OutgoingMessage work = Lanes.Read(first);
        Release(work);
        Resume(work);
    }

    private void Retime(OutgoingMessage spilled, long at)
    {
        QueueTail tail = Lanes.Holding(spilled).Tail;
        tail.Remove(spilled.Position);
        AddToTail(tail, spilled, at);
    }

    private void CountIn(OutboxLane lane, OutgoingMessage message)
    {
        message.Lane = lane;
        _active++;
        lane.Active++;
    }

    private void Enter(OutboxLane lane, OutgoingMessage message, bool isOld, bool isFromTail)
    {
        CountIn(lane, message);
        lane.LastEntered = Math.Max(lane.LastEntered, message.Id.Sequence);
        message.Item = ItemOf(message, isOld);
        if (message.Item is { } item)
            _forwarder.Add(item, isFromTail);
        Entered?.Invoke(message, isOld);
    }

    // When the tail of its lane has to look at a message again.
    private long WakeTimeOf(OutboxLane lane, OutgoingMessage message, bool isOld)
    {
        long expires = Math.Max(message.Expires, isOld ? _graceEnd : 0);
        if (lane.Key.Kind != LaneKind.Delayed)
            return expires;
        long delay = (long)message.NotBefore.Left(_context.Now).TotalMilliseconds;
        return _context.Steady + Math.Min(delay, _context.ExpiryOf(expires) - _context.Now);
    }

    private void Spill(OutboxLane lane, OutgoingMessage message, bool isOld)
    {
        if (isOld)
        {
            _graceEnd = _context.Now + ReceiptGrace;
            _lastOldSequence = Math.Max(_lastOldSequence, message.Id.Sequence);
        }

        AddToTail(lane.Tail, message, WakeTimeOf(lane, message, isOld));
        if (lane.Key.Kind == LaneKind.Scheduled)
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
        if (lane.Key.Kind == LaneKind.Scheduled)
            _scheduled.Remove(message);
        message.IsSpilled = false;
        if (OutgoingIndex.Covers(message))
            lane.Indexed--;
        _table.Load(message);
        if (lane.Tail.Count > 0)
            return;
        Lanes.Spilled.Remove(lane);
        if (!message.IsWork && !lane.IsParked)
            _forwarder.OnTailEnded(message.Key.Flow);
    }

    private void Refill(OutboxLane lane)
    {
        while (!lane.IsParked && lane.Tail.Count > 0 && HasRoom(lane))
            Promote(lane, lane.NextTurn());
        Lanes.RemoveIfEmpty(lane);
    }

    private void Promote(OutboxLane lane, RowPosition position)
    {
        OutgoingMessage message = Lanes.Read(position);
        Unspill(lane, message);
        SetExpiry(message, IsOld(message) ? _graceEnd : 0);
        Enter(lane, message, IsUnsettled(message), isFromTail: true);
    }

    private QueueItem? ItemOf(OutgoingMessage message, bool isOld)
    {
        if (message.IsWork || message.IsScheduled)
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
            return open(part) is { } content ? context.Cipher.Seal(Key, AddresseeKey!, content.Encode().Span) : null;
        }
    }
}
