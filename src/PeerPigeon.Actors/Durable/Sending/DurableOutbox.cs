using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>
/// Takes this peer's messages to members from their first commit to their outcome, which a late receipt or a retry can still change.
/// </summary>
internal sealed class DurableOutbox
{
    public const string AddresseeRemoved = "its addressee has been removed from the network";
    public const string ClockAdvanced = "the clock of its sender has advanced by more than a year";
    public const string NoSubscriber = "its topic has no subscriber";
    public const string OwnCopyDamaged = "the sender's copy is damaged on its disk";

    // A message needs a moment to run.
    private const long DueTolerance = 2000;

    // A receiver takes the sequence number for the time of the call, unless the message says otherwise.
    private const long MaxSequenceLead = 50;

    public static readonly Outcome DamagedOwnCopy = Outcome.Unreadable with { Reason = OwnCopyDamaged };

    public static readonly MeshProtocol.Refused EarlierNotStored =
        new(MeshErrors.StoreFull, "an earlier call with this deduplication key could not be stored; try again");

    private readonly QueueContext _context;
    private readonly Forwarder _forwarder;
    private readonly HeldItems _held;
    private (long Time, ImmutableSortedDictionary<string, string> Headers) _lastCreation;

    public DurableOutbox(QueueContext context, AddressBook addresses, Forwarder forwarder, HeldItems held, OutgoingQuota quota)
    {
        _context = context;
        _forwarder = forwarder;
        _held = held;
        Ids = new(context);
        Table = new(context, quota);
        Window = new(context, Table, forwarder, new ScheduledMessages(context, this), Open, Expire);
        Successions = new(context, this, addresses);
        Table.Reader.SpilledRead += Window.OnSpilledRead;
        forwarder.Done += OnDone;
        forwarder.Damaged += item => Finish(FindOwn(item), DamagedOwnCopy);
    }

    /// <summary>Raised when a message has a new outcome.</summary>
    public event Action<OutgoingMessage>? Finished;

    public MessageIds Ids { get; }

    public OutgoingTable Table { get; }

    public OutboxWindow Window { get; }

    public Successions Successions { get; }

    /// <summary>Finds a message, also one that is only on the disk.</summary>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public OutgoingMessage? Find(DurableId id) => FindListed(id) ?? Table.Archive.Find(id) as OutgoingMessage;

    /// <summary>Finds finished work or an event that has left the log.</summary>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public IArchivable? FindRecord(DurableId id) => Table.Find(id) ?? Table.FanOuts.Find(id) ?? Table.Archive.Find(id);

    /// <summary>Finds a message that is not archived.</summary>
    public OutgoingMessage? FindListed(DurableId id) => Table.Find(id) ?? Table.Reader.Find(id) ?? Window.Lanes.Find(id);

    /// <summary>Takes over a message that an earlier version has stored as a document. Quotas do not apply to it.</summary>
    public void Adopt(PeerId to, string publicKey, MessageContent content, Action onRefused)
    {
        OutgoingMessage message = Adopted(to, content.MessageId, content.Payload.Topic);
        message.PublicKey = publicKey;
        byte[] body = _context.Cipher.Seal(message.Key, publicKey, content.Encode(_context));
        message.Size = body.Length + QueueQuota.Overhead;
        Table.Add(message);
        _context.Journal.Add(message, body, _ =>
        {
            Table.Delete(message);
            onRefused();
        });
        SendWhenStored(message, isOld: true);
    }

    /// <summary>Takes over the failure of such a message.</summary>
    public void Adopt(PeerId to, DurableId id, Outcome outcome)
    {
        OutgoingMessage message = Adopted(to, id, topic: "");
        Table.Add(message);
        Finish(message, outcome);
    }

    /// <returns>Null if it is damaged.</returns>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public MessageContent? Open(OutgoingMessage message)
    {
        if (message.Parent is { } parent)
            return Open(parent) is { } shared ? shared with { After = message.After } : null;
        return MessageContent.Read(_context.Cipher.Open(message.Key, _context.Journal.ReadBody(message.Row), message.PublicKey));
    }

    /// <inheritdoc cref="Open(OutgoingMessage)" />
    public MessageContent? Open(FanOut fanOut) =>
        MessageContent.Read(_context.Cipher.Open(fanOut.Key, _context.Journal.ReadBody(fanOut.Row), _context.Mesh.Ports.Key!.PublicKey));

