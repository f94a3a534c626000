namespace PeerPigeon.Actors.Links;

/// <summary>What a packet carries. One packet of a session can carry both.</summary>
[Flags]
internal enum TrafficClasses
{
    None = 0,

    /// <summary>Requests, topics, and data of a sender that was idle. It needs no turn of the <see cref="Common.SendScheduler"/>.</summary>
    Interactive = 1,

    Bulk = 2,
}

/// <summary>The back-pressure from a link to one sender, whose packets stay in order. Both actors use it, so no packet needs a reply.</summary>
/// <remarks>The sender creates packets only while there is room. Its data therefore waits where an urgent message can still overtake it.</remarks>
/// <param name="wake">Called on the link's actor when there is room again. It must only post a message.</param>
internal sealed class SendFlow(Action wake)
{
    private readonly Lock _gate = new();
    private long _interactiveBytes, _bulkBytes, _allowance = 8 * 1024;
    private int _packets;
    private TrafficClasses _awaited;
    private bool _isHeld, _isInBulk, _awaitsTurn, _hasAwaitedTurn;
    private volatile int _packetBytes = 4 * 1024;

    /// <summary>The size of a packet that does not occupy the link for long.</summary>
    public int PacketBytes => _packetBytes;

    /// <summary>Only the link's actor may use it.</summary>
    public FlowQueue Queue { get; } = new();

    /// <summary>The classes that the sender may add. The sender is woken when there is room for the others.</summary>
    public TrafficClasses CheckRoom()
    {
        lock (_gate)
        {
            TrafficClasses room = RoomBelow(_allowance);
            _awaited = (TrafficClasses.Interactive | TrafficClasses.Bulk) & ~room;
            return room;
        }
    }

    /// <summary>Whether all of the sender's overdue packets still wait for the link's turn, or did so until recently.</summary>
    public bool ExplainsDelay(long overduePackets)
    {
        lock (_gate)
        {
            bool explains = _awaitsTurn ? _packets >= overduePackets : _hasAwaitedTurn;
            _hasAwaitedTurn = _awaitsTurn;
            return explains;
        }
    }

    /// <summary>Counts a packet. The sender calls it before it passes the packet to the link.</summary>
    public void Add(int bytes, TrafficClasses classes)
    {
        lock (_gate)
            Count(bytes, classes, packets: 1);
    }

    /// <summary>Called by the link when it has written or dropped a packet.</summary>
    public void Remove(int bytes, TrafficClasses classes, int packetBytes, long allowance)
    {
        lock (_gate)
        {
            Count(-bytes, classes, packets: -1);
            _packetBytes = packetBytes;
            _allowance = allowance;
            _awaitsTurn = false;
            _isInBulk = classes.HasFlag(TrafficClasses.Bulk);
            WakeIfRoom();
        }
    }

    /// <summary>Called by the link when the flow's packets wait for its turn.</summary>
    public void OnAwaitingTurn()
    {
        lock (_gate)
        {
            _awaitsTurn = true;
            _hasAwaitedTurn = true;
        }
    }

    /// <summary>Lets the link refuse or allow further bulk data, whatever is queued.</summary>
    public void Hold(bool isHeld)
    {
        lock (_gate)
        {
            _isHeld = isHeld;
            WakeIfRoom();
        }
    }

    private void Count(int bytes, TrafficClasses classes, int packets)
    {
        _packets += packets;
        if (classes.HasFlag(TrafficClasses.Bulk))
            _bulkBytes += bytes;
        else
            _interactiveBytes += bytes;
    }

    // Bulk data starts with one packet, because the link may have to wait for its turn.
    private TrafficClasses RoomBelow(long bytes) => (_interactiveBytes < bytes ? TrafficClasses.Interactive : TrafficClasses.None)
        | (_bulkBytes < (_isInBulk ? bytes : 1) && !_isHeld ? TrafficClasses.Bulk : TrafficClasses.None);

    private void WakeIfRoom()
    {
        if ((_awaited & RoomBelow(_allowance / 2)) == TrafficClasses.None)
            return;
        _awaited = TrafficClasses.None;
        wake();
    }
}
