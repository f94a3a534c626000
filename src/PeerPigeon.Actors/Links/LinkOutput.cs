using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Schedules all outgoing frames of a link by priority: control frames, then messages and sparse flows, then busy flows.</summary>
/// <remarks>
/// A link gets only what its <see cref="LinkWindows"/> allow, and the rest waits here, where it can be overtaken.
/// Routed frames and broadcasts take turns. Sessions, documents and files are <see cref="LinkFlows"/>. Files keep their own queues, and send when
/// <see cref="Writable"/> is raised.
/// </remarks>
/// <param name="mesh">Provides the scheduler, the queue limits and the timeouts.</param>
/// <param name="remote">Holds the link.</param>
/// <param name="router">Is notified of congestion.</param>
/// <param name="clock">Schedules the polling of a busy link.</param>
/// <param name="end">Closes the link.</param>
internal sealed class LinkOutput(MeshContext mesh, RemoteEnd remote, IActorRef router, IActorClock clock, Action<LinkEnding> end) : LinkFlows.IWriter
{
    // Allowed beyond the window, so that a stream chunk that filled it does not block messages. Sized for a typical chunk and for the largest.
    private const long BroadcastHeadroom = 24 * 1024, RoutedHeadroom = 96 * 1024;
    private const long BlockingBytes = 256 * 1024;

    // A bulk datagram up to this size needs no turn, unless it follows a larger one.
    private const int SmallDatagramBytes = 1024;

    private readonly SendQueue _controls = new(mesh.Settings.Link.QueueBytes);
    private readonly SendQueue _routed = new(mesh.Settings.Link.QueueBytes);
    private readonly Queue<OutgoingFrame> _messages = [];      // never shed: the router holds broadcasts back, and binary messages are refused
    private readonly BacklogFeed _backlog = new(remote.Id, router);
    private readonly FlowQueue _datagrams = new();
    private long _messageBytes;
    private byte _fragmentedFrames;
    private bool _isFull;
    private bool _isBehind;
    private bool _isLeaving;

    /// <summary>Raised with the size of each text frame written to the link, except control frames.</summary>
    public event Action<int>? Sent;

    /// <summary>Raised when queued frames were dropped to make room.</summary>
    public event Action? Shed;

    /// <summary>Raised when they were control frames.</summary>
    public event Action? ControlShed;

    /// <summary>Raised when a refused stream may try again.</summary>
    public event Action? Writable;

    /// <inheritdoc cref="LinkWindows.Progress" />
    public long Progress => Windows.Progress;

    /// <inheritdoc cref="LinkWindows.ChunkBytes" />
    public int ChunkBytes => Windows.ChunkBytes;

    bool LinkFlows.IWriter.IsLeaving => _isLeaving;

    private LinkWindows Windows => field ??= new(remote, clock, Drain);

    private LinkTurn Turn => field ??= new(mesh.Sending, clock, Ping, OnTurn);

    private LinkFlows Flows => field ??= new(this, Turn, clock);

    private bool HasFrames => !_controls.IsEmpty || !_routed.IsEmpty || _messages.Count > 0;

    /// <summary>Sends or queues a control frame or a routed frame.</summary>
    /// <returns>Whether the frame was written or queued.</returns>
    public bool Send(ReadOnlyMemory<byte> utf8, bool isControl)
    {
        if (LinkFor(utf8) is not { } link)
            return false;
        SendQueue queue = isControl ? _controls : _routed;
        bool isFirstInLine = _controls.IsEmpty && queue.IsEmpty;
        bool maySend = isFirstInLine && (isControl || HasRoom(link, RoutedHeadroom));
        SendOutcome outcome = maySend ? Write(link, new OutgoingFrame(null, utf8), isControl) : SendOutcome.Full;
        if (outcome != SendOutcome.Full)
            return outcome == SendOutcome.Sent;
        int shed = queue.Add(utf8, isControl);
        if (shed > 0)
            Shed?.Invoke();
        if (shed > 0 && isControl)
            ControlShed?.Invoke();
        for (; shed > 0; shed--)
            mesh.Counters.Drop(DropReason.LinkFull);
        StartPolling();
        return true;
    }

    public void SendControl(LinkControl control) => Send(control.Encode(), isControl: true);

    /// <summary>Sends or queues a packet of a flow. The flow's sender bounds the queue.</summary>
    public void Send(SendFlow flow, ReadOnlyMemory<byte> frame, TrafficClasses classes)
    {
        FlowQueue.Packet packet = new(frame, classes, flow);
        if (LinkFor(frame) is not { } link)
        {
            Release(packet);
            return;
        }

        if (classes.HasFlag(TrafficClasses.Bulk))
            Windows.OnBulk();
        Flows.Add(flow.Queue, packet);
        DrainFlows(link);
    }