    /// <summary>Withdraws a waiting message, which frees its deduplication key.</summary>
    public void Cancel(OutgoingMessage message)
    {
        if (message.State != QueueState.Waiting)
            return;
        if (!message.IsScheduled)
            _held.AddNotice(message.Key with { Kind = ItemKind.Cancellation }, message.PublicKey, [], CopiesEndAt(message) - _context.ClockStep);
        Finish(message, message.Outcome with { State = QueueState.Cancelled });
        Table.FreeKey(message);
    }

    /// <summary>Sends a failed message again. The quota already counts it.</summary>
    /// <param name="lifetime">Its new lifetime; null for its former one.</param>
    /// <exception cref="MeshException">It is damaged, its addressee is gone, or the disk fails.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public void Retry(OutgoingMessage message, long? lifetime)
    {
        To to = message.To;
        string publicKey = message.PublicKey;
        if (to.MemberId is { } former && message.Name.Length > 0)
        {
            (PeerId Id, string Key) addressee = _context.IsRemoved(former)
                ? Successions.Resolve(To.Name(message.Name), acceptsChange: false)
                : Successions.FindAccepted(message) ?? (former, publicKey);
            to = addressee.Id;
            publicKey = addressee.Key;
        }

        RequireSubscriber(to, message.Topic);
        RequireRoom(to, size: 0);
        MessageContent content = Open(message) ?? throw Damaged(message.MessageId);
        Resend(message, (to, publicKey), content, lifetime ?? message.Lifetime);
    }

    /// <summary>Seals a failed or a due message again, and makes it wait behind the others.</summary>
    public void Resend(OutgoingMessage message, (To To, string Key) addressee, MessageContent content, long lifetime)
    {
        (To to, string publicKey) = addressee;
        DurableId id = NextId(to, lifetime);
        byte[] body = message.Parent is null ? Seal(to, publicKey, id, content with { After = LastWaiting(to) }) : [];
        if (body.Length > 0)
            _context.Journal.Add(message, body, onRefused: null);

        Requeue(message, addressee, id, content, body.Length, dueAt: 0);
    }

    /// <summary>Makes a failed message wait again, behind the others and under a new id.</summary>
    /// <remarks>Add its new body to the journal first, because that may start another transaction, which the new head must share.</remarks>
    /// <param name="addressee">Its addressee, and the key for which it is sealed.</param>
    /// <param name="id">The id under which it travels now.</param>
    /// <param name="bodyBytes">The size of its own body; 0 for the part of a fan-out.</param>
    /// <param name="dueAt">See <see cref="OutgoingMessage.DueAt"/>.</param>
    public void Requeue(OutgoingMessage message, (To To, string Key) addressee, DurableId id, MessageContent content, int bodyBytes, long dueAt)
    {
        DurableId? after = LastWaiting(addressee.To);
        Table.Update(message, () =>
        {
            message.Id = id;
            message.Outcome = new(QueueState.Waiting);
            message.MaxAttempts = content.MaxAttempts;
            message.After = after;
            message.Terms = content.Terms | (message.Terms & (DeliveryTerms.ById | DeliveryTerms.ByName));
            message.To = addressee.To;
            message.PublicKey = addressee.Key;
            message.Size = bodyBytes + QueueQuota.Overhead;
            message.EnqueuedAt = _context.Now;
            message.FinishedAt = 0;
            message.Extension = 0;
            message.DueAt = dueAt;
        });
        SendWhenStored(message, isOld: false);
    }

    /// <summary>Returns an action that makes a message fail as it has now, for when the disk refuses its revival.</summary>
    public Action UndoOf(OutgoingMessage failed)
    {
        var before = new
        {
            failed.Id, failed.To, failed.PublicKey, failed.Outcome, failed.Size, failed.EnqueuedAt, failed.FinishedAt, failed.Terms,
        };
        return () =>
        {
            if (failed.State == QueueState.Waiting)
                Table.Update(failed, Restore);
        };

        void Restore()
        {
            failed.Id = before.Id;
            failed.To = before.To;
            failed.PublicKey = before.PublicKey;
            failed.Outcome = before.Outcome;
            failed.Size = before.Size;
            failed.EnqueuedAt = before.EnqueuedAt;
            failed.FinishedAt = before.FinishedAt;
            failed.Terms = before.Terms;
        }
    }

