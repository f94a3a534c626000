using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The spilled messages of one sender, in a <see cref="QueueTail"/> for each topic. Each lookup makes a new object.</summary>
/// <param name="context">The shared components.</param>
/// <param name="expire">Removes a message at its deadline.</param>
internal sealed class InboxTails(QueueContext context, Action<IncomingMessage> expire)
{
    private readonly Dictionary<string, QueueTail> _topics = new(Topics.Comparer);

    // Rows do not name their custodians, which are the same for most messages of a sender.
    private ImmutableArray<PeerId> _custodians = [];
    private long _lastSequence;

    /// <summary>All messages. The tails may change meanwhile.</summary>
    public IEnumerable<IncomingMessage> All =>
        _topics.Values.ToArray().SelectMany(tail => tail.After(default).Select(position => Read(tail, position)));

    public int CountOf(string topic) => _topics.GetValueOrDefault(topic)?.Count ?? 0;

    public RowPosition? FirstOf(string topic) => _topics.GetValueOrDefault(topic)?.First;

    /// <summary>Whether a message in memory has to wait for a spilled one: an earlier one of its topic, or an earlier strict one.</summary>
    public bool HoldsBack(IncomingMessage message) =>
        _topics.Count > 0 && (FirstOf(message.Topic) < message.Position || _topics.Values.Any(tail => tail.FirstStrict < message.Position));

    public IncomingMessage? Find(ItemKey key) => key.Id.Sequence > _lastSequence ? null : _topics.Values
        .SelectMany(tail => tail.WithSequence(key.Id.Sequence).Select(position => Read(tail, position)))
        .FirstOrDefault(message => message.Key == key);

    public void Add(IncomingMessage message)
    {
        if (!_topics.TryGetValue(message.Topic, out QueueTail? tail))
        {
            tail = new(context.SteadyDeadlines, position => expire(Read(_topics[message.Topic], position)));
            _topics[message.Topic] = tail;
        }

        tail.Add(message.Position, message.Deadline, message.IsStrict);
        _custodians = message.Custodians.IsEmpty ? _custodians : [.. message.Custodians.Union(_custodians).Take(IncomingMessage.MaxCustodians)];
        message.IsSpilled = true;
        _lastSequence = Math.Max(_lastSequence, message.Key.Id.Sequence);
    }

    public void Remove(IncomingMessage message)
    {
        _topics[message.Topic].Remove(message.Position);
        if (CountOf(message.Topic) == 0)
            _topics.Remove(message.Topic);
        message.IsSpilled = false;
    }

    public IncomingMessage TakeFirst(string topic)
    {
        IncomingMessage message = Read(_topics[topic], FirstOf(topic)!.Value);
        Remove(message);
        return message;
    }

    private IncomingMessage Read(QueueTail tail, RowPosition position)
    {
        BinaryFieldReader fields = context.Journal.ReadHead(position.Row);
        IncomingMessage message = IncomingMessage.Read(position.Row, ref fields);
        message.Deadline = tail.ExpiryOf(position, message.Deadline);
        message.Custodians = _custodians;
        message.IsSpilled = true;
        return message;
    }
}
