using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The waiting messages of one sender. It finds the oldest one that no earlier message holds back, in logarithmic time.</summary>
internal sealed class DeliveryOrder
{
    private readonly MessageOrder<IncomingMessage> _order = new(IncomingMessage.InOrder);
    private readonly Dictionary<string, SortedSet<IncomingMessage>> _topics = new(Topics.Comparer);

    // The first message of each topic, unless it has been set aside.
    private readonly SortedSet<IncomingMessage> _ready = new(IncomingMessage.InOrder);

    public IReadOnlyCollection<IncomingMessage> All => _order.All;

    /// <summary>The first message of each topic, and the number of its messages.</summary>
    public IEnumerable<(IncomingMessage First, int Count)> Heads => _topics.Values.Select(topic => (topic.Min!, topic.Count));

    public IncomingMessage? Next => _ready.Min is { } next && _order.Allows(next) ? next : null;

    /// <summary>The oldest message that may start, of those that meet a condition.</summary>
    public IncomingMessage? NextThat(Func<IncomingMessage, bool> suits) =>
        _ready.FirstOrDefault(suits) is { } next && _order.Allows(next) ? next : null;

    public IEnumerable<IncomingMessage> Of(string topic) => _topics.GetValueOrDefault(topic) ?? [];

    public IncomingMessage? FirstOf(string topic) => _topics.GetValueOrDefault(topic)?.Min;

    public int CountOf(string topic) => _topics.GetValueOrDefault(topic)?.Count ?? 0;

    /// <summary>The messages on the topic of <see cref="Next"/> that would follow it without a message of another topic between them.</summary>
    public IEnumerable<IncomingMessage> Following(IncomingMessage next)
    {
        IncomingMessage? rival = _ready.FirstOrDefault(other => other != next);
        using IEnumerator<IncomingMessage> all = All.GetEnumerator();
        var isContiguous = true;
        foreach (IncomingMessage message in _topics[next.Topic])
        {
            isContiguous = isContiguous && all.MoveNext() && all.Current == message;
            if (message == next)
                continue;
            if (!isContiguous)
            {
                bool mustWait = !_order.Allows(message) || (rival is not null && IncomingMessage.InOrder.Compare(rival, message) < 0);
                if (mustWait)
                    yield break;
            }

            yield return message;
        }
    }

    public void Add(IncomingMessage message)
    {
        _order.Add(message, message.IsStrict);
        if (!_topics.TryGetValue(message.Topic, out SortedSet<IncomingMessage>? topic))
        {
            topic = new(IncomingMessage.InOrder);
            _topics[message.Topic] = topic;
        }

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
        _order.Remove(message);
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
        if (FirstOf(topic) is { } first)
            _ready.Add(first);
    }

    public void RestoreAll() => _ready.UnionWith(_topics.Values.Select(topic => topic.Min!));
}