    /// <summary>Makes a waiting message or a dead letter wait for another machine, under the same id.</summary>
    /// <returns>False if it is damaged.</returns>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public bool TryReaddress(OutgoingMessage message, (PeerId Id, string Key) addressee)
    {
        if (Open(message) is not { } content)
            return false;
        if (message.Item is { } item)
            _forwarder.Remove(item, releases: true);
        Window.Release(message);
        DurableId? after = LastWaiting(addressee.Id) is { } last && DurableId.BySequence.Compare(last, message.Id) < 0 ? last : null;
        if (message.Parent is null)
        {
            ItemKey key = message.Key with { To = addressee.Id };
            byte[] body = _context.Cipher.Seal(key, addressee.Key, (content with { After = after }).Encode(_context));
            _context.Journal.Add(message, body, onRefused: null);
        }

        // Otherwise this peer would tell a restarted addressee that the message has finished.
        if (HasFinished(message.Id))
            _context.Ledger.Set(OutcomeLedger.Own, addressee.Id, message.Id.Origin, QueueState.Waiting, keepUntil: 0);
        Table.Update(message, () =>
        {
            message.To = addressee.Id;
            message.PublicKey = addressee.Key;
            message.After = after;
            message.Item = null;
            message.Outcome = new(QueueState.Waiting);
            message.FinishedAt = 0;
        });
        SendWhenStored(message, isOld: false);
        return true;
    }

    public void OnReceipt(ItemKey receipt, DurableId messageId, Outcome outcome)
    {
        bool isHandled = outcome.State == QueueState.Handled;
        OutgoingMessage? message = Table.FanOuts.Find(messageId) switch
        {
            null => FindForOutcome(messageId),
            { } fanOut => Table.Reader.FindPart(fanOut, receipt.From),
        };
        if (message is null)
        {
            if (isHandled && _context.Ledger.WasSentTo(messageId, receipt.From))
                _context.Ledger.Set(OutcomeLedger.Own, receipt.From, messageId.Origin, outcome.State, keepUntil: 0);
        }
        else if (AcceptsReceipt(message, receipt, isHandled))
        {
            Finish(message, outcome);
        }
    }

    private bool AcceptsReceipt(OutgoingMessage message, ItemKey receipt, bool isHandled)
    {
        if (message.IsWork || message.Key.To == receipt.From)
            return isHandled || message.Id == receipt.Id;
        return isHandled
            && _context.FindFormer(receipt.From) is { IsReplaced: true } former
            && former.Name == _context.Members.NameOf(message.Key.To);
    }

    public void OnProgress(PeerId member, QueuePacket.Progress progress)
    {
        if (FindListed(progress.Id) is { State: QueueState.Waiting } message && message.Key == new ItemKey(_context.Self, member, progress.Id))
            Note(message, progress.Attempts, progress.Reason);
    }

    /// <summary>Records the attempts of a waiting message.</summary>
    public void Note(OutgoingMessage message, int attempts, string reason)
    {
        message.Outcome = new(QueueState.Waiting, attempts, reason);
        _context.Journal.Save(message);
    }

    /// <summary>Whether the message that travels under this id is known to have finished.</summary>
    public bool HasFinished(DurableId id) => _context.Ledger.Get(OutcomeLedger.Own, id) != QueueState.Waiting;

    /// <summary>Tells a custodian which of its copies are no longer needed, once their outcomes are on the disk.</summary>
    public void OnCustodianQuery(PeerId custodian, QueuePacket.Query query, QueueSessions.Channel? channel)
    {
        if (_context.Journal.Fault is not null)
            return;
        QueuePacket.Finished answer = new([.. query.Ids.Where(IsReleased)]) { Addressee = query.Addressee };
        _context.Journal.AfterCommit(() => _context.Send(custodian, answer, channel));
    }

    public void Finish(OutgoingMessage? message, Outcome outcome)
    {
        if (message is null)
            return;
        bool becomesHandled = outcome.State == QueueState.Handled && message.State != QueueState.Handled;
        bool isDiscarded = outcome.State == QueueState.Cancelled && message.IsFailed;
        if (message.State != QueueState.Waiting && !becomesHandled && !isDiscarded)
            return;

        // Custodians and the addressee may have good copies of a damaged message, so they must not learn that it has finished.
        bool isDamaged = outcome.Reason == OwnCopyDamaged;
        if (message.Item is { } item)
            _forwarder.Remove(item, releases: outcome.State != QueueState.Expired && !isDamaged);
        Window.Release(message);

        // Work has no custodians that could ask about it until it expires.
        long keepUntil = (message.IsWork ? _context.Now : CopiesEndAt(message)) + DurableId.Retention;
        if (!isDamaged)
        {
            DurableId[] ids = message.Id == message.MessageId ? [message.Id] : [message.Id, message.MessageId];
            foreach (DurableId id in ids)
                _context.Ledger.Set(OutcomeLedger.Own, message.To.MemberId ?? default, id.Origin, outcome.State, keepUntil);
        }

        Table.Update(message, () =>
        {
            message.Parent?.FinishedAt = _context.Now;
            message.Outcome = outcome.Attempts > 0 ? outcome : outcome with { Attempts = message.Outcome.Attempts };
            message.FinishedAt = _context.Now;
            message.Item = null;
        });
        if (message.Parent is { State: not QueueState.Waiting } whole)
        {
            _context.Ledger.Set(OutcomeLedger.Own, addressee: default, whole.Id.Origin, whole.State, keepUntil);
            _context.Journal.Save(whole);
        }

        Finished?.Invoke(message);
    }

