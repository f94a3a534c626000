namespace PeerPigeon.Actors.Durable;

/// <summary>The handled messages of a backlog whose outcome is so far only in their own rows.</summary>
/// <remarks>
/// That row is usually on the same database page as the next message's, so the commit between two handler calls writes one page. The ledger,
/// the receipts and the deletions touch many pages, and follow in groups.
/// </remarks>
/// <param name="context">The shared components.</param>
/// <param name="finish">Records the outcome and sends the receipt. The item is null for a message of an earlier run.</param>
internal sealed class HandledMessages(QueueContext context, Action<IncomingMessage, DeliveryItem?> finish)
{
    private const int MaxMessages = 256, MaxBytes = 1 << 20;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);

    private readonly OrderedDictionary<ItemKey, (IncomingMessage Message, DeliveryItem? Item)> _messages = [];
    private long _bytes;

    public bool Contains(ItemKey key) => _messages.ContainsKey(key);

    public bool Load(IncomingMessage message) => _messages.TryAdd(message.Key, (message, null));

    public void Add(IncomingMessage message, DeliveryItem item)
    {
        message.IsHandled = true;
        context.Journal.Save(message);
        _messages.Add(message.Key, (message, item));
        _bytes += message.Size;
        if (_bytes >= MaxBytes || _messages.Count >= MaxMessages)
            Flush();
        else if (_messages.Count == 1)
            context.Clock.Once(this, MaxDelay, Flush);
    }

    public void Flush()
    {
        if (_messages.Count == 0)
            return;
        context.Clock.Cancel(this);
        foreach ((IncomingMessage message, DeliveryItem? item) in _messages.Values)
            finish(message, item);
        _messages.Clear();
        _bytes = 0;
    }
}
