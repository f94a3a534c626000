using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>One end of an encrypted, reliable connection between two members. It does not depend on any one link.</summary>
internal abstract class Session
{
    /// <summary>How long a client keeps a session without hearing from the server. The server keeps it twice as long.</summary>
    protected static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private readonly SessionPacketType _dataType;
    private SessionScheduler.Alarm? _alarm;
    private string _previousTopic = "";
    private bool _isScheduled;
    private bool _isTunnelTurn, _isBulkTurn;
    private TrafficClasses _room, _inSegment, _lastTaken;
    private bool _wantsAcknowledgement;
    private bool _isExempt, _isDemoted;
    private long? _lastFlushSegment;

    protected Session(SessionTable table, PeerId peer, long id, SessionPacketType dataType)
    {
        Table = table;
        Peer = peer;
        Id = id;
        _dataType = dataType;
        ActiveAt = Now;
        Channel = new(TakeInTurn, Deliver);
        Path = new(this, Transport, Channel.Sender);
        Tunnels = new(this);
        WakeAt(ActiveAt + IdleTimeout);
    }

    public PeerId Peer { get; }

    public long Id { get; }

    public MonotonicTime Now => Transport.Scheduler.Now;

    /// <summary>When the session last received a packet or had a new reply to send.</summary>
    public MonotonicTime ActiveAt { get; protected set; }

    /// <summary>When the session last received a packet.</summary>
    public MonotonicTime ReceivedAt { get; private set; } = MonotonicTime.Start;

    public TimeSpan RoundTrip => Channel.Sender.LastRoundTrip;

    /// <summary>Whether the other end has acknowledged every message that was taken.</summary>
    public bool IsDrained => Channel.IsDrained;

    /// <summary>The number of segments that the other end has acknowledged.</summary>
    public long Acknowledged => Channel.Sender.Acknowledged;

    /// <summary>The number of the segment in which the next message will begin.</summary>
    public long NextSegment => Channel.Sender.NextNumber;

    /// <summary>How often the oldest unanswered packet has been repeated.</summary>
    public virtual int Retries => Channel.Sender.Timeouts;

    public bool IsClosed { get; private set; }

    /// <summary>Whether both ends read binary frames and compressed messages. The handshake decides it.</summary>
    public bool IsBinary { get; protected set; }

    public SessionTunnels Tunnels { get; }

    public SessionTransport Transport => Table.Transport;

    /// <summary>Whether no tunnel is left and all data is acknowledged, or waiting for that is pointless.</summary>
    public virtual bool IsFlushed => IsSilent || HasPeerLeft || HasFlushedQueue || (Tunnels.IsEmpty && Channel.IsDrained);

    /// <summary>Whether messages wait to be taken, other than those that were queued too late for the flush.</summary>
    public bool HasQueueToFlush => Handler.QueuedBytes > 0 && _lastFlushSegment is null;

    /// <summary>The number of acknowledged segments, without those that a flush does not wait for.</summary>
    public long FlushProgress => Math.Min(Acknowledged, _lastFlushSegment ?? long.MaxValue);

    /// <summary>Whether the other end has said that it leaves the network, and has shown no sign of a return.</summary>
    public bool HasPeerLeft { get; set; }

    /// <summary>Whether a retransmission has gone unanswered too. A single timeout is normal on a lossy path.</summary>
    protected bool IsSilent => Channel.Sender.Timeouts > 1;

    /// <summary>Whether all that was queued when this peer began to leave is acknowledged. Steady traffic never lets a session drain.</summary>
    protected bool HasFlushedQueue => Acknowledged >= _lastFlushSegment && !ExtendsFlush;

    protected SessionTable Table { get; }

    protected abstract ISessionHandler Handler { get; }

    protected ReliableChannel Channel { get; }

    protected SessionPath Path { get; }

    /// <summary>Null until the handshake is complete, and after the session has closed.</summary>
    protected SessionCipher? Cipher { get; set; }

    private bool ExtendsFlush => Handler.ExtendsFlush || !Tunnels.IsEmpty;

