using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Compatibility.V030.QueueDocumentProtocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Passes the messages that arrive as documents to the inbox, and writes their receipts as documents.</summary>
internal sealed class V030Inbox
{
    private readonly QueueContext _context;
    private readonly QueueStore _store;
    private readonly DurableInbox _inbox;
    private readonly Dictionary<PeerIdentity, V030Sender> _senders = [];
    private readonly HashSet<QueueKey> _writing = [];

    public V030Inbox(QueueContext context, QueueStore store, DurableInbox inbox)
    {
        _context = context;
        _store = store;
        _inbox = inbox;
        store.Found += Settle;
        store.ClockReported += (member, time) => _senders.GetValueOrDefault(member)?.OnClock(time);
        store.Compared += member => _senders.GetValueOrDefault(member)?.OnCompared();
        inbox.Finished += key =>
        {
            if (store.IsUsed)
                store.Review(new QueueKey(key.From, key.To, key.Id));
        };
    }

    public static ItemKey ItemOf(QueueKey key) => new(key.From, key.To, key.Id);

    public void WriteReceipt(QueueKey key, string code)
    {
        if (!_writing.Add(key))
            return;
        _store.Write(key.Receipt, RawJson.FromString(code), readers: null, refused =>
        {
            _writing.Remove(key);
            if (refused is not null)
                _store.ReviewLater(key);
        });
    }

    private void Settle(Snapshot found)
    {
        QueueKey key = found.Key;
        if (key.To != _context.Self)
            return;
        ItemKey item = ItemOf(key);
        string? receipt = found.Receipt;

        // An earlier version may have handled it, and an upgraded sender may now send it again.
        IncomingMessage? waiting = _inbox.Find(item);
        if (receipt is not (null or MeshErrors.Expired) && waiting is not null)
            _inbox.Finish(waiting, QueueStore.OutcomeOf(receipt).State);
        else if (receipt is not (null or MeshErrors.Expired) && !_inbox.Knows(item))
            _inbox.Record(item, QueueStore.OutcomeOf(receipt).State, key.Id.Expires);
        else if (found.Failure is not null && waiting is not null)
            _inbox.OnCancellation(item);

        // The sender's deletion now prevents redelivery. If this write fails, the receipt expires by itself.
        if (found.IsDeleted && found.HasReceipt)
            _store.Delete(key.Receipt, static _ => { });
        QueueState state = _inbox.OutcomeOf(item);
        bool needsReceipt = state == QueueState.Handled || (found.HasContent && state != QueueState.Waiting);
        if (receipt is null && found.IsStored && needsReceipt)
            WriteReceipt(key, QueueStore.CodeOf(state));
        SetWaiting(key, receipt is null && found.HasContent && !_inbox.Knows(item));
    }

    private void SetWaiting(QueueKey key, bool isWaiting)
    {
        if (!_senders.TryGetValue(key.From, out V030Sender? sender) && isWaiting)
        {
            sender = new(_context, _store, this, _inbox, key.From);
            _senders[key.From] = sender;
        }

        sender?.Set(key, isWaiting);
        if (sender is { IsEmpty: true })
            _senders.Remove(key.From);
    }
}
