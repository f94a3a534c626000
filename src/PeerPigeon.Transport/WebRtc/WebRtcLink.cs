using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A link over the open data channel of one authenticated peer connection.</summary>
internal sealed class WebRtcLink : ILink, ILinkStatistics, IRenegotiable, IRoamingLink, ILowWaterLink, IAddressedLink, IFrameOwner
{
    private const int MaxRenegotiations = 8;

    private readonly IRtcConnection _connection;
    private readonly CandidateQueue _candidates;
    private readonly WebRtcLinkOptions _options;
    private readonly WebRtcLinkCounters _counters;
    private readonly List<Action<string>> _renegotiations = [];
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();

    // Frames that arrived before Start; permanently null once they have been delivered.
    private Queue<InboundFrame>? _backlog = new();
    private ILinkReceiver? _receiver;
    private string? _reason;
    private string? _ended;
    private long _bytesIn;
    private long _bytesOut;
    private long _framesIn;
    private long _framesOut;
    private long _fullSends;

    public WebRtcLink(
        IRtcConnection connection, CandidateQueue candidates, LinkHandshake handshake, bool isProven, int maxMessageBytes,
        WebRtcLinkOptions options, WebRtcLinkCounters counters)
    {
        _connection = connection;
        _candidates = candidates;
        _options = options;
        _counters = counters;
        Local = handshake.Local;
        Remote = handshake.Remote;
        Network = handshake.Network;
        IsProven = isProven;
        MaxFrameBytes = Math.Min(options.MaxFrameBytes, maxMessageBytes);
        counters.Opened();
    }

    public PeerId Local { get; }

    public PeerId Remote { get; }

    public NetworkName Network { get; }

    public string Kind => WebRtcLinkTransport.KindName;

    public bool IsProven { get; }

    public bool IsSealed => IsProven;     // by DTLS, whose certificate the proof names

    public bool IsRelayed => Path is { IsRelayed: true };

    public TimeSpan? RoundTrip => Path?.RoundTrip;

    public System.Net.IPEndPoint? RemoteAddress => Path?.Remote?.ToEndPoint();

    public bool IsRecovering => Path is { IsRecovering: true };

    public LinkDiagnosis? PathFault => Path?.Fault is { } fault ? new(fault.Cause, fault.Remedy) : null;

    public int PathChanges => Path?.Changes ?? 0;

    public TimeSpan QueueDelay => Path?.QueueDelay ?? TimeSpan.Zero;

    public int MaxFrameBytes { get; }

    public long SendLimit => _options.SendLimit;

    public long PendingBytes => _connection.BufferedBytes;

    public long UnsentBytes => _connection is RtcStackConnection own ? Math.Max(0, BytesOut - own.SentBytes) : 0;

    public long FrameProgress => (_connection as RtcStackConnection)?.PartialBytes ?? 0;

    public bool KnowsUnsentBytes => _connection is RtcStackConnection;

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    public long FramesIn => Interlocked.Read(ref _framesIn);

    public long FramesOut => Interlocked.Read(ref _framesOut);

    public long FullSends => Interlocked.Read(ref _fullSends);

    /// <summary>Completes when the connection has ended.</summary>
    public Task Completion => _completion.Task;

    private WebRtc.PathStatus? Path => (_connection as RtcStackConnection)?.Path;

    public void OnCandidates(RawJson data) => _candidates.Add(data);

    public void Start(ILinkReceiver receiver)
    {
        ArgumentNullException.ThrowIfNull(receiver);
        if (Interlocked.CompareExchange(ref _receiver, receiver, null) is not null)
            throw new InvalidOperationException($"the link to {Remote} was already started; it can have only one receiver");
        ThreadPool.UnsafeQueueUserWorkItem(static link => link.DrainBacklog(), this, preferLocal: false);
    }

    public SendOutcome TrySend(LinkFrame frame)
    {
        if (frame.Payload.Length > MaxFrameBytes)
            throw new ArgumentException(
                $"frame of {frame.Payload.Length} bytes exceeds max-frame-bytes {MaxFrameBytes} of the link to {Remote}; split it", nameof(frame));
        if (Volatile.Read(ref _reason) is not null)
            return SendOutcome.Closed;
        SendOutcome outcome = PendingBytes + LinkCost.Of(frame.Payload.Length) > SendLimit
            ? SendOutcome.Full
            : _connection.TrySend(frame.Payload, frame.IsBinary);
        if (outcome == SendOutcome.Sent)
        {
            Interlocked.Add(ref _bytesOut, frame.Payload.Length);
            Interlocked.Increment(ref _framesOut);
        }
        else if (outcome == SendOutcome.Full)
        {
            Interlocked.Increment(ref _fullSends);
        }

        return outcome;
    }

    public void NotifyAtLowWater(long bytes, Action callback)
    {
        if (_connection is RtcStackConnection own)
            own.NotifyWhenSent(BytesOut - bytes, callback);
        else
            callback();
    }

    public void Close(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        if (Interlocked.CompareExchange(ref _reason, reason, null) is null)
            _connection.Close();
    }

    public string? Renegotiate(string sdp, Action<string> answered)
    {
        lock (_renegotiations)
        {
            if (_renegotiations.Count >= MaxRenegotiations)
                return $"{MaxRenegotiations} renegotiations are already pending";
            // Register first, because the answer may arrive before Answer returns.
            _renegotiations.Add(answered);
        }

        string? fault = _connection.Answer(sdp);
        if (fault is not null)
        {
            lock (_renegotiations)
                _renegotiations.Remove(answered);
        }

        return fault;
    }

    void IFrameOwner.OnReleased(InboundFrame frame) => _connection.Release(frame.Payload.Length);

    internal void Answered(string sdp)
    {
        Action<string> answered;
        lock (_renegotiations)
        {
            if (_renegotiations.Count == 0)
                return;
            answered = _renegotiations[0];
            _renegotiations.RemoveAt(0);
        }

        answered(sdp);
    }

    internal void Deliver(ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (message.Length > _options.MaxFrameBytes)
        {
            _counters.Oversize();
            _connection.Release(message.Length);
            Close($"frame of {message.Length} bytes exceeds max-frame-bytes {_options.MaxFrameBytes}");
            return;
        }

        Interlocked.Add(ref _bytesIn, message.Length);
        Interlocked.Increment(ref _framesIn);
        var frame = new InboundFrame(message, isBinary, this);
        if (Volatile.Read(ref _backlog) is null || !TryAddToBacklog(frame))
            _receiver!.OnFrame(frame);
    }

    internal void Finish(string reason)
    {
        reason = Interlocked.CompareExchange(ref _reason, reason, null) ?? reason;
        _connection.Dispose();
        _counters.Closed(FullSends);
        _completion.TrySetResult();
        lock (_gate)
        {
            _ended = reason;
            if (_backlog is not null)
                return;
        }

        _receiver!.OnClosed(reason);
    }

    private bool TryAddToBacklog(InboundFrame frame)
    {
        lock (_gate)
        {
            _backlog?.Enqueue(frame);
            return _backlog is not null;
        }
    }

    // The stack's thread keeps appending until the backlog is empty, which preserves the order.
    private void DrainBacklog()
    {
        while (true)
        {
            InboundFrame? frame;
            string? ended = null;
            lock (_gate)
            {
                if (!_backlog!.TryDequeue(out frame))
                {
                    Volatile.Write(ref _backlog, null);
                    ended = _ended;
                }
            }

            if (frame is not null)
            {
                _receiver!.OnFrame(frame);
                continue;
            }

            if (ended is not null)
                _receiver!.OnClosed(ended);
            return;
        }
    }
}