    /// <returns>False if the packet was not encrypted for this session.</returns>
    public bool TryReceive(SessionPacket packet)
    {
        if (packet.Session != Id || Cipher?.Decrypt(packet.Body.Span, Transport.Epoch) is not { } plaintext)
            return false;
        HasPeerLeft = false;
        ReceivedAt = Now;
        ActiveAt = ReceivedAt;
        long acknowledged = Channel.Sender.Acknowledged;
        if (Segment.TryRead(plaintext, out Segment segment) && Channel.Receive(segment, ActiveAt))
        {
            if (Channel.Sender.Acknowledged > acknowledged)
                Path.OnAcknowledged();
            Tunnels.OnAcknowledged();
            if (!segment.Data.IsEmpty)
                OnTraffic(segment.Data.Length);
            ReviewFlush();
            TransmitSoon();
            return true;
        }

        Transport.Mesh.Counters.Drop(DropReason.InvalidContent);
        Close();
        return true;
    }

    public void TransmitSoon()
    {
        if (!_isScheduled)
            Transport.Scheduler.TransmitSoon(this);
        _isScheduled = true;
    }

    /// <summary>Makes both ends acknowledge at once, instead of waiting for data that could carry the acknowledgement.</summary>
    public void RequestAcknowledgement()
    {
        _wantsAcknowledgement = true;
        TransmitSoon();
    }

    /// <summary>Makes the other end answer, unless it already has something to acknowledge.</summary>
    public void KeepAlive()
    {
        if (Channel.IsDrained)
            Channel.Probe(Now);
        TransmitSoon();
    }

    /// <summary>Sends all that is due and fits into the window.</summary>
    public virtual void Transmit()
    {
        _isScheduled = false;
        if (Cipher is null)
            return;
        MonotonicTime now = Now;
        SegmentSender sender = Channel.Sender;
        Path.Update(isOverdue: sender.Timeouts > 0);
        if (sender.Deadline <= now && Path.IsQueued(now))
            sender.Postpone(now);
        if (_wantsAcknowledgement)
            Channel.HurryAck(now);
        bool maySend = SendSegments(now);
        if (_wantsAcknowledgement && !IsClosed && !Channel.IsDrained)
        {
            Channel.Probe(now);
            maySend = SendSegments(now);
        }

        _wantsAcknowledgement = false;
        ReviewFlush();
        WakeAt(maySend || Path.IsLinked ? Channel.Deadline : Channel.AckDeadline);
    }

    /// <summary>Returns whether a deadline has passed, and otherwise sets the session's timer for it.</summary>
    public bool IsDue(MonotonicTime deadline)
    {
        if (deadline <= Now)
            return true;
        WakeAt(deadline);
        return false;
    }

    /// <summary>Checks the session's deadlines now.</summary>
    public void Wake() => WakeAt(Now);

    public void WakeAt(MonotonicTime? deadline)
    {
        if (deadline is not { } time || time >= _alarm?.At || IsClosed)
            return;
        Transport.Scheduler.Cancel(_alarm);
        _alarm = Transport.Scheduler.Set(this, time);
    }

    /// <summary>Called by the scheduler when the earliest deadline has passed. The remaining ones are registered again.</summary>
    public void OnAlarm()
    {
        _alarm = null;
        Path.OnAlarm();
        Tunnels.OnAlarm();
        if (!IsClosed)
            OnTimer();
    }

    public void Close()
    {
        if (IsClosed)
            return;
        Cipher?.Dispose();
        Cipher = null;
        IsClosed = true;
        Transport.Scheduler.Cancel(_alarm);
        Path.Release();
        if (_isExempt)
            Transport.Mesh.Sending.EndExemption(this);
        Table.Remove(this);
        Tunnels.OnSessionClosed();
        OnClosed();
    }

    /// <summary>Data was sent or received.</summary>
    protected abstract void OnTraffic(int bytes);

    protected abstract void OnTimer();

    protected abstract void OnMessage(SessionMessage message, MonotonicTime sentAt);

    protected abstract void OnClosed();

    // A flush ends with the first segment after which this end owes the other neither data nor an acknowledgement.
    private void ReviewFlush()
    {
        if (!Table.IsLeaving || ExtendsFlush)
            _lastFlushSegment = null;
        else if (Handler.QueuedBytes == 0 && !Channel.IsInMessage && Channel.AckDeadline is null)
            _lastFlushSegment ??= NextSegment - 1;
    }

