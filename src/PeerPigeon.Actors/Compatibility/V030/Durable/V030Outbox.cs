using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Compatibility.V030.QueueDocumentProtocol;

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
    private DurableId? _handled;

    public V030Outbox(QueueContext context, QueueStore store, DurableOutbox outbox, Forwarder forwarder)
    {
        _context = context;
        _store = store;
        _outbox = outbox;
        store.Found += OnFound;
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
                store.Review(KeyOf(message));
        };
    }

    /// <summary>Raised when all messages to an addressee have been written.</summary>
    public event Action? Written;

    public bool IsWriting(PeerId to) => _unwritten.ContainsKey(to);

    /// <summary>Whether a message was handled as a document. That is known only during the callback of <see cref="LookUp"/>.</summary>
    public bool WasHandled(DurableId id) => id == _handled;

    public void LookUp(DurableId id, Action then) => _store.Read(new QueueKey(_context.Self, _context.Self, id), withContent: false, found =>
    {
        _handled = found is { IsDeleted: true } ? id : null;
        then();
        _handled = null;
    });

    private static QueueKey KeyOf(OutgoingMessage message) => new(message.From, message.Key.To, message.Id);

    private bool NeedsAdoption(Snapshot found) => found.IsStored && _outbox.Find(found.Key.Id) is null && !_outbox.HasFinished(found.Key.Id);

    private void OnFound(Snapshot found)
    {
        if (found.Key.From != _context.Self)
            return;
        if (!NeedsAdoption(found))
        {
            Settle(found);
            return;
        }

        _store.Read(found.Key, withContent: true, whole =>
        {
            if (whole is null)
                _store.ReviewLater(found.Key);
            else
                Settle(whole);
        });
    }

    private void Settle(Snapshot found)
    {
        QueueKey key = found.Key;
        if (NeedsAdoption(found))
            Adopt(found);
        if (found.Receipt is { } receipt && _outbox.Find(key.Id) is { } message && KeyOf(message) == key)
            _outbox.Finish(message, QueueStore.OutcomeOf(receipt));
        QueueState state = found.Receipt == QueueStore.Handled ? QueueState.Handled : _context.Ledger.Get(OutcomeLedger.Own, key.Id);
        bool isOutdated = state == QueueState.Handled ? found.IsStored : state != QueueState.Waiting && found.HasContent;
        if (!isOutdated || !_writing.Add(key.Id))
            return;
        if (state == QueueState.Handled)
            _store.Delete(key, OnWritten);
        else
            _store.Write(key, RawJson.FromString(QueueStore.CodeOf(state)), readers: null, OnWritten);

        void OnWritten(MeshProtocol.Refused? refused)
        {
            _writing.Remove(key.Id);
            if (refused is not null)
                _store.ReviewLater(key);
        }
    }

    private void Adopt(Snapshot found)
    {
        QueueKey key = found.Key;
        if (found.Failure is { } failure)
        {
            _outbox.Adopt(key.To, key.Id, QueueStore.OutcomeOf(failure));
        }
        else if (found.Content is { Envelope: { } envelope, OtherKey: { } publicKey })
        {
            MessageContent content = new(key.Id, envelope.FromName, envelope.Payload) { After = envelope.After is [var last, ..] ? last : null };
            _outbox.Adopt(key.To, publicKey, content, error =>
            {
                if (error is not null)
                    _store.ReviewLater(key);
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
        while (queue.TryPeek(out OutgoingMessage? done) && done.State != QueueState.Waiting)
            queue.Dequeue();
        if (!queue.TryPeek(out OutgoingMessage? message))
        {
            _unwritten.Remove(to);
            Written?.Invoke();
            return;
        }

        _store.Read(KeyOf(message), withContent: false, found => Write(to, message, found));
    }

    private void Write(PeerId to, OutgoingMessage message, Snapshot? found)
    {
        Queue<OutgoingMessage> queue = _unwritten[to];
        QueueKey key = KeyOf(message);
        try
        {
            if (found is null)
                _context.Clock.Once(queue, QueueStore.RetryDelay, () => WriteNext(to));
            else if (message.State != QueueState.Waiting || found.Key != key)
                WriteNext(to);      // it has finished, or was retried, during the read
            else if (found.IsStored)
                OnWritten(refused: null);
            else if (found.IsDeleted)
                End(QueueStore.OutcomeOf(QueueStore.Handled));
            else if (_outbox.Open(message) is { } content)
                _store.Write(key, Envelope(message, content).ToJson(), Grants.None.Grant(to, message.PublicKey), OnWritten);
            else
                End(DurableOutbox.DamagedOwnCopy);
        }
        catch (IOException error)
        {
            OnWritten(new MeshProtocol.Refused(MeshErrors.Busy, error.Message));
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
                End(new Outcome(QueueState.Rejected, Reason: Outcome.Clip(refused.Message), Cause: RejectionCause.Content));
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
