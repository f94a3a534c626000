using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Passes the messages that arrive as documents to the inbox, and writes their receipts as documents.</summary>
internal sealed class V030Inbox
{
    private readonly QueueContext _context;
    private readonly QueueStore _store;
    private readonly DurableInbox _inbox;
    private readonly DocumentSync _sync;
    private readonly Dictionary<PeerIdentity, V030Sender> _senders = [];
    private readonly HashSet<QueueKey> _writing = [];

    public V030Inbox(QueueContext context, QueueStore store, DurableInbox inbox, DocumentSync sync)
    {
        (_context, _store, _inbox, _sync) = (context, store, inbox, sync);
        sync.ClockReported += (member, time) => _senders.GetValueOrDefault(member)?.OnClock(time);
        sync.Compared += member => _senders.GetValueOrDefault(member)?.OnCompared();
        inbox.Finished += key =>
        {
            if (store.IsUsed)
                Settle(new(key.From, key.To, key.Id));
        };
    }

    public static ItemKey ItemOf(QueueKey key) => new(key.From, key.To, key.Id);

    public void Start()
    {
        foreach (QueueKey key in _store.Keys.Where(key => key.To == _store.Self))
            Settle(key.Message);
    }

    /// <summary>A message for this peer, or its receipt, has a new version or is gone. The table may be in the middle of that change.</summary>
    public void OnChanged(QueueKey key) => _context.Clock.Next(() => Settle(key.Message));

    public void WriteReceipt(QueueKey key, string code)
    {
        if (!_writing.Add(key))
            return;
        _store.Write(key.Receipt, RawJson.FromString(code), readers: null, refused =>
        {
            _writing.Remove(key);
            if (refused is not null)
                SettleLater(key);
        });
    }

    public void SettleLater(QueueKey key) => _context.Clock.Once((this, key), QueueStore.RetryDelay, () => Settle(key));

    private void Settle(QueueKey key)
    {
        _store.IsUsed = true;
        ItemKey item = ItemOf(key);
        (EntryHead? head, bool isDeleted) = (_store.Find(key), _store.IsDeleted(key));
        string? receipt;
        try
        {
            receipt = isDeleted ? QueueStore.Handled : _store.OutcomeOf(key.Receipt);
        }
        catch (MeshException)
        {
            SettleLater(key);      // the disk cannot be read at the moment
            return;
        }

        // An earlier version may have handled it, and an upgraded sender may now send it again.
        IncomingMessage? waiting = _inbox.Find(item);
        if (receipt is not (null or MeshErrors.Expired) && waiting is not null)
            _inbox.Finish(waiting, QueueStore.OutcomeOf(receipt).State);
        else if (receipt is not (null or MeshErrors.Expired) && !_inbox.Knows(item))
            _inbox.Record(item, QueueStore.OutcomeOf(receipt).State, key.Id.Expires);
        else if (head is { IsPrivate: false } && waiting is not null)
            _inbox.OnCancellation(item);

        // The sender's deletion now prevents redelivery. If this write fails, the receipt expires by itself.
        if (isDeleted && _store.Find(key.Receipt) is not null)
            _store.Delete(key.Receipt, static _ => { });
        QueueState state = _inbox.OutcomeOf(item);
        if (receipt is null && head is not null && (state == QueueState.Handled || (head.IsPrivate && state != QueueState.Waiting)))
            WriteReceipt(key, QueueStore.CodeOf(state));
        SetWaiting(key, receipt is null && head is { IsPrivate: true } && !_inbox.Knows(item));
    }

    private void SetWaiting(QueueKey key, bool isWaiting)
    {
        if (!_senders.TryGetValue(key.From, out V030Sender? sender) && isWaiting)
            _senders[key.From] = sender = new(_context, _store, this, _inbox, key.From, _sync.CompareLater);
        sender?.Set(key, isWaiting);
        if (sender is { IsEmpty: true })
            _senders.Remove(key.From);
    }
}
