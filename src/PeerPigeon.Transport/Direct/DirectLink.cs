using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A link over a WebSocket between two peers that have completed the hello exchange.</summary>
internal sealed class DirectLink : ILink, ILinkStatistics, IFrameOwner, ISocketReceiver
{
    private readonly SocketChannel _channel;
    private readonly DirectLinkCounters _counters;
    private ILinkReceiver? _receiver;
    private long _roundTripTicks;

    public DirectLink(
        OpenSocket socket, LinkHandshake handshake, bool isProven, LinkCipher? seal,
        DirectLinkOptions options, TimeProvider time, DirectLinkCounters counters)
    {
        _channel = new(socket.Socket, socket.Stream, options.LimitsOf(isListener: socket.IsServer), time, seal);
        _counters = counters;
        Local = handshake.Local;
        Remote = handshake.Remote;
        Network = handshake.Network;
        IsProven = isProven;
        IsSealed = seal is not null;
        SendLimit = options.SendLimit;
        MaxFrameBytes = options.MaxFrameBytes;
        counters.Opened();
        _ = Completion.ContinueWith(
            _ => counters.Closed(FullSends), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    public PeerId Local { get; }

    public PeerId Remote { get; }

    public NetworkName Network { get; }

    public string Kind => DirectLinkTransport.KindName;

    public bool IsProven { get; }

    public bool IsSealed { get; }

    public long PendingBytes => _channel.PendingBytes;

    public long UnsentBytes => PendingBytes;      // the socket holds little more than is in flight: see LinkSockets

    public long FrameProgress => _channel.FrameProgress;

    public long SendLimit { get; }

    public int MaxFrameBytes { get; }

    public long BytesIn => _channel.BytesIn;

    public long BytesOut => _channel.BytesOut;

    public long FramesIn => _channel.FramesIn;

    public long FramesOut => _channel.FramesOut;

    public long FullSends => _channel.FullSends;

    public TimeSpan? RoundTrip => Volatile.Read(ref _roundTripTicks) is > 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    public Task Completion => _channel.Completion;

    /// <summary>Takes a sample from the link's owner: .NET's WebSocket does not expose the timing of its own pings.</summary>
    public void OnRoundTrip(TimeSpan sample)
    {
        long ticks = Math.Max(1, sample.Ticks), before = _roundTripTicks;
        Volatile.Write(ref _roundTripTicks, before == 0 ? ticks : Math.Min(ticks, (before + ticks) / 2));
    }

    public void Start(ILinkReceiver receiver)
    {
        ArgumentNullException.ThrowIfNull(receiver);
        if (Interlocked.CompareExchange(ref _receiver, receiver, null) is not null)
            throw new InvalidOperationException($"the link to {Remote} was already started; it can have only one receiver");
        _channel.Start(this);
    }

    public SendOutcome TrySend(LinkFrame frame) => _channel.TrySend(frame);

    public void Close(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        _channel.Close(1000, reason);
    }

    void ISocketReceiver.OnMessage(ReadOnlyMemory<byte> payload, bool isBinary) => _receiver!.OnFrame(new(payload, isBinary, this));

    void ISocketReceiver.OnClosed(int? code, string reason)
    {
        if (code == SocketChannel.TooLargeCode)
            _counters.Oversize();
        _receiver!.OnClosed(reason);
    }

    void IFrameOwner.OnReleased(InboundFrame frame) => _channel.Release(frame.Payload.Length);
}
