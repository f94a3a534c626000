namespace PeerPigeon.WebRtc;

/// <summary>
/// The data channels of a session. Maps between the application's <see cref="DataChannel"/> and the protocol's <see cref="ChannelEnd"/>.
/// </summary>
internal sealed class SessionChannels : IDataChannelObserver
{
    /// <summary>
    /// ICE consent checks already test liveness. SCTP heartbeats only sample the round trip and trim idle buffers.
    /// </summary>
    private const long HeartbeatMicros = 20_000_000;

    /// <summary>A roaming connection lives as long as ICE searches for a path, so SCTP must not give up first.</summary>
    private const long RoamingSilenceMicros = 15_000_000;
    private const int RoamingRetransmissions = 20;

    private readonly IPeerSessionObserver _observer;
    private readonly Action _connected;
    private readonly Action<string> _ended;
    private readonly DataChannels _channels;
    private readonly bool _opensAtOnce;

    /// <param name="options">Timeouts and limits.</param>
    /// <param name="remote">See <see cref="Remote"/>.</param>
    /// <param name="load">See <see cref="SctpOptions.Load" />.</param>
    /// <param name="random">For SCTP.</param>
    /// <param name="observer">Receives channel events and messages.</param>
    /// <param name="connected">Called when the association is established.</param>
    /// <param name="ended">Called with the reason when the association is over.</param>
    public SessionChannels(
        RtcOptions options, RemoteParameters remote, LineLoad? load, RandomFill random, IPeerSessionObserver observer, Action connected,
        Action<string> ended)
    {
        Remote = remote;
        _observer = observer;
        _connected = connected;
        _ended = ended;
        SctpOptions sctp = SctpOptionsOf(options) with
        {
            RemotePort = remote.SctpPort, ExchangedInits = remote.SctpInits, SendsHeartbeats = !remote.HasKeepAlive, Load = load,
        };
        if (remote.IsRoaming)
            sctp = sctp with { SilenceLimit = Math.Max(sctp.SilenceLimit, RoamingSilenceMicros), MaxRetransmissions = RoamingRetransmissions };
        _opensAtOnce = remote.SctpInits is not null;
        _channels = new(sctp, new(options.MaxChannels), random, this);
    }

    /// <summary>The parameters from the latest remote description.</summary>
    public RemoteParameters Remote { get; set; }

    /// <summary>The SCTP association, which the session drives.</summary>
    public SctpAssociation Association => _channels.Association;

    /// <summary>The SCTP options of an endpoint's connections, before anything is known of the other side.</summary>
    public static SctpOptions SctpOptionsOf(RtcOptions options) => new()
    {
        MaxPacketBytes = options.MaxPacketBytes,
        ReceiveWindow = options.ReceiveWindow,
        MaxMessageBytes = options.MaxMessageBytes,
        // The channel has already checked the message size, and the connection the send limit.
        RemoteMaxMessageBytes = int.MaxValue,
        SendLimit = long.MaxValue,
        SendMessages = int.MaxValue,
        HeartbeatInterval = HeartbeatMicros,
        SilenceLimit = Deadline.Micros(options.SilenceTimeout),
    };

    /// <summary>Starts the channels, once the record layer is established.</summary>
    public void Start(long now) => _channels.Start(now, Remote.WeAreClient);

    /// <summary>Opens a channel.</summary>
    /// <returns>False if there are too many, or the association is over.</returns>
    public bool TryOpen(DataChannel channel)
    {
        if (_channels.Open(new(channel.Label, channel.Protocol)) is not { } end)
            return false;
        end.Tag = channel;
        channel.End = end;
        // RFC 8832 §6 allows messages right behind the OPEN, which saves a round trip. A refusal closes the channel later.
        if (_opensAtOnce)
            Opened(channel);
        return true;
    }

    /// <summary>Sends a message, if the channel has an end.</summary>
    public void Send(long now, DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (channel.End is { } end)
            _channels.TrySend(now, end, isText: !isBinary, message);
    }

    /// <summary>Closes a channel on both sides.</summary>
    public void Close(DataChannel channel)
    {
        if (channel.End is { } end)
            _channels.Close(end);
    }

    void IDataChannelObserver.OnConnected() => _connected();

    void IDataChannelObserver.OnChannel(ChannelEnd end)
    {
        DataChannel channel = _observer.OnChannelOffered(end.Description.Label, end.Description.Protocol);
        channel.End = end;
        end.Tag = channel;
        Opened(channel);
    }

    void IDataChannelObserver.OnOpen(ChannelEnd end)
    {
        if (!_opensAtOnce)
            Opened((DataChannel)end.Tag!);
    }

    void IDataChannelObserver.OnMessage(ChannelEnd end, bool isText, ReadOnlyMemory<byte> message) =>
        _observer.OnMessage((DataChannel)end.Tag!, message, !isText);

    void IDataChannelObserver.OnClosed(ChannelEnd end)
    {
        var channel = (DataChannel)end.Tag!;
        channel.Closed();
        _observer.OnChannelClosed(channel);
    }

    void IDataChannelObserver.OnBufferedLow()
    {
        // The connection watches the level itself: it also counts the bytes that have not reached the association yet.
    }

    void IDataChannelObserver.OnDisconnected(string? failure) => _ended(failure ?? "closed by the other side");

    private void Opened(DataChannel channel)
    {
        channel.Opened(Remote.MaxMessageBytes);
        _observer.OnChannelOpen(channel);
    }
}