    /// <summary>Sends or queues a datagram as bulk data.</summary>
    public void SendBulk(ReadOnlyMemory<byte> utf8)
    {
        if (LinkFor(utf8) is not { } link)
            return;
        if (remote.Features.IsNative && link.IsSealed)
            utf8 = PackedFrames.Pack(utf8, mesh.CompressesOn(link));
        if (!_datagrams.IsEmpty && _datagrams.Bytes + utf8.Length > mesh.Settings.Link.QueueBytes)
        {
            mesh.Counters.Drop(DropReason.LinkFull);
            return;
        }

        bool isSmall = _datagrams.IsEmpty && utf8.Length <= SmallDatagramBytes;
        if (!isSmall)
            Windows.OnBulk();
        Flows.Add(_datagrams, new FlowQueue.Packet(utf8, isSmall ? TrafficClasses.Interactive : TrafficClasses.Bulk, Sender: null));
        DrainFlows(link);
    }

    /// <summary>Sends or queues a broadcast.</summary>
    public void SendBroadcast(ReadOnlyMemory<byte> utf8)
    {
        if (LinkFor(utf8) is { } link)
            SendMessage(link, new OutgoingFrame(null, utf8));
    }

    /// <summary>Sends or queues a binary message: a header and its binary frame.</summary>
    /// <returns><see cref="SendOutcome.Full"/> if it would exceed the link's send limit, counting the queued data.</returns>
    public SendOutcome SendBinary(byte[] header, ReadOnlyMemory<byte> bytes)
    {
        var message = new OutgoingFrame(header, bytes);
        return remote.Link is not { } link ? SendOutcome.Closed
            : _isFull || link.PendingBytes > link.SendLimit - _messageBytes - message.Cost ? SendOutcome.Full
            : SendMessage(link, message);
    }

    /// <summary>Sends the chunk of a stream, if nothing else waits and the window has room. Otherwise <see cref="Writable"/> follows.</summary>
    public SendOutcome SendChunk(byte[] header, ReadOnlyMemory<byte> bytes)
    {
        if (remote.Link is not { } link)
            return SendOutcome.Closed;
        var chunk = new OutgoingFrame(header, bytes);
        bool isFirstInLine = !HasFrames && Flows.IsTimeForFiles;
        bool maySend = isFirstInLine && HasRoomForChunk(link) && link.PendingBytes <= (link.SendLimit / 2) - chunk.Cost;
        SendOutcome outcome = maySend && (_isLeaving || Turn.TryUse()) ? Write(link, chunk, isControl: false) : SendOutcome.Full;
        if (outcome == SendOutcome.Sent)
        {
            Windows.OnFlowWritten(bytes.Length);
            Turn.OnWritten(link, bytes.Length);
            Flows.OnChunkWritten(bytes.Length);
        }
        else if (outcome == SendOutcome.Full)
        {
            Flows.OnChunkRefused();
        }

        StartPolling();
        return outcome;
    }

    /// <summary>A file starts, and will ask for <see cref="ChunkBytes"/>.</summary>
    public void OnFileOpened() => Windows.OnBulk();

    public void OnPong(LinkControl.Pong pong) => Turn.OnPong(pong, remote.Link);

    public void OnLinkOpened(bool isOnDemand) => mesh.Sending.Queues.Add(remote.Link!, isOnDemand, clock);

    /// <summary>The link closes or its actor stops, so other links must not wait for it.</summary>
    public void LeaveScheduler()
    {
        Turn.End();
        if (remote.Link is { } link)
            mesh.Sending.Queues.Remove(link);
    }

    /// <inheritdoc cref="BacklogFeed.OnFetched" />
    public void OnBacklogFetched(bool isBlocked)
    {
        _backlog.OnFetched(isBlocked);
        if (remote.Link is { } link)
            Drain(link);
    }

    /// <summary>Sets whether the neighbour reads more slowly than the link accepts data.</summary>
    public void OnBehind(bool isBehind) => SetCongestion(_isFull, isBehind);

    /// <summary>Leaves the network: closes the link after all queued frames are written, or after a timeout.</summary>
    public void Leave()
    {
        if (remote.Link is null)
            return;
        _isLeaving = true;
        clock.Once("leave", mesh.Settings.Link.LeaveTimeout, SendGoodbyeAndClose);
        if (Flows.HasPackets)
            StartPolling();
        else if (!HasFrames)
            SendGoodbyeAndClose();
    }

