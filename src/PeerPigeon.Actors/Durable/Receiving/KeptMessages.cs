using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Keeps the incoming messages that have failed or expired, until their sender confirms that it has them too.</summary>
/// <remarks>
/// A sender that has lost its disk never confirms, so this may be the last copy, which an operator can retry or purge. A message that has no
/// outcome here returns to the inbox when its sender offers it again, or when the cause may have passed:
/// <list type="bullet">
/// <item>An unreadable message returns when the receivers change, because a new one may be able to deserialize it.</item>
/// <item>An expired message returns when this peer's clock is set back, because that clock may have been ahead.</item>
/// </list>
/// </remarks>
internal sealed class KeptMessages
{
    private const double ClockCheckGrowth = 1.1;

    private static readonly TimeSpan FirstClockCheck = TimeSpan.FromMinutes(1), SlowestClockCheck = TimeSpan.FromHours(12);

    private readonly QueueContext _context;
    private readonly IncomingTable _table;
    private readonly Dictionary<PeerIdentity, KeptSender> _senders = [];
    private readonly SenderOffers _offers = new();
    private readonly HashSet<PeerIdentity> _askedToResend = [];
    private long _checkedClockStep;      // QueueContext.ClockStep at the last check

    public KeptMessages(QueueContext context, IncomingTable table)
    {
        _context = context;
        _table = table;
        context.Members.PresenceChanged += OnPresenceChanged;
    }

    public IEnumerable<IncomingMessage> All => _senders.Values.SelectMany(sender => sender.Messages.Values);

    public IEnumerable<PeerId> Senders => _senders.Keys.Select(sender => sender.Id);

    public IEnumerable<BlockedTopic> Blocked => All.Where(IsUnreadable).Select(DescribeBlocked);

    public IncomingMessage? Find(ItemKey key) => _senders.GetValueOrDefault(key.From)?.Messages.GetValueOrDefault(key.Id);

    public IReadOnlyCollection<IncomingMessage> Of(PeerId sender) =>
        _senders.TryGetValue(sender, out KeptSender? found) ? found.Messages.Values : Array.Empty<IncomingMessage>();

    /// <summary>Since when a sender has had messages here; null if it has none.</summary>
    public MonotonicTime? SinceOf(PeerId sender) => _senders.GetValueOrDefault(sender)?.Since;

    /// <summary>Keeps a message that is not in the inbox.</summary>
    public void Add(IncomingMessage message, Outcome failure)
    {
        message.Failure = failure;
        _context.Journal.Save(message);
        Load(message);
    }

    /// <summary>Keeps a message whose row already records its failure.</summary>
    public void Load(IncomingMessage message)
    {
        ItemKey key = message.Key;
        if (!_senders.TryGetValue(key.From, out KeptSender? sender))
        {
            sender = new(_context, _table, key.From);
            _senders[key.From] = sender;
        }

        sender.Messages.Add(key.Id, message);
        _table.Quota.Count(key.From, key.To, message.Size);
        if (!sender.IsRoundDueSoon)
            sender.AskSoon();
        if (IsExpired(message) && !_context.Clock.IsRunning(this))
            ScheduleClockCheck(FirstClockCheck);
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
        _offers.Add(key);
        if (Find(key) is not { IsForPredecessor: false } message)
            return;
        if (!HasOutcome(message) && deadline > _context.Steady)
            Restore(message, deadline);
    }

    /// <summary>Takes a message that the receiver cannot read out of the inbox without an outcome, unless its sender is there to keep it.</summary>
    public bool TryAddUnreadable(IncomingMessage message, Outcome failure)
    {
        ItemKey key = message.Key;
        if (_offers.Covers(key))
            return false;
        _table.Remove(message);
        message.Attempts--;      // an attempt that could not read it does not count
        Add(message, failure);

        if (_context.Members.IsPresent(key.From))
            AskToResendOnce(key.From);
        return true;
    }

    /// <summary>Erases the messages whose outcome their sender knows.</summary>
    public void OnFinished(PeerId member, IEnumerable<DurableId> ids)
    {
        if (!_senders.TryGetValue(member, out KeptSender? sender))
            return;
        foreach (IncomingMessage message in ids.Select(sender.Messages.GetValueOrDefault).OfType<IncomingMessage>())
            End(message);
        sender.OnAnswered();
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
        IncomingMessage[] unreadable = [.. All.Where(message => IsUnreadable(message) && message.Deadline > _context.Steady)];
        foreach (IncomingMessage message in unreadable)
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
        if (!message.IsForPredecessor)
            return;
        foreach (PeerId custodian in message.Custodians.Where(_context.Members.IsPresent))
            _context.Send(custodian, new QueuePacket.Release(message.Key));
    }

    public void DeleteAllOf(PeerId sender) => Array.ForEach([.. Of(sender)], Delete);

    private static bool IsExpired(IncomingMessage message) => message.Failure!.State == QueueState.Expired;

    private bool HasOutcome(IncomingMessage message) => _context.Ledger.Get(message.Key.From, message.Key.Id) != QueueState.Waiting;

    private bool IsUnreadable(IncomingMessage message) => message.Failure!.Cause == RejectionCause.Content && !HasOutcome(message);

    private BlockedTopic DescribeBlocked(IncomingMessage message) => new(message.Topic, BlockedReason.Failing)
    {
        Waiting = 1,
        OldestAge = TimeSpan.FromMilliseconds(Math.Max(_context.Now - message.StoredAt, 0)),
        LastError = message.Failure!.Reason,
    };

    private void OnPresenceChanged(PeerId member)
    {
        _offers.Forget(member);
        _askedToResend.Remove(member);
        _senders.GetValueOrDefault(member)?.AskSoon();
    }

    // A sender's offers are forgotten when it appears in the member list, so it may have offered the message before that.
    private void AskToResendOnce(PeerId sender)
    {
        bool isFirstRequest = _askedToResend.Add(sender);
        if (isFirstRequest)
            _context.Send(sender, new QueuePacket.Resend());
    }

    private void ScheduleClockCheck(TimeSpan pause) => _context.Clock.Once(this, pause, () => CheckClock(pause));

    private void CheckClock(TimeSpan pause)
    {
        bool wasSetBack = _context.ClockStep < _checkedClockStep - ClockSteps.Tolerance;
        if (wasSetBack)
            RestoreUnexpired();
        _checkedClockStep = _context.ClockStep;
        if (All.Any(IsExpired))
            ScheduleClockCheck(pause < SlowestClockCheck ? pause * ClockCheckGrowth : pause);
    }

    private void RestoreUnexpired()
    {
        _checkedClockStep = _context.ClockStep;
        IncomingMessage[] unexpired = [.. All.Where(HasExpiredTooEarly)];
        foreach (IncomingMessage message in unexpired)
        {
            long steadyDeadline = message.Deadline - _checkedClockStep;
            Restore(message, steadyDeadline);
        }
    }

    // Both dates must lie ahead. If the sender's clock was ahead, the deadline has really passed, although the date in the id has not.
    private bool HasExpiredTooEarly(IncomingMessage message)
    {
        if (!IsExpired(message) || HasOutcome(message))
            return false;
        long expires = Math.Min(message.Deadline, message.Key.Id.Expires);
        return expires > _context.Now + ClockSteps.Tolerance;
    }

    private void Forget(IncomingMessage message)
    {
        ItemKey key = message.Key;
        KeptSender sender = _senders[key.From];
        sender.Messages.Remove(key.Id);
        _table.Quota.Count(key.From, key.To, -message.Size);
        if (sender.Messages.Count > 0)
            return;
        _senders.Remove(key.From);
        sender.Stop();
    }
}
