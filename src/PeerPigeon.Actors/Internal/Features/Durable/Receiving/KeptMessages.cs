using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Keeps the incoming messages that have failed or expired, until their sender confirms that it has them too.</summary>
/// <remarks>
/// A sender that has lost its disk never does, so this may be the last copy, which an operator can retry or purge. An expired message has no
/// outcome here, and neither has an unreadable one that its sender has not offered. Those return to the inbox when the cause may have passed.
/// </remarks>
internal sealed class KeptMessages
{
    private const int MaxStreams = 1024, PauseGrowth = 4;

    // The first query waits, so that the receipt reaches the sender before it.
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2), MaxPause = TimeSpan.FromHours(12);
    private static readonly TimeSpan MinClockCheck = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly IncomingTable _table;
    private readonly Dictionary<PeerIdentity, Sender> _senders = [];

    // The highest number of each stream that a sender has offered since it appeared. A restored sender lacks only the end of a stream.
    private readonly TwoGenerationDictionary<PeerIdentity, Dictionary<ulong, long>> _offered = new(4096);
    private readonly HashSet<PeerIdentity> _askedToResend = [];
    private long _clockStep;

    public KeptMessages(QueueContext context, IncomingTable table)
    {
        _context = context;
        _table = table;
        context.Members.PresenceChanged += member =>
        {
            _offered.Remove(member, out _);
            _askedToResend.Remove(member);
            if (_senders.TryGetValue(member, out Sender? sender))
                AskSoon(sender);
        };
    }

    public IEnumerable<IncomingMessage> All => _senders.Values.SelectMany(sender => sender.Messages.Values);

    public IEnumerable<PeerId> Senders => _senders.Keys.Select(sender => sender.Id);

    public IEnumerable<BlockedTopic> Blocked => All.Where(IsUnreadable).Select(message => new BlockedTopic(message.Topic, BlockedReason.Failing)
    {
        Waiting = 1, OldestAge = TimeSpan.FromMilliseconds(Math.Max(_context.Now - message.StoredAt, 0)), LastError = message.Failure!.Reason,
    });

    public IncomingMessage? Find(ItemKey key) => _senders.GetValueOrDefault(key.From)?.Messages.GetValueOrDefault(key.Id);

    public IReadOnlyCollection<IncomingMessage> Of(PeerId sender) =>
        _senders.TryGetValue(sender, out Sender? found) ? found.Messages.Values : Array.Empty<IncomingMessage>();

    /// <summary>Since when a sender has had messages here, on the monotonic clock.</summary>
    public TimeSpan? SinceOf(PeerId sender) => _senders.GetValueOrDefault(sender)?.Since;

    /// <summary>Keeps a message that is not in the inbox.</summary>
    public void Add(IncomingMessage message, Outcome failure)
    {
        message.Failure = failure;
        _context.Journal.Save(message);
        Load(message);
    }

    public void Load(IncomingMessage message)
    {
        ItemKey key = message.Key;
        if (!_senders.TryGetValue(key.From, out Sender? sender))
        {
            sender = new(key.From, _context.Clock.Elapsed);
            _senders[key.From] = sender;
        }

        sender.Messages.Add(key.Id, message);
        _table.Quota.Count(key.From, key.To, message.Size);
        if (sender.Pause > MinPause || !_context.Clock.IsRunning(sender))
            AskSoon(sender);
        if (message.Failure!.State == QueueState.Expired && !_context.Clock.IsRunning(this))
            WatchClock(MinClockCheck);
    }

    /// <summary>Call it after all rows have been loaded. The receiver or the clock may have been corrected since the last run.</summary>
    public void Start()
    {
        RestoreUnreadable();
        RestoreUnexpired();
    }

    /// <summary>The sender of a message has shown that it is still waiting for it.</summary>
    /// <param name="deadline">When it expires according to the sender.</param>
    public void OnOffered(ItemKey key, long deadline)
    {
        if (!_offered.TryPromote(key.From, out Dictionary<ulong, long>? streams) || streams.Count > MaxStreams)
            _offered.Set(key.From, streams = []);
        streams[key.Id.Origin.Replica] = Math.Max(streams.GetValueOrDefault(key.Id.Origin.Replica), key.Id.Origin.Number);
        if (Find(key) is { IsForPredecessor: false } message && !HasOutcome(message) && deadline > _context.Steady)
            Restore(message, deadline);
    }

    /// <summary>Takes a message that the receiver cannot read out of the inbox without an outcome, unless its sender is there to keep it.</summary>
    public bool TryAddUnreadable(IncomingMessage message, Outcome failure)
    {
        ItemKey key = message.Key;
        Dot origin = message.Key.Id.Origin;
        if (message.IsDocument
            || (_offered.TryGetValue(key.From, out Dictionary<ulong, long>? streams) && streams.GetValueOrDefault(origin.Replica) >= origin.Number))
            return false;
        _table.Remove(message);
        message.Attempts--;
        Add(message, failure);

        // The record of the sender's offers is cleared when it appears in the member list, so it is asked to repeat them.
        if (_context.Members.IsPresent(key.From) && _askedToResend.Add(key.From))
            _context.Send(key.From, new QueuePacket.Resend());
        return true;
    }

    /// <summary>Erases the messages whose outcome their sender knows.</summary>
    public void OnFinished(PeerId member, IEnumerable<DurableId> ids)
    {
        if (!_senders.TryGetValue(member, out Sender? sender))
            return;
        foreach (IncomingMessage message in ids.Select(sender.Messages.GetValueOrDefault).OfType<IncomingMessage>())
            End(message);
        if (sender is { Unasked.Count: > 0, Messages.Count: > 0 })
            Ask(sender);
    }

    /// <summary>Returns a message to the inbox.</summary>
    /// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
    public void Restore(IncomingMessage kept, long deadline)
    {
        Forget(kept);
        IncomingMessage message = new(kept.Row, kept.Key, kept.Topic, kept.Size)
        {
            IsStrict = kept.IsStrict, StoredAt = kept.StoredAt, Deadline = deadline, Custodians = kept.Custodians,
            Attempts = HasOutcome(kept) ? 0 : kept.Attempts,
        };
        _context.Journal.Save(message);
        _table.Add(message);
        _table.SpillIfBeyondWindow(message);
    }

    public void RestoreUnreadable()
    {
        foreach (IncomingMessage message in All.Where(one => IsUnreadable(one) && one.Deadline > _context.Steady).ToArray())
            Restore(message, message.Deadline);
    }

    public void Delete(IncomingMessage message)
    {
        Forget(message);
        _context.Journal.Delete(message.Row, hasBody: true);
    }

    /// <summary>Erases a message. One for a predecessor has no outcome here, so its custodians are told to release their copies.</summary>
    public void End(IncomingMessage message)
    {
        Delete(message);
        foreach (PeerId custodian in message.Custodians.Where(custodian => message.IsForPredecessor && _context.Members.IsPresent(custodian)))
            _context.Send(custodian, new QueuePacket.Release(message.Key));
    }

    public void DeleteAllOf(PeerId sender) => Array.ForEach([.. Of(sender)], Delete);

    private bool HasOutcome(IncomingMessage message) => _context.Ledger.Get(message.Key.From, message.Key.Id) != QueueState.Waiting;

    private bool IsUnreadable(IncomingMessage message) => message.Failure!.Cause == RejectionCause.Content && !HasOutcome(message);

    // If the sender's clock was ahead, its deadline has passed although the time in its id has not.
    private void RestoreUnexpired()
    {
        _clockStep = _context.ClockStep;
        foreach (IncomingMessage message in All.Where(one => one.Failure!.State == QueueState.Expired && !HasOutcome(one)
            && Math.Min(one.Deadline, one.Key.Id.Expires) > _context.Now + ClockSteps.Tolerance).ToArray())
            Restore(message, message.Deadline - _clockStep);
    }

    private void WatchClock(TimeSpan pause) => _context.Clock.Once(this, pause, () =>
    {
        if (_context.ClockStep < _clockStep - ClockSteps.Tolerance)
            RestoreUnexpired();
        _clockStep = _context.ClockStep;
        if (All.Any(message => message.Failure!.State == QueueState.Expired))
            WatchClock(pause < MaxPause ? pause * 1.1 : pause);
    });

    private void AskSoon(Sender sender) => _context.Clock.Once(sender, sender.Pause = MinPause, () => BeginRound(sender));

    private void BeginRound(Sender sender)
    {
        if (_context.Managed?.Roster.IsMember(sender.Id) == false)
            return;
        _context.Members.Follow(new MemberSelector { Id = sender.Id });
        if (!_context.Members.IsPresent(sender.Id))
            return;
        sender.Pause = sender.Pause * PauseGrowth < MaxPause ? sender.Pause * PauseGrowth : MaxPause;
        _context.Clock.Once(sender, sender.Pause, () => BeginRound(sender));

        // An inbox that was just loaded sends a query too, and would mistake the answer to this query for the answer to its own.
        if (_table.Senders.GetValueOrDefault(sender.Id) is { IsUnconfirmed: true })
            return;
        sender.Unasked = new(sender.Messages.Keys);
        Ask(sender);
    }

    private void Ask(Sender sender)
    {
        List<DurableId> page = [];
        while (page.Count < QueuePacket.MaxIds && sender.Unasked.TryDequeue(out DurableId? id))
            page.Add(id);
        _context.Send(sender.Id, new QueuePacket.Query([.. page]));
    }

    private void Forget(IncomingMessage message)
    {
        ItemKey key = message.Key;
        Sender sender = _senders[key.From];
        sender.Messages.Remove(key.Id);
        _table.Quota.Count(key.From, key.To, -message.Size);
        if (sender.Messages.Count > 0)
            return;
        _senders.Remove(key.From);
        _context.Clock.Cancel(sender);
    }

    private sealed class Sender(PeerId id, TimeSpan since)
    {
        public PeerId Id => id;

        public TimeSpan Since => since;

        public Dictionary<DurableId, IncomingMessage> Messages { get; } = [];

        /// <summary>The rest of the round of queries that is running.</summary>
        public Queue<DurableId> Unasked { get; set; } = [];

        public TimeSpan Pause { get; set; }
    }
}
