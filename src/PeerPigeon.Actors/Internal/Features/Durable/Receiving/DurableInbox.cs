using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Stores the messages for this peer, recognizes repeated copies, and records and reports each outcome.</summary>
internal sealed class DurableInbox
{
    private const int MaxCustodians = 8, MinBytesPerSecond = 8000;

    // A full disk still takes this much at a time from its reserve, so that the device can still receive a command to clean up.
    private const int ReserveBytes = 64 * 1024;

    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(5), GapTimeout = TimeSpan.FromMinutes(10);

    private readonly QueueContext _context;
    private readonly HeldItems _held;
    private readonly Receivers _receivers;
    private readonly Dictionary<ItemKey, IncomingMessage> _messages = [];
    private readonly Dictionary<PeerIdentity, SenderInbox> _senders = [];
    private readonly TwoGenerationDictionary<PeerIdentity, Source> _sources = new(4096);
    private readonly TwoGenerationDictionary<ItemKey, TimeSpan> _gaps = new(4096);

    // Only a write shows whether a full disk has room again. Keeping the content saves its transfer for each attempt.
    private readonly TwoGenerationDictionary<ItemKey, ReadOnlyMemory<byte>> _refused = new(2);
    private long _reserveBytes;

    public DurableInbox(QueueContext context, HeldItems held, Receivers receivers, Func<To, string> describe)
    {
        (_context, _held, _receivers, Quota) = (context, held, receivers, new(context.Settings, describe));
        receivers.Changed += () => ForEachSender(sender => sender.OnReceiversChanged());
    }

    /// <summary>Raised when the outcome of a message is on the disk.</summary>
    public event Action<ItemKey>? Finished;

    public QueueQuota Quota { get; }

    public DepthCounter Depths { get; } = new();

    public IncomingMessage? Find(ItemKey key) => _messages.GetValueOrDefault(key);

    public QueueState OutcomeOf(ItemKey key) => _context.Ledger.Get(key.From, key.Id);

