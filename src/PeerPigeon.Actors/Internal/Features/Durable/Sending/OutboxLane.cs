using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>What the messages of a lane wait for.</summary>
internal enum LaneKind
{
    /// <summary>Room in the window: the messages to an addressee, or work that has had no attempt.</summary>
    Queue,

    /// <summary>Room in the window, for work that has had an attempt. It has a lane of its own, because later work may pass it.</summary>
    Retries,

    /// <summary>Their <see cref="CallOptions.NotBefore"/>. They have no place in any order yet.</summary>
    Scheduled,

    /// <summary>The end of the delay after an attempt.</summary>
    Delayed,

    /// <summary>The outcome of earlier work with their <see cref="CallOptions.OrderingKey"/>.</summary>
    Blocked,
}

/// <param name="Topic">Empty for the messages to an addressee.</param>
internal readonly record struct LaneKey(To To, string Topic, LaneKind Kind)
{
    public static LaneKey Of(OutgoingMessage message, LaneKind kind) => new(message.To, message.IsWork ? message.Topic : "", kind);
}

/// <summary>Messages of one queue that wait for the same thing: some in the window, and the others in a tail on the disk.</summary>
internal sealed class OutboxLane(LaneKey key, QueueTail tail)
{
    public LaneKey Key => key;

    public QueueTail Tail => tail;

    /// <summary>Whether its messages cannot run yet, so that it has no window.</summary>
    public bool IsParked => key.Kind is not (LaneKind.Queue or LaneKind.Retries);

    /// <summary>The number of messages in its window.</summary>
    public int Active { get; set; }

    /// <summary>The number of messages in its tail that are also in the <see cref="OutgoingIndex"/>.</summary>
    public int Indexed { get; set; }

    /// <summary>The highest sequence number that has been in its window.</summary>
    public long LastEntered { get; set; }

    public DurableId? LastSpilled { get; set; }
}
