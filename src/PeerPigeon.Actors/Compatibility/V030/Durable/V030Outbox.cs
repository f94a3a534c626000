using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>
/// Mirrors this peer's messages as documents where older members need that, and takes over the documents that an earlier version has left.
/// </summary>
/// <remarks>In that format, a handled message is deleted, and a failed one is overwritten with its error code.</remarks>
internal sealed class V030Outbox
{
    // How far back a predecessor with a longer lifetime is looked for.
    private const int MaxSearched = 1024;

    private readonly QueueContext _context;
    private readonly QueueStore _store;
    private readonly DurableOutbox _outbox;
    private readonly Dictionary<PeerIdentity, Queue<OutgoingMessage>> _unwritten = [];
    private readonly HashSet<DurableId> _writing = [];

    public V030Outbox(QueueContext context, QueueStore store, DurableOutbox outbox, Forwarder forwarder)
    {
        (_context, _store, _outbox) = (context, store, outbox);
        forwarder.DocumentsNeeded += to =>
            Export(to, outbox.Table.Addressees[To.Peer(to)].Waiting.Where(message => message.Item is { IsSpilled: false }));
        outbox.Window.Entered += (message, _) =>
        {
            if (message.Item is { } item && forwarder.FindFlow(item.Key.Flow)?.UsesDocuments == true)
                Export(item.Key.To, [message]);
        };
        outbox.Finished += message =>
        {
            if (!message.IsWork && store.IsUsed)
                OnChanged(KeyOf(message));
        };
    }

    /// <summary>Raised when all messages to an addressee have been written.</summary>
    public event Action? Written;

    public bool IsWriting(PeerId to) => _unwritten.ContainsKey(to);

    public bool WasHandled(DurableId id) => _store.IsDeleted(new(_store.Self, _store.Self, id));

    /// <summary>Adopts the stored messages before any new one is enqueued, so that they stay in front.</summary>
    public void Start()
    {
        foreach (QueueKey key in _store.Keys.Where(key => !key.IsReceipt && key.From == _store.Self).OrderBy(key => key.Id, DurableId.BySequence))
            Settle(key);
    }

    /// <summary>A message of this peer, or its receipt, has a new version or is gone. The table may be in the middle of that change.</summary>
    public void OnChanged(QueueKey key) => _context.Clock.Next(() => Settle(key.Message));

    private static QueueKey KeyOf(OutgoingMessage message) => new(message.From, message.Key.To, message.Id);

    private void Settle(QueueKey key)
    {
        _store.IsUsed = true;
        try
        {
            EntryHead? head = _store.Find(key);
            if (head is not null && _outbox.Find(key.Id) is null && !_outbox.HasFinished(key.Id))
                Adopt(key, head);
            string? receipt = _store.IsDeleted(key) ? QueueStore.Handled : _store.OutcomeOf(key.Receipt);
            if (receipt is not null && _outbox.Find(key.Id) is { } message && KeyOf(message) == key)
                _outbox.Finish(message, QueueStore.OutcomeOf(receipt));
            QueueState state = receipt == QueueStore.Handled ? QueueState.Handled : _context.Ledger.Get(OutcomeLedger.Own, key.Id);
            if (head is null || state == QueueState.Waiting || (state != QueueState.Handled && !head.IsPrivate) || !_writing.Add(key.Id))
                return;
            if (state == QueueState.Handled)
                _store.Delete(key, OnWritten);
            else
                _store.Write(key, RawJson.FromString(QueueStore.CodeOf(state)), readers: null, OnWritten);
        }
        catch (MeshException)
        {
            SettleLater(key);      // the disk cannot be read at the moment
        }

        void OnWritten(MeshProtocol.Refused? refused)
        {
            _writing.Remove(key.Id);
            if (refused is not null)
                SettleLater(key);
        }
    }

    private void SettleLater(QueueKey key) => _context.Clock.Once(key, QueueStore.RetryDelay, () => Settle(key));

    private void Adopt(QueueKey key, EntryHead head)
    {
        if (_store.OutcomeOf(key) is { } failure)
        {
            _outbox.Adopt(key.To, key.Id, QueueStore.OutcomeOf(failure));
        }
        else if (DurableEnvelope.Read(_store.Read(head)) is { } envelope && _store.OtherKeyOf(key, head) is { } publicKey)
        {
            MessageContent content = new(key.Id, envelope.FromName, envelope.Payload) { After = envelope.After is [var last, ..] ? last : null };
            _outbox.Adopt(key.To, publicKey, content, error =>
            {
                if (error is not null)
                    SettleLater(key);
            });
        }
    }

    private void Export(PeerId to, IEnumerable<OutgoingMessage> messages)
    {
        bool isIdle = _unwritten.TryAdd(to, []);
        foreach (OutgoingMessage message in messages)
            _unwritten[to].Enqueue(message);
        if (isIdle)
            _context.Clock.Next(() => WriteNext(to));
    }

    // One at a time, so that a document refers only to predecessors that are on the disk.
    private void WriteNext(PeerId to)
    {
        Queue<OutgoingMessage> queue = _unwritten[to];
        while (queue.TryPeek(out OutgoingMessage? done) && (done.State != QueueState.Waiting || _store.Find(KeyOf(done)) is not null))
            queue.Dequeue();
        if (!queue.TryPeek(out OutgoingMessage? message))
        {
            _unwritten.Remove(to);
            Written?.Invoke();
            return;
        }

        QueueKey key = KeyOf(message);
        try
        {
            if (_store.IsDeleted(key))
                End(QueueStore.OutcomeOf(QueueStore.Handled));
            else if (_outbox.Open(message) is { } content)
                _store.Write(key, Envelope(message, content).ToJson(), Grants.None.Grant(to, message.PublicKey), OnWritten);
            else
                End(DurableOutbox.DamagedOwnCopy);
        }
        catch (IOException error)
        {
            OnWritten(new(MeshErrors.Busy, error.Message));
        }

        void End(Outcome outcome)
        {
            _outbox.Finish(message, outcome);
            _context.Clock.Next(() => WriteNext(to));
        }

        void OnWritten(MeshProtocol.Refused? refused)
        {
            if (refused is null && queue.Dequeue() == message)
                _context.Clock.Next(() => WriteNext(to));
            else if (refused?.Code == MeshErrors.TooLarge)
                End(new(QueueState.Rejected, Reason: Outcome.Clip(refused.Message), Cause: RejectionCause.Content));
            else
                _context.Clock.Once(queue, QueueStore.RetryDelay, () => WriteNext(to));
        }
    }

    // The previous message may expire before it arrives, so each earlier one that outlives all of its successors is named too.
    private DurableEnvelope Envelope(OutgoingMessage message, MessageContent content)
    {
        SortedSet<OutgoingMessage> waiting = _outbox.Table.Addressees[message.To].Waiting;
        List<DurableId> after = [];
        foreach (DurableId id in waiting.GetViewBetween(waiting.Min, message).Reverse().Skip(1).Take(MaxSearched).Select(earlier => earlier.Id)
            .Where(id => after.Count == 0 || id.Expires > after[^1].Expires))
        {
            if (after.Count == DurableEnvelope.MaxAfter)
                after.RemoveAt(after.Count - 1);
            after.Add(id);
        }

        // Version 0.3.0 rejects a message with headers, so it gets no metadata.
        return new(after, content.FromName, content.Payload.With(MessageMetadata.Strip(content.Payload.Headers)));
    }
}