    public void Expire(OutgoingMessage message) => Finish(message, MessageTimes.Expire(message.Outcome, age: _context.Now - message.EnqueuedAt));

    public static MeshException Damaged(DurableId id) => new(MeshErrors.BadContent, $"the content of message {id} is damaged on the disk; purge it");

    public static MeshProtocol.Refused NotStored(string error) => new(MeshErrors.StoreFull, $"the durable message was not enqueued: {error}");

    /// <returns>0 if the call has no deduplication key.</returns>
    public static UInt128 HashOf(string addressee, Enqueue call) =>
        call.Options.DeduplicationKey is { } key ? HashOf(addressee, call.Payload.Topic, key) : 0;

    /// <inheritdoc cref="HashOf(string, Enqueue)" />
    public static UInt128 HashOf(string addressee, string topic, string key) =>
        BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{addressee}\n{Topics.Normalize(topic)}\n{key}")));

    /// <returns>See <see cref="OutgoingMessage.DueAt"/>.</returns>
    /// <exception cref="MeshException">The options contradict each other, or the message would expire first.</exception>
    public long DueTimeOf(Enqueue call, bool isWork)
    {
        if (Scheduling.FindConflict(call.Options, isWork) is { } conflict)
            throw new MeshException(MeshErrors.BadContent, conflict);
        long dueAt = Scheduling.DueTimeOf(call.Options, _context.Now);
        long expires = Math.Min(_context.Now + call.Lifetime, DurableId.Never);
        if (dueAt == 0 || dueAt + DueTolerance <= expires)
            return dueAt;
        throw new MeshException(
            MeshErrors.BadContent,
            $"NotBefore is {call.Options.NotBefore:u}, but the message expires at {DateTimeOffset.FromUnixTimeMilliseconds(expires):u}; "
            + "its lifetime counts from now, so make it end at least two seconds after the due time");
    }

    /// <param name="messageId">The id that applications see.</param>
    /// <param name="call">Has the payload and the options.</param>
    /// <param name="dueAt">The result of <see cref="DueTimeOf"/>.</param>
    /// <param name="isInLog">Whether it is work or an event, whose entry has the time of the call.</param>
    public MessageContent ContentOf(DurableId messageId, Enqueue call, long dueAt, bool isInLog = false)
    {
        bool cancels = call.Options.CancelOnWorkTimeout != false;
        TopicPayload payload = cancels ? call.Payload : MessageMetadata.WithoutTimeLimit(call.Payload);
        if (dueAt > 0)
            payload = MessageMetadata.CreatedAt(payload, DateTimeOffset.FromUnixTimeMilliseconds(dueAt));
        else if (!isInLog && messageId.Sequence - _context.Now > MaxSequenceLead)
            payload = payload with { Headers = AddCreation(payload.Headers) };
        return new(messageId, _context.View.Status.Name, payload)
        {
            MaxAttempts = call.Options.MaxAttempts ?? 0, IsStrict = call.Options.StrictOrder,
        };
    }

    /// <summary>Answers a repeated call once the earlier one is on the disk.</summary>
    /// <param name="find">Describes the earlier message, or returns null if the disk has refused it.</param>
    /// <param name="reply">Gets the answer.</param>
    public void ReplyWithDuplicate(Func<EnqueuedMessage?> find, Action<object> reply) =>
        _context.Journal.AfterCommit(() => reply(find() is { } earlier ? earlier with { IsDuplicate = true } : EarlierNotStored));

    public DurableId NextId(To to, long lifetime) => Ids.Next(to, lifetime, _context.Now);

    /// <summary>The message that a new one to this addressee must follow.</summary>
    public DurableId? LastWaiting(To to) => Window.Lanes.Latest(to, Table.Addressees.GetValueOrDefault(to)?.Waiting.Max?.Id);