    /// <summary>Whether a message is here, or has been here.</summary>
    public bool Knows(ItemKey key) => _messages.ContainsKey(key) || OutcomeOf(key) != QueueState.Waiting;

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        IncomingMessage message = IncomingMessage.Read(row, ref fields);
        if (fields.HasFailed || message.Key.To != _context.Self || _messages.ContainsKey(message.Key))
            return false;
        message.Deadline = _context.Reload(message.Deadline, message.Key.Id.Expires);
        Track(message).IsUnconfirmed = true;
        return true;
    }

    public void Start()
    {
        foreach (IncomingMessage cancelled in _messages.Values.Where(message => message.IsCancelled).ToArray())
            Finish(cancelled, QueueState.Cancelled);
        if (_senders.Count > 0)
            _context.WhenSettled(() => ForEachSender(sender => sender.Confirm()));
    }

    /// <param name="member">The sender, or a custodian.</param>
    /// <param name="offer">The offer.</param>
    /// <param name="deadline">When it expires in <see cref="QueueContext.Steady"/> time, according to that member.</param>
    public OfferAnswer OnOffer(PeerId member, QueuePacket.Offer offer, long deadline)
    {
        (ItemKey key, bool isDirect) = (offer.Key, member == offer.Key.From);
        if (Find(key) is { } known)
            OnRepeated(known, member, deadline);
        if (Knows(key))
            return OfferAnswer.Stored;

        // A custodian could lie about the time that is left, so without the sender, this peer's own clock decides.
        deadline = isDirect ? deadline : ExpiryOf(key) - _context.ClockStep;
        if (deadline <= _context.Steady)
            return OfferAnswer.Skipped;
        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        if (!TryBecomeSource(member, key.From, size))
            return OfferAnswer.Later;
        if (!Quota.Allows(key.From, key.To, size))
            return OfferAnswer.Full;
        ReadOnlyMemory<byte> body = offer.Body;
        if (body.IsEmpty && !_refused.Remove(key, out body))
            return OfferAnswer.Wanted;
        if (MessageContent.Read(_context.Cipher.Open(key, body)) is not { } content)
        {
            _context.Warn(key.Id, $"the copy from {_context.View.LabelOf(member)} cannot be decrypted, or is malformed");
            return OfferAnswer.Done;
        }

        if (!_context.Mesh.HasState)
        {
            Record(key, QueueState.Rejected, deadline);
            Outcome outcome = new(QueueState.Rejected, Cause: RejectionCause.NoState);
            SendReceipt(key, content.MessageId, ItemCipher.PublicKeyOf(body), outcome, deadline);
        }
        else if (isDirect || !HasGap(key, content.After))
        {
            byte[] copy = body.ToArray();
            Action? onRefused = copy.Length > ReserveBytes ? () => _refused.Set(key, copy) : null;
            Add(key, content, copy, deadline, onRefused).Custodians = isDirect ? [] : [member];
            _sources.Set(key.From, new(member, _context.Clock.Monotonic, Bytes: 0));
        }

        return Knows(key) ? OfferAnswer.Stored : OfferAnswer.Later;
    }

    /// <summary>The answer to an offer of a message or a cancellation, once its commit has ended.</summary>
    public (OfferAnswer, QueueState) Confirm(PeerId member, ItemKey key, OfferAnswer result) => OutcomeOf(key) switch
    {
        var state when key.IsNotice => (OfferAnswer.Done, state),
        _ when _messages.ContainsKey(key) => (OfferAnswer.Stored, default),
        QueueState.Waiting => result == OfferAnswer.Done ? (result, QueueState.Rejected) : (OfferAnswer.Full, default),

        // The receipt, which has the details, is on its way.
        _ when member == key.From && _held.Contains(ReceiptOf(key)) => (OfferAnswer.Stored, default),
        var state => (OfferAnswer.Done, state),
    };

    /// <param name="key">The message.</param>
    /// <param name="content">Its content.</param>
    /// <param name="body">The same, encrypted.</param>
    /// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
    /// <param name="onRefused">Called if the disk refuses it.</param>
    public IncomingMessage Add(ItemKey key, MessageContent content, byte[] body, long deadline, Action? onRefused)
    {
        IncomingMessage message = new(_context.Journal.NewRow(), key, content.Payload.Topic, body.Length + QueueQuota.Overhead)
        {
            IsStrict = content.IsStrict, StoredAt = _context.Now, Deadline = deadline,

            // It must not be kept while an earlier message could still be refused.
            UsesReserve = _context.Journal is { IsFull: true, HasNewMessages: false } && _reserveBytes + body.Length <= ReserveBytes,
        };
        Track(message);
        _context.Journal.Add(message, body, message.UsesReserve ? null : _ =>
        {
            Remove(message);
            onRefused?.Invoke();
        });
        return message;
    }

    public void OnCancellation(ItemKey cancellation)
    {
        ItemKey key = cancellation with { Kind = ItemKind.Message };
        if (Find(key) is not { } message)
        {
            if (!Knows(key))
                Record(key, QueueState.Cancelled, deadline: _context.Steady);
        }
        else if (_senders[key.From].IsRunning(message))
        {
            message.IsCancelled = true;
            _context.Journal.Save(message);
        }
        else
        {
            Finish(message, QueueState.Cancelled);
        }
    }

    /// <summary>The sender does not wait for these messages any more.</summary>
    public void OnFinished(PeerId sender, QueuePacket.Finished finished)
    {
        if (_senders.GetValueOrDefault(sender) is not { IsUnconfirmed: true } inbox)
            return;
        int before = inbox.Messages.Count;
        foreach (IncomingMessage message in finished.Ids.Select(id => Find(new(sender, _context.Self, id))).OfType<IncomingMessage>())
            Finish(message, QueueState.Cancelled);
        inbox.OnConfirmed(hasDropped: inbox.Messages.Count < before);
    }

    public void Finish(IncomingMessage message, QueueState state)
    {
        Remove(message);
        Record(message.Key, state, message.Deadline);
        _context.Journal.AfterCommit(() =>
        {
            foreach (PeerId custodian in message.Custodians.Where(_context.Members.IsPresent))
                _context.Send(custodian, new QueuePacket.Release(message.Key));
            Finished?.Invoke(message.Key);
        });
    }

    /// <summary>Remembers an outcome for as long as a copy could be accepted, by either clock.</summary>
    public void Record(ItemKey key, QueueState state, long deadline) =>
        _context.Ledger.Set(key.From, key.To, key.Id, state, Math.Max(deadline + _context.ClockStep, ExpiryOf(key)) + DurableId.Retention);

    /// <summary>Remembers the outcome of work for a week. Only its sender can repeat it, and could as well assign it to another worker.</summary>
    public void RecordWork(ItemKey key, QueueState state) => _context.Ledger.Set(key.From, key.To, key.Id, state, _context.Now + DurableId.Retention);

    public void SendReceipt(ItemKey key, DurableId messageId, string senderKey, Outcome outcome, long deadline)
    {
        var content = new ArrayBufferWriter<byte>();
        messageId.Write(content);
        outcome.Write(content);
        _held.AddNotice(ReceiptOf(key), senderKey, content.WrittenSpan, deadline + DurableId.Retention, expectsMore: _senders.ContainsKey(key.From));
    }

    /// <summary>Drops a message without an outcome, so that another copy would be accepted.</summary>
    public void Remove(IncomingMessage message)
    {
        if (message.IsRemoved)
            return;
        message.IsRemoved = true;
        _messages.Remove(message.Key);
        Count(message, -1);
        _context.SteadyDeadlines.Cancel(message.Timer);
        _context.Journal.Delete(message.Row, hasBody: true);
        SenderInbox sender = _senders[message.Key.From];
        sender.Remove(message);
        if (sender.Messages.Count == 0)
            _senders.Remove(message.Key.From);
    }

    /// <summary>Drops a message that its sender believes to be stored here, and asks for it again.</summary>
    public void Discard(IncomingMessage message)
    {
        Remove(message);
        if (_context.Members.IsPresent(message.Key.From))
            _context.Send(message.Key.From, new QueuePacket.Resend());
    }

    public void DropFrom(PeerId sender)
    {
        if (_senders.GetValueOrDefault(sender)?.Messages.ToArray() is not [var first, .. var others])
            return;
        Array.ForEach(others, Remove);
        Discard(first);
    }

    public void OnRosterChanged(Func<PeerId, bool> isRemoved)
    {
        foreach (IncomingMessage message in _messages.Values.Where(message => isRemoved(message.Key.From)).ToArray())
        {
            _context.Warn(message.Key.Id, $"its sender {message.Key.From} has been removed from the network");
            Remove(message);
        }

        ForEachSender(sender => sender.Wake());
    }

    public void End() => ForEachSender(sender => sender.Abandon());

    private static ItemKey ReceiptOf(ItemKey message) => new(message.To, message.From, message.Id, ItemKind.Receipt);

    private long ExpiryOf(ItemKey key) => Math.Min(key.Id.Expires, _context.Now + DurableId.MaxRetention);

    private void OnRepeated(IncomingMessage message, PeerId member, long deadline)
    {
        if (member != message.Key.From)
        {
            if (message.Custodians.Length < MaxCustodians && !message.Custodians.Contains(member))
                message.Custodians = message.Custodians.Add(member);
            return;
        }

        // The sender's clock decides when the sender is there to report it. Smaller differences are transit time.
        if (message.IsDocument || Math.Abs(message.Deadline - deadline) > SourceTimeout.TotalMilliseconds)
        {
            (message.IsDocument, message.Deadline) = (false, deadline);
            Schedule(message);
            _context.Journal.Save(message);
        }

        if (message.Reason.Length > 0)
            _senders[member].Report(message);
    }

    // One member at a time sends a sender's messages, because its custodians all notice at once that this peer is back.
    private bool TryBecomeSource(PeerId member, PeerId sender, int bytes)
    {
        TimeSpan now = _context.Clock.Monotonic;
        if (!_sources.TryGetValue(sender, out Source? source) || source.Member != member)
        {
            if (source?.Until > now && member != sender && _context.Members.IsPresent(source.Member))
                return false;
            source = new(member, now, Bytes: 0);
        }

        _sources.Set(sender, source with { Bytes = Math.Max(source.Bytes, bytes) });
        return true;
    }

    // A custodian may lack an earlier message. If no member supplies it, losing the order is better than losing the later messages too.
    private bool HasGap(ItemKey key, DurableId? after)
    {
        if (after is null || after.Expires <= _context.Now || Knows(key with { Id = after }))
            return false;
        if (!_gaps.TryGetValue(key, out TimeSpan since))
            _gaps.Set(key, since = _context.Clock.Monotonic);
        if (_context.Clock.Monotonic - since < GapTimeout)
            return true;
        _context.Warn(after, $"no member has supplied it while its sender {key.From} is away, so later messages go ahead");
        return false;
    }

    private SenderInbox Track(IncomingMessage message)
    {
        _messages.Add(message.Key, message);
        Count(message, 1);
        Schedule(message);
        if (!_senders.TryGetValue(message.Key.From, out SenderInbox? sender))
            _senders[message.Key.From] = sender = new(_context, this, _receivers, message.Key.From);
        sender.Add(message);
        return sender;
    }

    private void Schedule(IncomingMessage message)
    {
        _context.SteadyDeadlines.Cancel(message.Timer);
        message.Timer = _context.SteadyDeadlines.Add(message.Deadline, () => Remove(message));
    }

    private void Count(IncomingMessage message, int sign)
    {
        _reserveBytes += message.UsesReserve ? sign * message.Size : 0;
        Quota.Count(message.Key.From, message.Key.To, sign * message.Size);
        Depths.Count(message.Key.From, message.Row, message.StoredAt, sign * message.Size);
    }

    private void ForEachSender(Action<SenderInbox> then) => Array.ForEach([.. _senders.Values], then);

    /// <summary>
    /// The member that is transferring a sender's messages, when it began or last supplied one, and the largest that it has offered since.
    /// </summary>
    private sealed record Source(PeerId Member, TimeSpan Since, int Bytes)
    {
        public TimeSpan Until => Since + SourceTimeout + TimeSpan.FromSeconds((double)Math.Min(Bytes, SessionMessage.MaxBytes) / MinBytesPerSecond);
    }
}
