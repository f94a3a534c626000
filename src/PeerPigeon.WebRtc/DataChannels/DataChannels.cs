namespace PeerPigeon.WebRtc;

/// <summary>Limits and counters of the channels of one connection.</summary>
/// <param name="MaxChannels">Channels at a time, both sides' together. Default 256.</param>
/// <param name="MaxLabelBytes">Bytes of label and protocol that an OPEN of the other side may have. Default 4,096.</param>
internal sealed record DataChannelOptions(int MaxChannels = 256, int MaxLabelBytes = 4096);

/// <summary>Counters of the remote peer's data channel protocol violations.</summary>
internal sealed class DataChannelStatistics
{
    /// <summary>OPENs answered with a reset: too many channels, wrong parity, in use, malformed.</summary>
    public long OpensRefused { get; set; }

    /// <summary>Messages dropped: no such channel, or an unknown payload protocol.</summary>
    public long MessagesRefused { get; set; }
}

/// <summary>
/// The data channels of one association (RFC 8831, 8832): opens them with OPEN and ACK, closes them by resetting the stream both
/// ways. The side that is the DTLS client uses even streams, the other odd ones.
/// </summary>
internal sealed class DataChannels : ISctpObserver
{
    /// <summary>Streams that each side may open channels on: those below 1,024 of its parity.</summary>
    private const int StreamsPerSide = 512;

    private static readonly byte[] AckMessage = [Dcep.Ack];
    private static readonly byte[] EmptyMessage = [0];

    private readonly DataChannelOptions _options;
    private readonly IDataChannelObserver _observer;
    private readonly Dictionary<ushort, ChannelEnd> _channels = [];
    private readonly List<ChannelEnd> _waiting = [];

    // Streams whose reset belongs to an OPEN that was refused, or to a channel whose stream the other side uses again already.
    private readonly HashSet<ushort> _refused = [];
    private readonly HashSet<ushort> _reused = [];
    private bool? _isClient;
    private ushort _nextId;
    private bool _isOver;

    public DataChannels(SctpOptions sctp, DataChannelOptions options, RandomFill random, IDataChannelObserver observer)
    {
        if (options.MaxChannels is < 1 or > 500)
            throw new ArgumentException(
                $"MaxChannels {options.MaxChannels} must be from 1 to 500: each side has 512 streams below 1,024.", nameof(options));
        _options = options;
        _observer = observer;
        Association = new(sctp, random, this);
    }

    /// <summary>The SCTP association, which the caller drives.</summary>
    public SctpAssociation Association { get; }

    public DataChannelStatistics Statistics { get; } = new();

    /// <summary>The number of channels that are not closed.</summary>
    public int Count => _channels.Count + _waiting.Count;

    /// <summary>Starts the channels, once the record layer is established.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="isClient">Whether this side is the DTLS client.</param>
    public void Start(long now, bool isClient)
    {
        _isClient = isClient;
        _nextId = isClient ? (ushort)0 : (ushort)1;
        Association.Connect(now);
        ChannelEnd[] waiting = [.. _waiting];
        _waiting.Clear();
        foreach (ChannelEnd channel in waiting)
        {
            if (!TryAssignStreamId(channel))
                Finish(channel);
        }
    }

    /// <summary>Opens a channel. May be called before <see cref="Start"/>.</summary>
    /// <returns>
    /// Null if <see cref="DataChannelOptions.MaxChannels"/> is reached, the association is over, or the other side leaves no stream for it.
    /// </returns>
    public ChannelEnd? Open(ChannelOpen open)
    {
        if (Count >= _options.MaxChannels || _isOver)
            return null;
        var channel = new ChannelEnd(open) { IsOwn = true };
        if (_isClient is not null)
            return TryAssignStreamId(channel) ? channel : null;
        _waiting.Add(channel);
        return channel;
    }

    /// <summary>Sends a message. Before the channel is open it waits in the association.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="channel">Open or opening.</param>
    /// <param name="isText">Whether the bytes are UTF-8 text.</param>
    /// <param name="message">May be empty. Kept without a copy until <paramref name="owner"/> is disposed.</param>
    /// <param name="owner">Disposed when the bytes are no longer needed; not if the message is refused.</param>
    public SctpSend TrySend(long now, ChannelEnd channel, bool isText, ReadOnlyMemory<byte> message, IDisposable? owner = null)
    {
        if (channel.State is ChannelState.Closing or ChannelState.Closed)
            return SctpSend.Closed;
        if (channel.Id is not { } id)
            return SctpSend.Full;

        // No message may overtake the OPEN until it is known to have arrived.
        SctpDelivery delivery = channel.State == ChannelState.Open ? channel.Description.Delivery : default;
        if (!message.IsEmpty)
            return Association.TrySend(now, id, isText ? PayloadProtocol.String : PayloadProtocol.Binary, message, delivery, owner);
        SctpSend sent = Association.TrySend(now, id, isText ? PayloadProtocol.EmptyString : PayloadProtocol.EmptyBinary, EmptyMessage, delivery);
        if (sent == SctpSend.Sent)
            owner?.Dispose();
        return sent;
    }

