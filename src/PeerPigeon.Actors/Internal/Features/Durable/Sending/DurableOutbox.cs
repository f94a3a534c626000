using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Takes this peer's messages from enqueueing to their outcome, which only a late receipt can still change.</summary>
internal sealed class DurableOutbox
{
    public const string AddresseeRemoved = "its addressee has been removed from the network";
    public const string ClockAdvanced = "the clock of its sender has advanced by more than a year";

    // Receipts that have waited for this peer at other members get this long to arrive, before a loaded message counts as expired.
    private const long ReceiptGrace = 30_000;

    private readonly QueueContext _context;
    private readonly AddressBook _addresses;
    private readonly Forwarder _forwarder;
    private readonly HeldItems _held;
    private readonly MessageIds _ids;
    private readonly List<OutgoingMessage> _loaded = [];
    private readonly Dictionary<string, string> _texts = new(StringComparer.Ordinal);

    public DurableOutbox(QueueContext context, AddressBook addresses, Forwarder forwarder, HeldItems held, Func<To, string> describe)
    {
        (_context, _addresses, _forwarder, _held, _ids, Table) = (context, addresses, forwarder, held, new(context), new(context, describe));
        forwarder.Done += OnDone;
        forwarder.Damaged += item => Finish(FindOwn(item), Outcome.Unreadable);
    }

    /// <summary>Raised when a message is on the disk and waits to be sent, with whether it is from an earlier run.</summary>
    public event Action<OutgoingMessage, bool>? Added;

    /// <summary>Raised when a message has a new outcome.</summary>
    public event Action<OutgoingMessage>? Finished;

