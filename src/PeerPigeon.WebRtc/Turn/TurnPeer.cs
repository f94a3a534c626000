namespace PeerPigeon.WebRtc;

/// <summary>The permission and channel binding state of one peer of a TURN allocation.</summary>
internal sealed class TurnPeer(UdpAddress address)
{
    public UdpAddress Address { get; } = address;

    /// <summary>When the server's permission for this peer expires, in microseconds; 0 if there is none.</summary>
    public long PermittedUntil { get; set; }

    /// <summary>The channel number; 0 if none.</summary>
    public ushort Channel { get; set; }

    /// <summary>When the channel binding expires; 0 before the server confirmed it.</summary>
    public long BoundUntil { get; set; }

    /// <summary>The server refused this peer; not asked again before then.</summary>
    public long RefusedUntil { get; set; }

    /// <summary>The server refused a channel; the peer is reached without one, and none is asked for before then.</summary>
    public long ChannelRefusedUntil { get; set; }

    public long LastUsed { get; set; }

    /// <summary>The latest datagram that waits for the permission. One is enough, because ICE retransmits.</summary>
    public byte[]? Held { get; set; }
}
