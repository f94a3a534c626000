namespace PeerPigeon.WebRtc;

/// <summary>One network path to the other side.</summary>
/// <param name="Remote">Where its datagrams come from.</param>
/// <param name="Relay">0: straight from our socket. Positive: the number of the TURN allocation in between.</param>
internal readonly record struct IcePath(UdpAddress Remote, int Relay)
{
    /// <summary>The path through the connection's <see cref="IPacketRelay"/>, which needs no address.</summary>
    public static IcePath PacketRelay => new(default, -1);

    public bool IsPacketRelay => Relay < 0;

    /// <inheritdoc />
    public override string ToString() => Relay == 0 ? Remote.ToString() : IsPacketRelay ? "the relay" : $"{Remote} through relay {Relay}";
}
