using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Shares one link among its flows, as FQ-CoDel does: sparse flows first, and the others by deficit round robin.</summary>
/// <remarks>
/// Each session is a flow, and so are all documents, and all files. Flows that have only bulk data send during the
/// link's turn. Files keep their own queues, and send when the writer asks them to.
/// </remarks>
/// <param name="writer">Knows the link's windows.</param>
internal sealed class LinkFlows(LinkFlows.IWriter writer, LinkTurn turn, IActorClock clock)
{
    // Bounds what the flows catch up after a burst of broadcasts.
    private const long MaxOwedBytes = 64 * 1024;

    private readonly List<FlowQueue> _round = [];
    private readonly List<SendFlow> _held = [];
    private readonly FlowQueue _files = new();
    private long _owed;
    private bool _isServingFiles, _areFilesWaiting;

    /// <summary>The operations of <see cref="LinkOutput"/> on the link itself.</summary>
    public interface IWriter
    {
        /// <summary>The size of a frame that does not occupy the link for long.</summary>
        int ChunkBytes { get; }

        /// <summary>Whether the link is being closed, so that nothing should wait for a turn.</summary>
        bool IsLeaving { get; }

        bool HasRoom(ILink link, FlowWindow window);

        /// <summary>Writes the first packet of a flow, or its next fragment.</summary>
        /// <returns>The size of the frame, or 0 if the link is full.</returns>
        int Write(ILink link, FlowQueue flow);

        /// <summary>Lets the files send chunks until one is refused.</summary>
        /// <returns>False if they may not send now.</returns>
        bool TryServeFiles();
    }

    public bool HasPackets => _round.Count > (_round.Contains(_files) ? 1 : 0);

    public bool HasBulk => _held.Count > 0 || _round.Exists(static flow => !flow.IsInteractive);

    /// <summary>Whether a flow waits for room in the link, and not only for a turn.</summary>
    public bool IsBlocked { get; private set; }

    public void Add(FlowQueue flow, FlowQueue.Packet packet)
    {
        if (flow.IsEmpty)
            Join(flow);
        flow.Add(packet);
    }

    /// <summary>Whether a file may send a chunk without overtaking another flow.</summary>
    public bool IsTimeForFiles => _isServingFiles ? _files.Deficit > 0 || _round.Count == 1 : !HasPackets;

    public void OnChunkWritten(int bytes) => _files.Deficit = HasPackets ? _files.Deficit - bytes : writer.ChunkBytes;

    public void OnChunkRefused()
    {
        _areFilesWaiting = true;
        IsBlocked = true;
        if (!_round.Contains(_files))
            Join(_files);
    }

    /// <summary>Broadcasts and routed frames may exceed the window of the flows. The flows may then send as much, or they would starve.</summary>
    public void OnOtherWritten(int bytes) => _owed = HasPackets ? Math.Min(_owed + bytes, MaxOwedBytes) : 0;

    /// <summary>Writes as much as the windows and the turn allow.</summary>
    public void Drain(ILink link)
    {
        if (_held.Count > 0 && turn.TryUse())
            ReleaseHeld();
        IsBlocked = false;
        for (int i = 0; i < _round.Count;)
        {
            FlowQueue flow = _round[i];
            bool maySendAhead = flow.IsSparse(clock.Now) && writer.HasRoom(link, FlowWindow.Sparse);
            int bytes = maySendAhead ? Write(link, flow) : 0;
            if (bytes > 0)
                flow.OnSentAhead(bytes);
            else
                i++;
        }

        // The flow at the position sends next. Those before it cannot send now, and keep their place.
        for (var position = 0; position < _round.Count;)
        {
            FlowQueue flow = _round[position];
            if (flow.Deficit <= 0)
            {
                _round.RemoveAt(position);
                Join(flow);
            }
            else if (!TryServe(link, flow))
            {
                position++;
            }
        }
    }

    /// <summary>Drops all packets, because the link has closed.</summary>
    /// <param name="drop">Removes the first packet of a flow.</param>
    public void Clear(Action<FlowQueue> drop)
    {
        foreach (FlowQueue flow in _round)
        {
            while (!flow.IsEmpty)
                drop(flow);
        }

        _round.Clear();
        ReleaseHeld();
        _owed = 0;
        IsBlocked = false;
    }

    // A flow keeps its debt while it is empty, or it could exceed its share with one large packet at a time.
    private void Join(FlowQueue flow)
    {
        flow.Deficit = Math.Min(flow.Deficit, 0) + writer.ChunkBytes;
        _round.Add(flow);
    }

    private bool TryServe(ILink link, FlowQueue flow)
    {
        // Once a flow lacks room, a later one must not take the room that appears meanwhile.
        bool hasRoom = !IsBlocked && writer.HasRoom(link, HasBulk ? FlowWindow.Bulk : FlowWindow.Interactive);
        if (!hasRoom && !MayCatchUp(link, flow))
        {
            IsBlocked = true;
            return false;
        }

        if (!flow.IsInteractive && !writer.IsLeaving && !turn.TryUse())
        {
            if (!flow.IsEmpty)
                flow.First.Sender?.OnAwaitingTurn();
            return false;
        }

        if (flow == _files)
            return TryServeFiles();
        int bytes = Write(link, flow);
        flow.Deficit -= bytes;
        _owed -= _owed > 0 ? bytes : 0;
        IsBlocked |= bytes == 0;
        return bytes > 0;
    }

    private bool MayCatchUp(ILink link, FlowQueue flow) => _owed > 0 && flow != _files && writer.HasRoom(link, FlowWindow.Sparse);

    private bool TryServeFiles()
    {
        // Files send nothing on a link that is being closed, and must not keep the other flows from emptying.
        if (writer.IsLeaving)
            return _round.Remove(_files);
        _isServingFiles = true;
        _areFilesWaiting = false;
        bool wasServed = writer.TryServeFiles();
        _isServingFiles = false;
        if (wasServed && !_areFilesWaiting)
            return _round.Remove(_files);
        IsBlocked = _files.Deficit > 0;
        return !IsBlocked;
    }

    private int Write(ILink link, FlowQueue flow)
    {
        FlowQueue.Packet packet = flow.First;
        bool isBulk = packet.Classes.HasFlag(TrafficClasses.Bulk);
        bool hasTurn = isBulk && turn.TryUse();
        bool lacksTurn = isBulk && !hasTurn;

        // Without this, every request would take another packet of bulk data past the scheduler.
        if (lacksTurn && packet.Sender is { } sender && !_held.Contains(sender))
        {
            _held.Add(sender);
            sender.Hold(isHeld: true);
        }

        int bytes = writer.Write(link, flow);
        if (hasTurn && bytes > 0)
            turn.OnWritten(link, bytes);
        if (flow.IsEmpty)
            _round.Remove(flow);
        return bytes;
    }

    private void ReleaseHeld()
    {
        _held.ForEach(static sender => sender.Hold(isHeld: false));
        _held.Clear();
    }
}

/// <summary>The limits on a link's unsent bytes that apply to flows, from the largest to the smallest.</summary>
internal enum FlowWindow
{
    /// <summary>That of routed frames.</summary>
    Sparse,

    /// <summary>For busy flows while the link has no bulk data.</summary>
    Interactive,

    Bulk,
}
