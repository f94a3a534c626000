using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The waiting messages of one sender. It finds the oldest one that no earlier message holds back, in logarithmic time.</summary>
internal sealed class DeliveryOrder
{
    private readonly SortedSet<IncomingMessage> _all = new(IncomingMessage.InOrder), _strict = new(IncomingMessage.InOrder);
    private readonly Dictionary<string, SortedSet<IncomingMessage>> _topics = new(Topics.Comparer);

    // The first message of each topic, unless it has been set aside.
    private readonly SortedSet<IncomingMessage> _ready = new(IncomingMessage.InOrder);

    public IReadOnlyCollection<IncomingMessage> All => _all;

    public IncomingMessage? Next => _ready.Min is { } next
        && (next.IsStrict ? next == _all.Min : _strict.Min is not { } strict || IncomingMessage.InOrder.Compare(next, strict) < 0)
            ? next
            : null;

    public void Add(IncomingMessage message)
    {
        _all.Add(message);
        if (message.IsStrict)
            _strict.Add(message);
        if (!_topics.TryGetValue(message.Topic, out SortedSet<IncomingMessage>? topic))
            _topics[message.Topic] = topic = new(IncomingMessage.InOrder);
        IncomingMessage? first = topic.Min;
        topic.Add(message);
        if (topic.Min != message)
            return;
        if (first is not null)
            _ready.Remove(first);
        _ready.Add(message);
    }

    public void Remove(IncomingMessage message)
    {
        SortedSet<IncomingMessage> topic = _topics[message.Topic];
        bool wasFirst = topic.Min == message;
        _all.Remove(message);
        _strict.Remove(message);
        _ready.Remove(message);
        topic.Remove(message);
        if (topic.Min is not { } next)
            _topics.Remove(message.Topic);
        else if (wasFirst)
            _ready.Add(next);
    }

    /// <summary>Lets other topics pass the first message of a topic.</summary>
    public void SetAside(IncomingMessage message) => _ready.Remove(message);

    public void Restore(string topic)
    {
        if (_topics.GetValueOrDefault(topic)?.Min is { } first)
            _ready.Add(first);
    }

    public void RestoreAll() => _ready.UnionWith(_topics.Values.Select(topic => topic.Min!));
}
