using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The durable messages of a home network. Runs on the storage actor, and routes document changes to the outbox and the inboxes.</summary>
internal sealed class DurableQueues
{
    private readonly QueueStore _store;
    private readonly AddressBook _addresses;
    private readonly DurableOutbox _outbox;
    private readonly Action<PeerId> _compareWith;
    private readonly SortedDictionary<PeerIdentity, DurableInbox> _inboxes = [];
    private (EndpointRegistry.Snapshot Source, TopicIndex<Endpoint> Index)? _endpoints;
    private volatile bool _hasInboxes;

    public DurableQueues(StorageContext context, DocumentTable table, Writers writers, DocumentWrites writes, DocumentSync sync)
    {
        (_store, _addresses, _compareWith) = (new(context, table, writers, writes), new(context, table, writers, writes), sync.CompareLater);
        _outbox = new(_store, _addresses);
        table.DocumentChanged += OnChanged;
        sync.ClockReported += (member, time) => _inboxes.GetValueOrDefault(member)?.OnClock(time);
        sync.Compared += member => _inboxes.GetValueOrDefault(member)?.OnCompared();
        context.View.Endpoints.Changed += OnEndpointsChanged;
    }

    /// <exception cref="MeshException">This peer cannot send durable messages.</exception>
    public DurableOutbox Outbox => _store.Context.Mesh switch
    {
        { Ports.Key: null } =>
            throw new MeshException(MeshErrors.KeyMissing, "durable messages need a peer with a key; do not set PeerId or --peer-id"),
        { HasState: false } => throw AddressBook.NoState("this peer"),
        _ => _outbox,
    };

    public void OnMembers()
    {
        if (_store.Context.Mesh is { HasState: true, Ports.Key: not null })
            _addresses.Observe();
    }

    public void End()
    {
        _store.IsStopped = true;
        _store.Context.View.Endpoints.Changed -= OnEndpointsChanged;
        _outbox.End();
        foreach (DurableInbox inbox in _inboxes.Values)
            inbox.CancelDelivery();
    }

    private void OnChanged(EntryHead? before, EntryHead? after)
    {
        if ((after ?? before) is not { } head || QueueKey.Of(head) is not { } key || _store.Context.Mesh.Ports.Key is null)
            return;
        if (key.From == _store.Self)
            _outbox.OnChanged(key, after);
        if (key.To == _store.Self)
            OnIncoming(key.Message);
    }

    private void OnIncoming(QueueKey key)
    {
        bool hasReceipt = _store.Find(key.Receipt) is not null;
        if (hasReceipt)
            _store.Next(() => DeleteSpentReceipt(key));
        if (!_inboxes.TryGetValue(key.From, out DurableInbox? inbox))
            _inboxes[key.From] = inbox = new(_store, key.From, FindEndpoint, _compareWith);
        inbox.Set(key, isWaiting: !hasReceipt && _store.Find(key) is { IsPrivate: true } && !_store.IsDeleted(key));
        if (inbox.IsEmpty)
            _inboxes.Remove(key.From);
        _hasInboxes = _inboxes.Count > 0;
    }

    // The sender's deletion now prevents redelivery. If this write fails, the receipt expires by itself.
    private void DeleteSpentReceipt(QueueKey key)
    {
        if (_store.IsDeleted(key) && _store.Find(key.Receipt) is not null)
            _store.Delete(key.Receipt, static _ => { });
    }

    // Called on the application's thread.
    private void OnEndpointsChanged()
    {
        if (_hasInboxes)
            _store.Next(() => _inboxes.Values.ToList().ForEach(inbox => inbox.Wake()));
    }

    private Endpoint? FindEndpoint(string topic)
    {
        MeshView view = _store.Context.View;
        EndpointRegistry.Snapshot current = view.Endpoints.Current;
        if (!ReferenceEquals(_endpoints?.Source, current))
            _endpoints = (current, new(current.Endpoints.Where(one => one.Options.AcceptDurable).Select(one => (one.Pattern, one))));
        Endpoint[] matching = view.Endpoints.IsStopping ? [] : _endpoints.Value.Index.Match(topic);
        return Array.Find(matching, endpoint => endpoint is RequestHandler) ?? matching.FirstOrDefault();
    }
}
