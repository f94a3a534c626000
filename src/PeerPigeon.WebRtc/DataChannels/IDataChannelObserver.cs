namespace PeerPigeon.WebRtc;

/// <summary>Receives the events of <see cref="DataChannels"/>, synchronously from within its methods.</summary>
internal interface IDataChannelObserver
{
    /// <summary>The association is up: messages flow.</summary>
    void OnConnected();

    /// <summary>The other side opened a channel; it is open.</summary>
    void OnChannel(ChannelEnd channel);

    /// <summary>The other side accepted a channel of this side. Messages could be sent before.</summary>
    void OnOpen(ChannelEnd channel);

    /// <summary>
    /// A message arrived, in a new array that the observer owns. Call <see cref="SctpAssociation.Release"/> when it is consumed, unless it is empty.
    /// </summary>
    void OnMessage(ChannelEnd channel, bool isText, ReadOnlyMemory<byte> message);

    /// <summary>The channel is closed on both sides; this is its last event.</summary>
    void OnClosed(ChannelEnd channel);

    /// <summary>There is room to send again.</summary>
    void OnBufferedLow();

    /// <summary>The association has closed. Each channel was reported as closed before.</summary>
    void OnDisconnected(string? failure);
}

/// <summary>The state of a data channel.</summary>
internal enum ChannelState
{
    /// <summary>This side has requested the channel, and may already send messages.</summary>
    Opening,

    /// <summary>Open both ways.</summary>
    Open,

    /// <summary>Closing: nothing more is sent.</summary>
    Closing,

    /// <summary>Closed on both sides.</summary>
    Closed,
}

/// <summary>The protocol state of the local end of a data channel.</summary>
internal sealed class ChannelEnd(ChannelOpen open)
{
    public ChannelOpen Description { get; } = open;

    /// <summary>The stream; null until the DTLS role, and with it the parity, is known.</summary>
    public ushort? Id { get; set; }

    public ChannelState State { get; set; }

    /// <summary>Whether this side opened it.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Arbitrary state of the observer's owner.</summary>
    public object? Tag { get; set; }

    internal bool IncomingReset { get; set; }

    internal bool OutgoingReset { get; set; }
}