    /// <returns>Whether the path has room for more data.</returns>
    private bool SendSegments(MonotonicTime now)
    {
        SegmentSender sender = Channel.Sender;
        bool owesAck = Channel.AckDeadline is not null;
        while (true)
        {
            bool maySend = BeginSegment(now);
            if (Channel.Poll(Transport.Buffers, now, maySend) is not { } segment || Cipher is null)
                return maySend;
            if (segment.Number > 0)
                DemoteBacklog();

            // Bulk data can wait for seconds, which the acknowledgement in it must not.
            bool isOnlyBulk = segment.Number > 0 && _inSegment == TrafficClasses.Bulk;
            if (owesAck && isOnlyBulk && Path.IsLinked)
                Send(Channel.Acknowledge(now));
            owesAck = false;
            Send(segment);
            if (!segment.Data.IsEmpty || sender.Timeouts > 0)
                OnTraffic(segment.Data.Length);
        }
    }

    // Interactive data that overflows its segment is a large message or a backlog. Sent to many members at once, it would queue the whole line.
    private void DemoteBacklog()
    {
        bool overflowsSegment = _inSegment == TrafficClasses.Interactive && Channel.IsInMessage;
        bool isBacklog = overflowsSegment && Path.IsLinked && Channel.Sender.Timeouts == 0;
        SendScheduler scheduler = Transport.Mesh.Sending;
        if (_isExempt && !isBacklog)
            scheduler.EndExemption(this);
        _isExempt = isBacklog && scheduler.TryExempt(this, Now);
        _isDemoted = isBacklog && !_isExempt;
        if (_isDemoted)
            _inSegment = TrafficClasses.Bulk;
    }

    private void Send(Segment segment)
    {
        SegmentBuffers buffers = Transport.Buffers;
        buffers.Segment.ResetWrittenCount();
        segment.Write(buffers.Segment);
        SessionPacket packet = new(_dataType, Id, Cipher!.Encrypt(buffers.Segment.WrittenSpan, Transport.Epoch, buffers.Ciphertext));
        if (segment.Number == 0)
        {
            Path.Send(packet, number: null, retry: 0);
            return;
        }

        _isBulkTurn = !_inSegment.HasFlag(TrafficClasses.Bulk);
        Path.Send(packet, segment.Number, Channel.Sender.Timeouts, _inSegment);
    }

    /// <returns>Whether the next segment may carry data.</returns>
    private bool BeginSegment(MonotonicTime now)
    {
        SegmentSender sender = Channel.Sender;
        _room = Path.CheckRoom();
        _inSegment = sender.HasUntransmitted ? TrafficClasses.Interactive : Channel.IsInMessage ? _lastTaken : TrafficClasses.None;

        TrafficClasses needed = _isDemoted ? _inSegment | TrafficClasses.Bulk : _inSegment;
        bool hasRoom = _room != TrafficClasses.None && _room.HasFlag(needed);

        // A link that takes nothing may be dead, so a timeout does not wait for room.
        bool hasTimedOutOnLink = Path.IsLinked && (sender.Timeouts > 0 || sender.Deadline <= now);
        return hasRoom || hasTimedOutOnLink;
    }

    // Interactive messages go first, except after a segment without bulk data, so that they cannot starve it.
    private SessionMessage? TakeInTurn() =>
        (_isBulkTurn ? Take(TrafficClasses.Bulk) : null) ?? Take(TrafficClasses.Interactive) ?? Take(TrafficClasses.Bulk);

    private SessionMessage? Take(TrafficClasses kind)
    {
        SessionMessage? message = !_room.HasFlag(kind) ? null
            : kind == TrafficClasses.Bulk ? Tunnels.TakeBulk(Channel.Room) ?? Handler.TakeBulk()
            : TakeInteractive();
        if (message is null)
            return null;
        _inSegment |= kind;
        _lastTaken = kind;
        return IsBinary && message.Content.Length >= Compression.MinBytes && Path.Compresses ? Transport.Compression.Apply(message) : message;
    }

    private SessionMessage? TakeInteractive()
    {
        _isTunnelTurn = !_isTunnelTurn;
        return _isTunnelTurn ? Tunnels.TakeNext(Channel.Room) ?? TakeNext() : TakeNext() ?? Tunnels.TakeNext(Channel.Room);
    }

    private SessionMessage? TakeNext() => Handler.TakeNext(Channel.Sender.NextNumber);

    private void Deliver(ReadOnlyMemory<byte> bytes, MonotonicTime sentAt)
    {
        SessionMessage? message = SessionMessage.Read(bytes, _previousTopic);
        if (message is SessionMessage.Publish publication)
            _previousTopic = publication.Payload.Topic;
        if (message is null)
            Transport.Mesh.Counters.Drop(DropReason.InvalidContent);
        else if (!IsClosed)
            OnMessage(message, sentAt);
    }
}
