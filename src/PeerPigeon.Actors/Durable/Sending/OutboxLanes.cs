using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the lanes of the outbox, and the messages in their tails. Each lookup makes a new object, which must not be kept.</summary>
/// <param name="createTail">Makes the tail of a new lane.</param>
internal sealed class OutboxLanes(OutgoingReader reader, Func<QueueTail> createTail)
{
    private readonly Dictionary<LaneKey, OutboxLane> _lanes = [];

    /// <summary>The lanes that have a tail.</summary>
    public List<OutboxLane> Spilled { get; } = [];

    public OutboxLane? Find(LaneKey key) => _lanes.GetValueOrDefault(key);

    public OutboxLane Get(OutgoingMessage message)
    {
        var key = LaneKey.Of(message);
        if (!_lanes.TryGetValue(key, out OutboxLane? lane))
        {
            lane = new OutboxLane(key, createTail());
            _lanes[key] = lane;
        }

        return lane;
    }

    public IEnumerable<OutboxLane> Of(To to) => Spilled.Where(lane => lane.Key.To == to);

    public void RemoveIfEmpty(OutboxLane lane)
    {
        if (lane is { Active: 0, Tail.Count: 0 } && Find(lane.Key) == lane)
            _lanes.Remove(lane.Key);
    }

    /// <summary>Finds a message that the table does not index.</summary>
    public OutgoingMessage? Find(DurableId id) => Spilled.Count == 0
        ? null
        : Spilled.SelectMany(lane => Read(lane.Tail.WithSequence(id.Sequence))).FirstOrDefault(message => message.Id == id);

    /// <inheritdoc cref="Find(DurableId)" />
    public OutgoingMessage? FindByKey(To to, UInt128 hash) =>
        Of(to).SelectMany(lane => Read(lane.Tail.WithKey(hash))).FirstOrDefault(message => message.KeyHash == hash);

    /// <summary>The messages of each lane that the table does not index, in the order of their ids.</summary>
    /// <param name="id">Only later ones; null for all.</param>
    /// <param name="includes">Selects the lanes by one of their messages.</param>
    public IEnumerable<IEnumerable<OutgoingMessage>> After(DurableId? id, Func<OutgoingMessage, bool> includes) =>
        Spilled.Where(lane => lane.Tail.Count > lane.Indexed && includes(Read(lane.Tail.First!.Value)))
            .Select(lane => Read(lane.Tail.After(new RowPosition(id?.Sequence ?? 0, 0)).Where(position => !reader.IsIndexed(position)))
                .Where(message => id is null || DurableId.BySequence.Compare(message.Id, id) > 0));

    /// <summary>The later of an id and the last one that was spilled for an addressee.</summary>
    public DurableId? Latest(To to, DurableId? id) => Find(new LaneKey(to, IsScheduled: false)) is { Tail.Count: > 0, LastSpilled: { } last }
        && (id is null || DurableId.BySequence.Compare(last, id) > 0) ? last : id;

    public OutgoingMessage Read(RowPosition position) => reader.Read(position.Row);

    private IEnumerable<OutgoingMessage> Read(IEnumerable<RowPosition> positions) => positions.Select(Read);
}