    /// <summary>Sends a goodbye with the reason for closing. It bypasses the queues, which are dropped with the link.</summary>
    /// <remarks>This short frame often fits even when the next queued frame does not.</remarks>
    public void SendGoodbye(string reason)
    {
        if (remote.IsNative)
            SendLast(new LinkControl.Goodbye(reason).Encode());
    }

    /// <summary>Sends the last frame of a link, bypassing the queues.</summary>
    public void SendLast(byte[] utf8)
    {
        if (remote.Link?.TrySend(new LinkFrame(utf8, IsBinary: false)) == SendOutcome.Sent)
            mesh.Counters.Traffic.CountSent(TrafficPurpose.Upkeep, utf8.Length);
    }

    /// <summary>Drops the queued frames when the link has closed.</summary>
    /// <param name="isReplaced">Whether a new link replaces it. A leave in progress then applies to the new link.</param>
    public void OnLinkEnded(bool isReplaced)
    {
        if (!isReplaced)
        {
            _isLeaving = false;
            clock.Cancel("leave");
        }

        _controls.Clear();
        _routed.Clear();
        _messages.Clear();
        _backlog.Reset();
        Flows.Clear(flow => Release(flow.Remove()));
        Windows.Reset();
        _messageBytes = 0;
        StopPolling();
        SetCongestion(isFull: false, _isBehind);
    }

    // Flows leave half of the send limit to messages, whose publishers are held back when the link is full.
    bool LinkFlows.IWriter.HasRoom(ILink link, FlowWindow window) => _controls.IsEmpty && window switch
    {
        FlowWindow.Sparse => HasRoom(link, RoutedHeadroom),
        _ when link.PendingBytes > link.SendLimit / 2 && !_isLeaving => false,
        FlowWindow.Interactive => HasRoom(link, headroom: 0),
        _ => HasRoomForChunk(link),
    };

    int LinkFlows.IWriter.Write(ILink link, FlowQueue flow)
    {
        ReadOnlyMemory<byte> whole = flow.First.Bytes;
        ReadOnlyMemory<byte> frame = whole;
        int length = whole.Length - flow.Offset;
        bool canFragment = flow == _datagrams && remote.Features.IsNative && link.IsSealed;
        bool needsFragments = flow.Offset > 0 || length > ChunkBytes;
        if (canFragment && needsFragments)
        {
            length = Math.Min(length, ChunkBytes);
            frame = FrameFragments.Encode(_fragmentedFrames, whole.Span, flow.Offset, length);
        }

        if (Write(link, new OutgoingFrame(null, frame), isControl: false, whole) == SendOutcome.Full)
            return 0;
        Windows.OnFlowWritten(frame.Length);
        flow.Offset += length;
        if (flow.Offset == whole.Length)
        {
            _fragmentedFrames += (byte)(length < whole.Length ? 1 : 0);
            Release(flow.Remove());
        }

        return frame.Length;
    }

    bool LinkFlows.IWriter.TryServeFiles()
    {
        if (HasFrames || _isLeaving)
            return false;
        Writable?.Invoke();
        return true;
    }

    // A sender may queue one packet on a slow link, and on a fast one enough to last until its actor runs again.
    private void Release(FlowQueue.Packet packet)
    {
        int packetBytes = Windows.PacketBytes;
        packet.Sender?.Remove(packet.Bytes.Length, packet.Classes, packetBytes, allowance: Math.Max(packetBytes, Windows.Bytes - (2 * packetBytes)));
    }

    private void DrainFlows(ILink link)
    {
        Flows.Drain(link);
        if (Flows.IsBlocked || Turn.IsHeld)
            StartPolling();
    }

    private void Ping(LinkControl.Ping ping)
    {
        if (remote.IsNative)
            SendControl(ping);
    }

    private void OnTurn()
    {
        Windows.Restart();
        StartPolling();
        Drain(remote.Link!);
    }

    private ILink? LinkFor(ReadOnlyMemory<byte> utf8)
    {
        if (remote.Link is not { } link || utf8.Length <= link.MaxFrameBytes)
            return remote.Link;
        mesh.Counters.Drop(DropReason.FrameTooLarge);
        return null;
    }

    private SendOutcome SendMessage(ILink link, OutgoingFrame message)
    {
        if (_controls.IsEmpty && _messages.Count == 0 && HasRoom(link, BroadcastHeadroom))
        {
            SendOutcome outcome = Write(link, message, isControl: false);
            if (outcome != SendOutcome.Full || message.Header is not null)
                return outcome;
        }

        _messages.Enqueue(message);
        _messageBytes += message.Cost;
        StartPolling();
        if (_messageBytes > BlockingBytes)
            _backlog.OnWaiting(Progress, clock.Now);
        return SendOutcome.Sent;
    }