    public OutgoingTable Table { get; }

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        if (OutgoingMessage.Read(row, ref fields, text => _texts.TryAdd(text, text) ? text : _texts[text]) is not { } message)
            return false;
        _loaded.Add(message);
        return true;
    }

    public void Start()
    {
        // The messages of a former key cannot be sent. They are kept, in case that key returns.
        foreach (OutgoingMessage foreign in _loaded.Where(message => message.From != _context.Self))
        {
            if (foreign.HasBody)
                _context.Warn(foreign.MessageId, $"it was enqueued by peer {foreign.From}; start with the key of that peer to send it");
            _context.Deadlines.Add(foreign.Id.RetainedUntil, () => _context.Journal.Delete(foreign.Row, foreign.HasBody));
        }

        foreach (OutgoingMessage message in _loaded.Where(message => message.From == _context.Self)
            .OrderBy(message => message.FinishedAt).ThenBy(message => message, OutgoingMessage.InOrder))
        {
            _ids.Observe(message.Id);
            Table.Add(message);
            if (message.State == QueueState.Waiting)
                Send(message, isOld: true);
        }

        _loaded.Clear();
        _loaded.TrimExcess();
        _texts.Clear();
    }

    /// <exception cref="MeshException">The addressee cannot be resolved, or there is no room.</exception>
    public void Enqueue(Enqueue call, Action<object> reply)
    {
        CallOptions options = call.Options;
        (To to, string publicKey) = (call.To, _context.Mesh.Ports.Key!.PublicKey);
        _context.Managed?.Access.Require(Permission.Publish, call.Payload.Topic);
        if (to.IsSingle)
            (to, publicKey) = _addresses.Resolve(to, options.AcceptChangedId);
        RequireSubscriber(to, call.Payload.Topic);
        UInt128 keyHash = options.DeduplicationKey is { } key ? HashOf(to, call.Payload.Topic, key) : 0;
        if (Table.FindByKey(keyHash) is { } earlier)
        {
            _context.Journal.AfterCommit(() => reply(Table.Find(earlier.MessageId) == earlier
                ? Describe(earlier) with { IsDuplicate = true }
                : new MeshProtocol.Refused(MeshErrors.StoreFull, "an earlier call with this deduplication key could not be stored; try again")));
            return;
        }

        if (keyHash != 0 && Table.Keys >= _context.Settings.QueueBytes / QueueQuota.Overhead)
        {
            throw new MeshException(
                MeshErrors.StoreFull,
                $"{Table.Keys} deduplication keys are remembered, which is the limit of one for every {QueueQuota.Overhead} bytes of "
                + "storage.queue-bytes; raise it, or wait until keys end, 24 hours after their messages");
        }

        DurableId id = NextId(to, (long)Math.Ceiling(call.ExpiresIn.TotalMilliseconds));
        OutgoingMessage message = new(_context.Journal.NewRow(), id, to, call.Payload.Topic)
        {
            From = _context.Self, PublicKey = publicKey, KeyHash = keyHash, EnqueuedAt = _context.Now, MaxAttempts = options.MaxAttempts ?? 0,
            Name = call.To.MemberName ?? (to.MemberId is { } member ? _context.Members.NameOf(member) : null) ?? "",
            WorkTimeout = options.WorkTimeout,
        };
        byte[] body = Seal(to, publicKey, id, new(id, _context.View.Status.Name, call.Payload)
        {
            MaxAttempts = message.MaxAttempts, IsStrict = options.StrictOrder,
        });
        RequireRoom(to, message.Size = body.Length + QueueQuota.Overhead);
        Store(message, body, isOld: false, error => reply(error is null
            ? Describe(message)
            : new MeshProtocol.Refused(MeshErrors.StoreFull, $"the durable message was not enqueued: {error}")));
    }

    /// <summary>Takes over a message that an earlier version has stored as a document. Quotas do not apply to it.</summary>
    public void Adopt(PeerId to, string publicKey, MessageContent content, Action<string?> then)
    {
        OutgoingMessage message = Adopted(to, content.MessageId, content.Payload.Topic);
        message.PublicKey = publicKey;
        byte[] body = _context.Cipher.Seal(message.Key, publicKey, content.Encode().Span);
        message.Size = body.Length + QueueQuota.Overhead;
        Store(message, body, isOld: true, then);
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
    public MessageContent? Open(OutgoingMessage message) =>
        MessageContent.Read(_context.Cipher.Open(message.Key, _context.Journal.ReadBody(message.Row), message.PublicKey));

    public void Cancel(OutgoingMessage message)
    {
        if (message.State != QueueState.Waiting)
            return;
        if (!message.IsWork && !_forwarder.IsV030(message.Key.To))
            _held.AddNotice(message.Key with { Kind = ItemKind.Cancellation }, message.PublicKey, [], message.Id.Expires - _context.ClockStep);
        Finish(message, message.Outcome with { State = QueueState.Cancelled });
    }

    /// <exception cref="MeshException">There is no room, the dead letter is damaged, or its addressee is gone.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public void Retry(OutgoingMessage message)
    {
        (To to, string publicKey) = (message.To, message.PublicKey);
        if (to.MemberId is { } former && _context.Managed?.Roster.RemovalOf(former) is not null && message.Name.Length > 0)
            (to, publicKey) = _addresses.Resolve(To.Name(message.Name), acceptsChange: false);
        RequireSubscriber(to, message.Topic);
        RequireRoom(to, message.Size);
        MessageContent content = Open(message)
            ?? throw new MeshException(MeshErrors.BadContent, $"the dead letter {message.MessageId} is damaged on the disk; purge it");
        DurableId id = NextId(to, Math.Max(message.Id.Expires - message.EnqueuedAt, 1));
        byte[] body = Seal(to, publicKey, id, content);
        Table.Update(message, () =>
        {
            (message.Id, message.Outcome, message.MaxAttempts) = (id, new(QueueState.Waiting), content.MaxAttempts);
            (message.To, message.PublicKey, message.EnqueuedAt, message.FinishedAt, message.NotBefore) = (to, publicKey, _context.Now, 0, default);
        });
        _context.Journal.Add(message, body, onRefused: null);
        SendWhenStored(message, isOld: false);
    }

    /// <summary>Turns the messages for removed members into dead letters, so that the operator still has their content.</summary>
    public void OnRosterChanged(Func<PeerId, bool> isRemoved)
    {
        foreach (OutgoingMessage message in Table.Addressees.Where(queue => queue.Key.MemberId is { } id && isRemoved(id))
            .SelectMany(queue => queue.Value.Waiting).ToArray())
            Finish(message, message.Outcome with { State = QueueState.Dead, Reason = AddresseeRemoved });
    }

    public void OnReceipt(ItemKey receipt, ReadOnlyMemory<byte> content)
    {
        var fields = new BinaryFieldReader(content);
        (DurableId messageId, Outcome outcome) = (DurableId.Read(ref fields), Outcome.Read(ref fields));
        if (fields.HasFailed || outcome.State is not (QueueState.Handled or QueueState.Rejected or QueueState.Dead))
            return;
        bool isHandled = outcome.State == QueueState.Handled;
        if (Table.Find(messageId) is not { } message)
        {
            if (isHandled && _context.Ledger.WasSentTo(messageId, receipt.From))
                _context.Ledger.Set(OutcomeLedger.Own, receipt.From, messageId, outcome.State, keepUntil: 0);
        }
        else if ((message.IsWork || message.Key.To == receipt.From) && (isHandled || message.Id == receipt.Id))
        {
            message.Worker = message is { IsWork: true, State: not QueueState.Handled } ? receipt.From : message.Worker;
            Finish(message, outcome);
        }
    }

    public void OnProgress(PeerId member, QueuePacket.Progress progress)
    {
        if (Table.Find(progress.Id) is { State: QueueState.Waiting } message && message.Key == new ItemKey(_context.Self, member, progress.Id))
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

    public void Finish(OutgoingMessage? message, Outcome outcome)
    {
        if (message is null || (message.State != QueueState.Waiting && (outcome.State != QueueState.Handled || message.State == outcome.State)))
            return;
        bool hadBody = message.HasBody;
        if (message.Item is { } item)
            _forwarder.Remove(item, releases: outcome.State != QueueState.Expired);
        // Work has no custodians that could ask about it until it expires.
        long keepUntil = message.IsWork ? _context.Now + DurableId.Retention : message.Id.RetainedUntil;
        foreach (DurableId id in (DurableId[])(message.Id == message.MessageId ? [message.Id] : [message.Id, message.MessageId]))
            _context.Ledger.Set(OutcomeLedger.Own, message.To.MemberId ?? default, id, outcome.State, keepUntil);
        Table.Update(message, () =>
        {
            message.Outcome = outcome.Attempts > 0 ? outcome : outcome with { Attempts = message.Outcome.Attempts };
            (message.FinishedAt, message.Item) = (_context.Now, null);
            if (hadBody && !message.HasBody)
                _context.Journal.SaveWithoutBody(message);
            else
                _context.Journal.Save(message);
        });
        Finished?.Invoke(message);
    }

    private static UInt128 HashOf(To to, string topic, string key) =>
        BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{to.Label}\n{Topics.Normalize(topic)}\n{key}")));

    private static EnqueuedMessage Describe(OutgoingMessage message) =>
        new(message.MessageId.ToString(), message.To.MemberId ?? default, message.Id.ExpiresAt);

    // Older addressees share a stream, because each stream of documents leaves a removal behind.
    private DurableId NextId(To to, long lifetime) =>
        _ids.Next(to.MemberId is not { } id ? To.Any : _forwarder.IsV030(id) ? To.Peer(default) : to, lifetime);

    private OutgoingMessage Adopted(PeerId to, DurableId id, string topic)
    {
        _ids.Observe(id);
        return new(_context.Journal.NewRow(), id, to, topic)
        {
            From = _context.Self, EnqueuedAt = Math.Min(id.Sequence, id.Expires), Name = _context.Members.NameOf(to) ?? "",
        };
    }

    private byte[] Seal(To to, string publicKey, DurableId id, MessageContent content) => _context.Cipher.Seal(
        new(_context.Self, to.MemberId ?? _context.Self, id), publicKey,
        (content with { After = to.MemberId is null ? null : Table.Addressees.GetValueOrDefault(to)?.Waiting.Max?.Id }).Encode().Span);

    private void RequireSubscriber(To to, string topic)
    {
        if (to.MemberId is { } id && _context.Managed?.Access.Deny(id, Permission.Subscribe, topic) is { } denied)
            throw denied;
    }

    private void RequireRoom(To to, int size)
    {
        if (_context.Journal.Fault is { } fault)
            throw new MeshException(MeshErrors.StoreFull, $"durable messages cannot be stored: {fault}");
        if (!Table.Quota.Allows(_context.Self, to, size))
        {
            throw new MeshException(
                MeshErrors.StoreFull,
                $"there is no room for a durable message of {size} bytes: {Table.Quota.Explain(_context.Self, to, size)}; "
                + "wait for receipts, cancel messages (pigeon queue lists them), or raise the limit");
        }
    }

    private void Store(OutgoingMessage message, byte[] body, bool isOld, Action<string?> then)
    {
        string? refusal = null;
        Table.Add(message);
        _context.Journal.Add(message, body, error =>
        {
            Table.Delete(message);
            then(refusal = error);
        });
        SendWhenStored(message, isOld);

        // The caller continues after the first packet has been queued, so that a shutdown that follows flushes it.
        _context.Journal.AfterCommit(() =>
        {
            if (refusal is null)
                _context.Clock.Next(() => then(null));
        });
    }

    private void SendWhenStored(OutgoingMessage message, bool isOld) => _context.Journal.AfterCommit(() =>
    {
        if (message is { State: QueueState.Waiting, Item: null } && Table.Find(message.MessageId) == message)
            Send(message, isOld);
    });

    private void Send(OutgoingMessage message, bool isOld)
    {
        _context.Endpoints.ExpectReceipts();
        Table.SetTimer(message, Math.Max(message.Id.Expires, isOld ? _context.Now + ReceiptGrace : 0), () => Expire(message));
        if (!message.IsWork)
            _forwarder.Add(
                message.Item = new(message.Key, message.Row, message.Id.Expires, message.Size) { IsOld = isOld, AddresseeKey = message.PublicKey });
        Added?.Invoke(message, isOld);
    }

    // No lifetime covers a clock that is wrong by years, as after a dead battery, so such a message keeps its content.
    private void Expire(OutgoingMessage message) => Finish(message, _context.Now - message.EnqueuedAt > DurableId.MaxRetention
        ? message.Outcome with { State = QueueState.Dead, Reason = ClockAdvanced }
        : message.Outcome with { State = QueueState.Expired });

    private OutgoingMessage? FindOwn(QueueItem item) =>
        item.Key.From == _context.Self && item.Key.Kind != ItemKind.Receipt ? Table.Find(item.Key.Id) : null;

    private void OnDone(QueueItem item, QueueState state)
    {
        if (!item.Key.IsNotice || state == QueueState.Handled)
            Finish(FindOwn(item), new(state == QueueState.Waiting ? QueueState.Rejected : state, Attempts: state == QueueState.Handled ? 1 : 0));
    }
}
