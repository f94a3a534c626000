using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>What the messages of a lane wait for.</summary>
internal enum LaneKind
{
    /// <summary>Room in the window: the messages to an addressee, or work that has had no attempt or has only lost its worker.</summary>
    Queue,

    /// <summary>Room in the window, for work that has failed. It has a lane of its own, because later work may pass it.</summary>
    Retries,

    /// <summary>Their <see cref="CallOptions.NotBefore"/>. They have no place in any order yet.</summary>
    Scheduled,

    /// <summary>The end of the delay after an attempt.</summary>
    Delayed,

    /// <summary>The outcome of earlier work with their <see cref="CallOptions.OrderingKey"/>.</summary>
    Blocked,

    /// <summary>The selection of subscribers, for the <see cref="OutgoingMessage.IsOpenPart">open parts</see> of events on any topic.</summary>
    Unselected,
}

/// <param name="Topic">Empty for the messages to an addressee, and for open parts.</param>
internal readonly record struct LaneKey(To To, string Topic, LaneKind Kind)
{
    public static LaneKey Unselected => new(To.Subscribers, "", LaneKind.Unselected);

    public static LaneKey Of(OutgoingMessage message, LaneKind kind) =>
        new(message.To, message is { IsWork: true, IsOpenPart: false } ? message.Topic : "", kind);
}

/// <summary>Messages of one queue that wait for the same thing: some in the window, and the others in a tail on the disk.</summary>
internal sealed class OutboxLane(LaneKey key, QueueTail tail)
{
    private RowPosition _lastTurn, _roundEnd;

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

    /// <summary>Chooses the message of its tail that enters the window next. The tail must not be empty.</summary>
    /// <remarks>Retries take turns in rounds, because one that fails again returns to its place at the front of the tail.</remarks>
    public RowPosition NextTurn()
    {
        if (key.Kind != LaneKind.Retries || tail.FirstStrict is not null)
            return tail.First!.Value;

        RowPosition? next = tail.After(_lastTurn).Select(position => (RowPosition?)position).FirstOrDefault();
        if (next is null || next > _roundEnd)
        {
            next = tail.First;
            _roundEnd = tail.Last!.Value;
        }

        _lastTurn = next!.Value;
        return _lastTurn;
    }
}
