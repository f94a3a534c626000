using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The subscribers that a room expects, because its registry started empty while the services were already running.</summary>
/// <remarks>
/// They are a guess from the room's former network or from other rooms. It stays at this peer, because another tenant's members must not learn
/// it. A registration or a deletion in the registry overrides it.
/// </remarks>
internal sealed class ExpectedSubscribers(QueueContext context, SubscriberRegistry registry)
{
    private readonly Dictionary<SubscriberTopic, GuessRow> _rows = [];
    private bool _mayGuess;

    /// <summary>Raised when a topic has been added (true) or dismissed.</summary>
    public event Action<SubscriberTopic, bool>? Changed;

    public IEnumerable<SubscriberTopic> Topics =>
        _rows.Values.Where(row => !row.IsDismissed && registry.Current.Find(row.Topic) is null).Select(row => row.Topic);

    /// <summary>The topics that an operator has deleted.</summary>
    public IEnumerable<SubscriberTopic> Dismissed => _rows.Values.Where(row => row.IsDismissed).Select(row => row.Topic);

    /// <summary>The topics that all rooms have, apart from those without any.</summary>
    public static SubscriberTopic[] CommonTo(IEnumerable<IEnumerable<SubscriberTopic>> rooms)
    {
        HashSet<SubscriberTopic>? common = null;
        foreach (HashSet<SubscriberTopic> topics in rooms.Select(room => room.ToHashSet()).Where(topics => topics.Count > 0))
        {
            common ??= topics;
            common.IntersectWith(topics);
        }

        return [.. (common ?? []).Order(SubscriberTopic.ByName)];
    }

    public bool Load(long number, ref BinaryFieldReader fields)
    {
        SubscriberTopic topic = new(fields.ReadText(Registration.MaxNameBytes), fields.ReadText(Protocol.Topics.MaxBytes));
        GuessRow row = new(number, topic) { IsDismissed = fields.ReadFlag() };
        return !fields.HasFailed && topic.IsValid && _rows.TryAdd(topic, row);
    }

    /// <summary>Call it when the rows have been loaded. Without a lasting directory every start is empty, so only an outbox can tell.</summary>
    public void Start()
    {
        bool isLasting = context.Mesh.HasState && !context.Mesh.Settings.IsStateTemporary;
        _mayGuess = isLasting && _rows.Count == 0 && registry.Current.Digest == 0;
        Publish();
    }

    /// <summary>Guesses, if this is a room that has started empty.</summary>
    /// <param name="isFinal">Whether to give up if no other room knows a subscriber, as while the host starts.</param>
    public void Guess(bool isFinal)
    {
        if (!_mayGuess)
            return;
        QueueView queue = context.Queue;
        SubscriberTopic[] former = queue.Host.OtherRooms is null ? [] : [.. queue.Snapshot.OtherNetworks.Subscribers];
        SubscriberTopic[] guessed = former.Length > 0 ? former : queue.Host.FindCommonSubscribers();
        _mayGuess = !isFinal && guessed.Length == 0;
        Add(guessed);
    }

    public void Add(IEnumerable<SubscriberTopic> topics)
    {
        foreach (SubscriberTopic topic in topics.Where(topic => !_rows.ContainsKey(topic) && registry.Current.Find(topic) is null))
        {
            _rows[topic] = new(context.Journal.NewRow(), topic);
            context.Journal.Save(_rows[topic]);
            Changed?.Invoke(topic, true);
        }

        Publish();
    }

    public void Dismiss(SubscriberTopic topic)
    {
        _rows[topic].IsDismissed = true;
        context.Journal.Save(_rows[topic]);
        Changed?.Invoke(topic, false);
        Publish();
    }

    private void Publish()
    {
        if (_rows.Count > 0)
            context.Queue.PublishSubscribers(queues => queues with { Expected = ListTopics() });
    }

    private ImmutableDictionary<SubscriberTopic, bool> ListTopics() => _rows.Values.ToImmutableDictionary(row => row.Topic, row => !row.IsDismissed);

    private sealed class GuessRow(long row, SubscriberTopic topic) : IJournaled
    {
        public long Row => row;

        public RowKind Kind => RowKind.ExpectedSubscriber;

        public SubscriberTopic Topic => topic;

        public bool IsDismissed { get; set; }

        public void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteText(topic.Subscriber);
            output.WriteText(topic.Pattern);
            output.WriteFlag(IsDismissed);
        }
    }
}