    /// <summary>Closes a channel: queued messages are sent first, then the stream is reset in both directions.</summary>
    public void Close(ChannelEnd channel)
    {
        if (channel.State is ChannelState.Closing or ChannelState.Closed)
            return;
        channel.State = ChannelState.Closing;
        if (channel.Id is { } id)
        {
            if (!Association.ResetStream(id))
                Finish(channel);
            return;
        }

        _waiting.Remove(channel);
        channel.State = ChannelState.Closed;
        _observer.OnClosed(channel);
    }

    void ISctpObserver.OnEstablished() => _observer.OnConnected();

    void ISctpObserver.OnBufferedLow() => _observer.OnBufferedLow();

    void ISctpObserver.OnMessage(ushort stream, uint ppid, ReadOnlyMemory<byte> message)
    {
        if (ppid == PayloadProtocol.Dcep)
        {
            Association.Release(message.Length);
            OnControl(stream, message.Span);
            return;
        }

        bool isText = ppid is PayloadProtocol.String or PayloadProtocol.EmptyString;
        bool isEmpty = ppid is PayloadProtocol.EmptyString or PayloadProtocol.EmptyBinary;
        bool known = isText || isEmpty || ppid == PayloadProtocol.Binary;
        if (!known || !_channels.TryGetValue(stream, out ChannelEnd? channel) || channel.IncomingReset)
        {
            Association.Release(message.Length);
            Statistics.MessagesRefused++;
            return;
        }

        MarkOpen(channel);
        if (isEmpty)
            Association.Release(message.Length);
        _observer.OnMessage(channel, isText, isEmpty ? ReadOnlyMemory<byte>.Empty : message);
    }

    void ISctpObserver.OnIncomingReset(ushort stream)
    {
        if (!_channels.TryGetValue(stream, out ChannelEnd? channel))
            return;
        channel.IncomingReset = true;
        Close(channel);
        if (channel.OutgoingReset)
            Finish(channel);
    }

    void ISctpObserver.OnOutgoingReset(ushort stream)
    {
        if (_refused.Remove(stream) || _reused.Remove(stream) || !_channels.TryGetValue(stream, out ChannelEnd? channel))
            return;
        channel.OutgoingReset = true;
        if (channel.IncomingReset)
            Finish(channel);
    }

    void ISctpObserver.OnClosed(string? failure)
    {
        _isOver = true;
        foreach (ChannelEnd channel in (ChannelEnd[])[.. _channels.OrderBy(entry => entry.Key).Select(entry => entry.Value), .. _waiting])
            Finish(channel);
        _waiting.Clear();
        _observer.OnDisconnected(failure);
    }

    private void OnControl(ushort stream, ReadOnlySpan<byte> message)
    {
        _channels.TryGetValue(stream, out ChannelEnd? channel);
        if (message.Length > 0 && message[0] == Dcep.Ack)
        {
            if (channel is { IsOwn: true, IncomingReset: false })
                MarkOpen(channel);
            else
                Statistics.MessagesRefused++;
            return;
        }

        if (channel is { IncomingReset: true })
        {
            // The remote peer reuses the old channel's stream before our reset was acknowledged. Allow that only once: each reuse costs an ACK and a
            // reset, which would otherwise pile up.
            if (!_reused.Add(stream))
            {
                Statistics.OpensRefused++;
                return;
            }

            Finish(channel);
            channel = null;
        }

        if (channel is not null)
        {
            Statistics.OpensRefused++;
            Close(channel);
            return;
        }

        bool hasRemoteParity = _isClient is { } isClient && stream % 2 == (isClient ? 1 : 0);
        int maxOpenBytes = 12 + _options.MaxLabelBytes;
        if (!hasRemoteParity || Count >= _options.MaxChannels || message.Length > maxOpenBytes || Dcep.TryReadOpen(message) is not { } open
            || Association.TrySend(0, stream, PayloadProtocol.Dcep, AckMessage) != SctpSend.Sent)
        {
            Refuse(stream);
            return;
        }

        var opened = new ChannelEnd(open) { Id = stream, State = ChannelState.Open };
        _channels.Add(stream, opened);
        _observer.OnChannel(opened);
    }

    private void Refuse(ushort stream)
    {
        Statistics.OpensRefused++;
        if (!_refused.Contains(stream) && Association.ResetStream(stream))
            _refused.Add(stream);
    }

    private void MarkOpen(ChannelEnd channel)
    {
        if (channel.State != ChannelState.Opening)
            return;
        channel.State = ChannelState.Open;
        _observer.OnOpen(channel);
    }

    private void Finish(ChannelEnd channel)
    {
        if (channel.State == ChannelState.Closed)
            return;
        if (channel.Id is { } id)
            _channels.Remove(id);
        channel.State = ChannelState.Closed;
        _observer.OnClosed(channel);
    }

    // Takes the next free stream id of this side's parity, cycling below 1,024 (Chromium's limit), so that an id is not reused immediately.
    private bool TryAssignStreamId(ChannelEnd channel)
    {
        byte[] open = Dcep.Write(channel.Description);
        for (var tried = 0; tried < StreamsPerSide; tried++)
        {
            ushort id = _nextId;
            _nextId = id >= (2 * StreamsPerSide) - 2 ? (ushort)(id % 2) : (ushort)(id + 2);
            if (_channels.ContainsKey(id) || _refused.Contains(id) || Association.TrySend(0, id, PayloadProtocol.Dcep, open) != SctpSend.Sent)
                continue;
            channel.Id = id;
            _channels.Add(id, channel);
            return true;
        }

        return false;
    }
}
