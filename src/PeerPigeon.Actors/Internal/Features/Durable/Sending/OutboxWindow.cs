using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Starts this peer's stored messages on their way, and keeps only a window of each queue in memory.</summary>
/// <remarks>
/// A queue is the messages to one addressee, or the work of one selection and topic. Its window is never empty while it has a
/// <see cref="QueueTail"/>. Each lookup of a spilled message makes a new object, which must not be kept.
/// </remarks>
/// <param name="context">The shared components.</param>
/// <param name="table">Indexes the messages in memory, and counts all.</param>
/// <param name="forwarder">Sends the messages that have an addressee.</param>
/// <param name="open">Reads the content of a message.</param>
/// <param name="expire">Ends a message at its expiry.</param>
internal sealed class OutboxWindow(
    QueueContext context, OutgoingTable table, Forwarder forwarder, Func<OutgoingMessage, MessageContent?> open, Action<OutgoingMessage> expire)
{
    // Receipts that have waited for this peer at other members get this long to arrive, before a loaded message counts as expired.
    private const long ReceiptGrace = 30_000;

    private readonly Dictionary<(To To, string Topic), Lane> _lanes = [];
    private readonly List<Lane> _spilled = [];      // those with a tail
    private long _graceEnd, _lastOldSequence;
    private MonotonicTime? _loadedAt;
    private int _active;
    private bool _isSettled;

    /// <summary>Raised when a message enters the window, with whether it is from an earlier run.</summary>
    public event Action<OutgoingMessage, bool>? Entered;

    /// <summary>The time until overdue messages of an earlier run expire. It is negative afterwards, and null if none was loaded.</summary>
    public TimeSpan? GraceLeft => _loadedAt + TimeSpan.FromMilliseconds(ReceiptGrace) - context.Clock.Now;

    /// <summary>Gives a spilled message that has been read its item.</summary>
    public void OnSpilledRead(OutgoingMessage message) => message.Item = ItemOf(message, IsOld(message));

    /// <summary>Spills a message of an earlier run at once, before <see cref="Start"/>.</summary>
    public void Load(OutgoingMessage message)
    {
        _loadedAt = context.Clock.Now;
        table.Add(message);
        Spill(LaneOf(message), message, isOld: true);
    }

    /// <summary>Call it after the loaded messages in memory have been sent.</summary>
    public void Start()
    {
        if (_spilled.Count == 0)
            return;
        context.Endpoints.ExpectReceipts();
        context.WhenSettled(() => _isSettled = true);
        Array.ForEach([.. _spilled], Refill);
    }

    /// <summary>Takes a message that is on the disk.</summary>
    public void Send(OutgoingMessage message, bool isOld)
    {
        context.Endpoints.ExpectReceipts();
        if (isOld)
            _loadedAt = context.Clock.Now;
        Lane lane = LaneOf(message);
        bool spills = message.Id.Sequence > lane.LastEntered && (lane.Tail.First < message.Position || !HasRoom(lane));
        if (!spills)
            SetExpiry(message, isOld ? context.Now + ReceiptGrace : 0);
        if (spills)
            Spill(lane, message, isOld);
        else
            Enter(lane, message, isOld, isFromTail: false);
        RemoveIfEmpty(lane);
    }

    /// <summary>Makes room in the window, because a message has finished or work has been assigned. The table then indexes it.</summary>
    /// <remarks>Work that keeps failing must not fill the window, because later work may pass it.</remarks>
    public void Release(OutgoingMessage message)
    {
        if (!message.IsSpilled && !message.IsInWindow)
            return;
        Lane lane = LaneOf(message);
        if (message.IsSpilled)
        {
            Unspill(lane, message);
        }
        else
        {
            _active--;
            lane.Active--;
            message.IsInWindow = false;
        }

        Refill(lane);
    }

    /// <summary>Lets all messages to an addressee enter the window, now that they travel as documents.</summary>
    public void OnDocumentsNeeded(PeerId addressee) => context.Clock.Next(() => Array.ForEach([.. LanesOf(addressee)], Refill));

    /// <summary>Lets the newest work of a queue enter the window out of turn, because all the work in it may be of a kind that fails.</summary>
    public void PromoteNewest(To to, string topic)
    {
        if (_lanes.GetValueOrDefault((to, topic)) is not { Tail: { Last: { } last, FirstStrict: null } } lane)
            return;
        long lastEntered = lane.LastEntered;
        Promote(lane, last);
        lane.LastEntered = lastEntered;
    }

    /// <summary>Finds a message that the table does not index.</summary>
    public OutgoingMessage? Find(DurableId id) => _spilled.Count == 0
        ? null
        : _spilled.SelectMany(lane => Read(lane.Tail.WithSequence(id.Sequence))).FirstOrDefault(message => message.Id == id);

    /// <inheritdoc cref="Find" />
    public OutgoingMessage? FindByKey(To to, UInt128 hash) =>
        LanesOf(to).SelectMany(lane => Read(lane.Tail.WithKey(hash))).FirstOrDefault(message => message.KeyHash == hash);

    /// <summary>The messages of each queue that the table does not index, in the order of their ids.</summary>
    /// <param name="id">Only later ones; null for all.</param>
    /// <param name="includes">Selects the queues by one of their messages.</param>
    public IEnumerable<IEnumerable<OutgoingMessage>> After(DurableId? id, Func<OutgoingMessage, bool> includes) =>
        _spilled.Where(lane => lane.Tail.Count > lane.Indexed && includes(Read(lane.Tail.First!.Value)))
            .Select(lane => Read(lane.Tail.After(new RowPosition(id?.Sequence ?? 0, 0)).Where(position => !table.Reader.IsIndexed(position)))
                .Where(message => id is null || DurableId.BySequence.Compare(message.Id, id) > 0));

    /// <summary>The later of an id and the last one that was spilled for an addressee or a selection.</summary>
    public DurableId? Latest(To to, DurableId? id) =>
        _spilled.Count == 0 ? id : LanesOf(to).Select(lane => lane.LastSpilled).Append(id).OfType<DurableId>().Max(DurableId.BySequence);

    /// <summary>Whether a message up to this one is spilled.</summary>
    public bool HasSpilledUpTo(To to, DurableId last) => LanesOf(to).Any(lane => lane.Tail.First?.Sequence <= last.Sequence);

    /// <summary>Whether work has to wait for a spilled message, because one of the two is strict.</summary>
    public bool HoldsBack(OutgoingMessage work) => _spilled.Count > 0 && LanesOf(work.To)
        .Any(lane => (work.Terms.HasFlag(DeliveryTerms.Strict) ? lane.Tail.First : lane.Tail.FirstStrict) < work.Position);

    private static void AddToTail(QueueTail tail, OutgoingMessage message, long expires) =>
        tail.Add(message.Position, expires, message.Terms.HasFlag(DeliveryTerms.Strict), OutgoingIndex.Covers(message) ? 0 : message.KeyHash);

    // A retry keeps the row, but has a new id.
    private bool IsOld(OutgoingMessage spilled) =>
        context.Journal.IsOld(spilled.Row) && (spilled.Id == spilled.MessageId || spilled.Id.Sequence <= _lastOldSequence);

    // Members of version 0.3.0 get messages as documents, which are written from the window.
    private bool HasRoom(Lane lane) => context.HasWindowRoom(_active, lane.Active)
        || (lane.Key.To.MemberId is { } addressee
            && forwarder.FindFlow(new FlowKey(context.Self, addressee, IsNotices: false))?.UsesDocuments == true);

    private IEnumerable<Lane> LanesOf(To to) => _spilled.Where(lane => lane.Key.To == to);

    private Lane LaneOf(OutgoingMessage message)
    {
        (To, string) key = (message.To, message.IsWork ? message.Topic : "");
        if (!_lanes.TryGetValue(key, out Lane? lane))
        {
            lane = new Lane(key, new QueueTail(context.Deadlines, position => OnDue(Read(position))));
            _lanes[key] = lane;
        }

        return lane;
    }

    private void SetExpiry(OutgoingMessage message, long earliest) =>
        message.SetTimer(context.Deadlines.Add(Math.Max(message.Expires, earliest), () => OnDue(message)));

    private void OnDue(OutgoingMessage message)
    {
        long expires = context.ExpiryOf(message.Expires);
        if (expires == message.Expires || expires <= context.Now)
        {
            expire(message);
        }
        else if (message.IsSpilled)
        {
            QueueTail tail = LaneOf(message).Tail;
            tail.Remove(message.Position);
            AddToTail(tail, message, expires);
        }
        else
        {
            message.SetTimer(context.SteadyDeadlines.Add(message.Expires, () => expire(message)));
        }
    }

    private void Enter(Lane lane, OutgoingMessage message, bool isOld, bool isFromTail)
    {
        message.IsInWindow = !message.IsWork || message.Outcome.Attempts == 0;
        if (message.IsInWindow)
        {
            _active++;
            lane.Active++;
        }

        lane.LastEntered = Math.Max(lane.LastEntered, message.Id.Sequence);
        message.Item = ItemOf(message, isOld);
        if (message.Item is { } item)
            forwarder.Add(item, isFromTail);
        Entered?.Invoke(message, isOld);
    }

    private void Spill(Lane lane, OutgoingMessage message, bool isOld)
    {
        if (isOld)
        {
            _graceEnd = context.Now + ReceiptGrace;
            _lastOldSequence = Math.Max(_lastOldSequence, message.Id.Sequence);
        }

        AddToTail(lane.Tail, message, Math.Max(message.Expires, isOld ? _graceEnd : 0));
        if (lane.Tail.Count == 1)
            _spilled.Add(lane);
        if (lane.Tail.Last == message.Position)
            lane.LastSpilled = message.Id;
        if (OutgoingIndex.Covers(message))
            lane.Indexed++;
        table.Unload(message);
        message.IsSpilled = true;
        message.Item = ItemOf(message, isOld);
        if (message.Item is { } item)
            forwarder.OnSpilled(item, new FlowTail(lane.Tail, position => Read(position).Item!));
    }

    private void Unspill(Lane lane, OutgoingMessage message)
    {
        lane.Tail.Remove(message.Position);
        message.IsSpilled = false;
        if (OutgoingIndex.Covers(message))
            lane.Indexed--;
        table.Load(message);
        if (lane.Tail.Count > 0)
            return;
        _spilled.Remove(lane);
        if (!message.IsWork)
            forwarder.OnTailEnded(message.Key.Flow);
    }

    private void Refill(Lane lane)
    {
        while (lane.Tail.First is { } first && HasRoom(lane))
            Promote(lane, first);
        RemoveIfEmpty(lane);
    }

    private void Promote(Lane lane, RowPosition position)
    {
        OutgoingMessage message = Read(position);
        bool isOld = IsOld(message);
        Unspill(lane, message);
        SetExpiry(message, isOld ? _graceEnd : 0);

        // Work from an earlier run waits for late receipts after the start. Once they are in, work that was never assigned need not wait.
        Enter(lane, message, isOld && !(_isSettled && message is { IsWork: true, Outcome.Attempts: 0 }), isFromTail: true);
    }

    private void RemoveIfEmpty(Lane lane)
    {
        if (lane is { Active: 0, Tail.Count: 0 })
            _lanes.Remove(lane.Key);
    }

    private IEnumerable<OutgoingMessage> Read(IEnumerable<RowPosition> positions) => positions.Select(Read);

    private OutgoingMessage Read(RowPosition position) => table.Reader.Read(position.Row);

    private QueueItem? ItemOf(OutgoingMessage message, bool isOld)
    {
        if (message.IsWork)
            return null;
        QueueItem item = message.Parent is null
            ? new QueueItem(message.Key, message.Row, message.Expires, message.Size) { IsOld = isOld, AddresseeKey = message.PublicKey }
            : new PartItem(message, open) { IsOld = isOld, AddresseeKey = message.PublicKey };
        item.Topic = message.Topic;
        item.Terms = message.Terms;
        item.IsSpilled = message.IsSpilled;
        return item;
    }

    private sealed class Lane((To To, string Topic) key, QueueTail tail)
    {
        public (To To, string Topic) Key => key;

        public QueueTail Tail => tail;

        /// <summary>The number of messages in its window.</summary>
        public int Active { get; set; }

        /// <summary>The number of messages in its tail that are also in the <see cref="OutgoingIndex"/>.</summary>
        public int Indexed { get; set; }

        /// <summary>The highest sequence number that has been in its window.</summary>
        public long LastEntered { get; set; }

        public DurableId? LastSpilled { get; set; }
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
