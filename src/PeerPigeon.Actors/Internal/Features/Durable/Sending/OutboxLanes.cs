using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Finds the lanes of the outbox, and the messages in their tails. Each lookup makes a new object, which must not be kept.</summary>
/// <param name="createTail">Makes the tail of a new lane.</param>
internal sealed class OutboxLanes(OutgoingReader reader, Func<LaneKind, QueueTail> createTail)
{
    private static readonly LaneKind[] Kinds = Enum.GetValues<LaneKind>();

    private readonly Dictionary<LaneKey, OutboxLane> _lanes = [];

    /// <summary>The lanes that have a tail.</summary>
    public List<OutboxLane> Spilled { get; } = [];

    public OutboxLane? Find(LaneKey key) => _lanes.GetValueOrDefault(key);

    public OutboxLane Get(OutgoingMessage message, LaneKind kind)
    {
        var key = LaneKey.Of(message, kind);
        if (!_lanes.TryGetValue(key, out OutboxLane? lane))
        {
            lane = new OutboxLane(key, createTail(kind));
            _lanes[key] = lane;
        }

        return lane;
    }

    /// <summary>The lane in whose tail a spilled message is.</summary>
    public OutboxLane Holding(OutgoingMessage spilled) =>
        Kinds.Select(kind => Find(LaneKey.Of(spilled, kind))).First(lane => lane?.Tail.Contains(spilled.Position) == true)!;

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

    /// <summary>The later of an id and the last one that was spilled for an addressee or a selection.</summary>
    public DurableId? Latest(To to, DurableId? id) =>
        Spilled.Count == 0 ? id : InOrder(to).Select(lane => lane.LastSpilled).Append(id).OfType<DurableId>().Max(DurableId.BySequence);

    /// <summary>Whether a message up to this one is spilled.</summary>
    public bool HasSpilledUpTo(To to, DurableId last) => InOrder(to).Any(lane => lane.Tail.First?.Sequence <= last.Sequence);

    /// <summary>Whether work has to wait for a spilled message, because one of the two is strict.</summary>
    public bool HoldsBack(OutgoingMessage work) => Spilled.Count > 0 && InOrder(work.To)
        .Any(lane => (work.Terms.HasFlag(DeliveryTerms.Strict) ? lane.Tail.First : lane.Tail.FirstStrict) < work.Position);

    public OutgoingMessage Read(RowPosition position) => reader.Read(position.Row);

    private IEnumerable<OutgoingMessage> Read(IEnumerable<RowPosition> positions) => positions.Select(Read);

    private IEnumerable<OutboxLane> InOrder(To to) => Of(to).Where(lane => lane.Key.Kind != LaneKind.Scheduled);
}