    /// <exception cref="MeshException">The disk fails, or there is no room for so many more bytes.</exception>
    public void RequireRoom(To to, long size, DurableId? revived = null)
    {
        _context.RequireDisk();
        if (size > 0)
            Table.Quota.MakeRoom(to, size, revived is null ? [] : [revived]);
    }

    public void SendWhenStored(OutgoingMessage message, bool isOld)
    {
        DurableId id = message.Id;
        _context.Journal.AfterCommit(() =>
        {
            if (message is { State: QueueState.Waiting, Item: null } && message.Id == id && Table.Find(message.MessageId) == message)
                Window.Send(message, isOld);
        });
    }

    public byte[] Seal(To to, string publicKey, DurableId id, MessageContent content) =>
        _context.Cipher.Seal(new ItemKey(_context.Self, to.MemberId ?? _context.Self, id), publicKey, content.Encode(_context));

    public byte[] Seal(FanOut fanOut, MessageContent content) =>
        _context.Cipher.Seal(fanOut.Key, _context.Mesh.Ports.Key!.PublicKey, content.Encode(_context));

    /// <summary>Stores and sends new parts of a fan-out that this transaction also stores.</summary>
    public void AddParts(params ReadOnlySpan<OutgoingMessage> parts)
    {
        foreach (OutgoingMessage part in parts)
        {
            Table.Add(part);
            _context.Journal.Save(part);
            SendWhenStored(part, isOld: false);
        }
    }

    public void RequireSubscriber(To to, string topic)
    {
        if (to.MemberId is { } id && _context.Managed?.Access.DenyAddressee(id, topic) is { } denied)
            throw denied;
    }

    // The messages of a burst that have no other headers share one instance.
    private ImmutableSortedDictionary<string, string> AddCreation(ImmutableSortedDictionary<string, string> headers)
    {
        long now = _context.Now;
        if (headers.IsEmpty && _lastCreation.Time == now)
            return _lastCreation.Headers;
        ImmutableSortedDictionary<string, string> added = MessageMetadata.AddCreation(headers, DateTimeOffset.FromUnixTimeMilliseconds(now));
        if (headers.IsEmpty)
            _lastCreation = (now, added);
        return added;
    }

    // This clock alone must not expire a copy, and a successor may still need the copy of a removed addressee's dead letter.
    private bool IsReleased(DurableId id) => _context.Ledger.Get(OutcomeLedger.Own, id) switch
    {
        QueueState.Waiting or QueueState.Expired => false,
        QueueState.Dead => FindListed(id) is not ({ State: QueueState.Waiting } or { Outcome.Reason: AddresseeRemoved }),
        _ => true,
    };

    // No member keeps a copy for longer than the longest lifetime, unless this peer offers it again.
    private long CopiesEndAt(OutgoingMessage message) =>
        message.Id.Expires == DurableId.Never ? _context.Now + DurableId.MaxRetention : _context.ExpiryOf(message.Expires);

    private OutgoingMessage Adopted(PeerId to, DurableId id, string topic)
    {
        Ids.Observe(id.Sequence);
        return new(_context.Journal.NewRow(), id, to, topic)
        {
            From = _context.Self, EnqueuedAt = Math.Min(id.Sequence, id.Expires), Name = _context.Members.NameOf(to) ?? "",
        };
    }

    // Repeated receipts are common, and cannot change a handled message, so they do not search the archive.
    private OutgoingMessage? FindForOutcome(DurableId id) => FindListed(id)
        ?? (_context.Ledger.Get(OutcomeLedger.Own, id) == QueueState.Handled ? null : Table.Archive.Find(id) as OutgoingMessage);

    // A transfer may still have a spilled item whose message has since been retried under another id.
    private OutgoingMessage? FindOwn(QueueItem item)
    {
        bool isOwn = item.Key.From == _context.Self && item.Key.Kind != ItemKind.Receipt;
        if (!isOwn || FindForOutcome(item.Key.Id) is not { } message)
            return null;
        return item.Key.IsNotice || message.Id == item.Key.Id ? message : null;
    }

    private void OnDone(QueueItem item, QueueState state)
    {
        if (!item.Key.IsNotice || state == QueueState.Handled)
        {
            QueueState finalState = state == QueueState.Waiting ? QueueState.Rejected : state;
            Finish(FindOwn(item), new Outcome(finalState, Attempts: state == QueueState.Handled ? 1 : 0));
        }
    }
}