    // While leaving, the window is ignored so that everything is written quickly.
    private bool HasRoom(ILink link, long headroom) => Windows.HasRoom(link, headroom) || _isLeaving;

    private bool HasRoomForChunk(ILink link) => _isLeaving || Windows.HasRoomForBulk(link);

    // The packet is given for a flow, and is more than the frame if that is a fragment.
    private SendOutcome Write(ILink link, OutgoingFrame frame, bool isControl, ReadOnlyMemory<byte>? packet = null)
    {
        SendOutcome outcome = frame.WriteTo(link, mesh.Counters, packet);
        if (outcome == SendOutcome.Sent)
        {
            Windows.OnWritten(frame.Bytes.Length);
            if (!isControl && frame.Header is null && packet is null)
                Flows.OnOtherWritten(frame.Bytes.Length);
            if (!isControl && frame.Header is null)
                Sent?.Invoke(frame.Bytes.Length);
        }
        else if (outcome == SendOutcome.Full && frame.Header is null)
        {
            SetCongestion(isFull: true, _isBehind);
        }

        return outcome;
    }

    private void StartPolling()
    {
        if (Windows.IsMeasuring)
            return;
        Windows.Begin();
        clock.Every("drain", mesh.Settings.Link.DrainInterval, Poll);
    }

    private void Poll()
    {
        if (remote.Link is not { } link)
            return;
        MonotonicTime now = clock.Now;
        if (!HasFrames && !Flows.IsBlocked && Turn.IsHeld)
            Windows.Skip(link);
        else
            Windows.Update(link, isOnlyFlows: !HasFrames && Flows.IsBlocked);
        TimeSpan limit = mesh.Settings.Link.StallTimeout;
        if (now - Windows.ProgressAt >= limit)
        {
            end(new LinkEnding($"the peer accepted no data for {limit.TotalSeconds} s (link.stall-timeout)"));
            return;
        }

        Turn.Update(link, Flows.HasBulk);
        Drain(link);
        if (remote.Link is null)
            return;
        if (_messages.Count > 0 || _backlog.IsBlocked)
            _backlog.OnWaiting(Progress, now);
        else if (!HasFrames && !Flows.IsBlocked && !Turn.IsHeld)
            StopPolling();
    }

    private void Drain(ILink link)
    {
        while (TryWriteFirst(link, _controls, isControl: true))
        {
        }

        // Not short-circuited: the two kinds take turns.
        while (_controls.IsEmpty && ((HasRoom(link, RoutedHeadroom) && TryWriteFirst(link, _routed, isControl: false)) | TryWriteMessage(link)))
        {
        }

        _backlog.OnDrained(_messageBytes, Windows.Bytes);
        if (!HasFrames)
            SetCongestion(isFull: false, _isBehind);
        DrainFlows(link);
        if (_isLeaving && !HasFrames && !Flows.HasPackets)
            SendGoodbyeAndClose();
    }

    private bool TryWriteFirst(ILink link, SendQueue queue, bool isControl)
    {
        if (!queue.TryPeek(out ReadOnlyMemory<byte> utf8))
            return false;
        if (Write(link, new OutgoingFrame(null, utf8), isControl) == SendOutcome.Full)
            return false;
        queue.Remove();
        return true;
    }

    private bool TryWriteMessage(ILink link)
    {
        if (!_messages.TryPeek(out OutgoingFrame message) || !HasRoom(link, BroadcastHeadroom)
            || Write(link, message, isControl: false) == SendOutcome.Full)
            return false;
        _messageBytes -= _messages.Dequeue().Cost;
        return true;
    }

    private void SendGoodbyeAndClose()
    {
        SendGoodbye(LinkReasons.LeftNetwork);
        end(new LinkEnding(LinkReasons.LeftNetwork, OnPurpose: true));
    }

    private void StopPolling()
    {
        if (Windows.IsMeasuring)
            clock.Cancel("drain");
        Windows.End();
    }

    private void SetCongestion(bool isFull, bool isBehind)
    {
        bool wasCongested = _isFull || _isBehind;
        _isFull = isFull;
        _isBehind = isBehind;
        if ((isFull || isBehind) == wasCongested)
            return;
        router.Tell(wasCongested ? new NetworkRouterProtocol.LinkClear(remote.Id) : new NetworkRouterProtocol.LinkCongested(remote.Id));
    }
}
