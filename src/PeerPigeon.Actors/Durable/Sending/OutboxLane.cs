using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Identifies the messages to one addressee that are due, or those that are not.</summary>
internal readonly record struct LaneKey(To To, bool IsScheduled)
{
    public static LaneKey Of(OutgoingMessage message) => new(message.To, message.IsScheduled);
}

/// <summary>Messages that wait for the same thing: some in the window, and the others in a tail on the disk. Scheduled ones have no window.</summary>
internal sealed class OutboxLane(LaneKey key, QueueTail tail)
{
    public LaneKey Key => key;

    public QueueTail Tail => tail;

    /// <summary>The number of messages in its window.</summary>
    public int Active { get; set; }

    /// <summary>The number of messages in its tail that are also in the <see cref="OutgoingIndex"/>.</summary>
    public int Indexed { get; set; }

    /// <summary>The highest sequence number that has been in its window.</summary>
    public long LastEntered { get; set; }

    public DurableId? LastSpilled { get; set; }
}
