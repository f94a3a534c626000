namespace PeerPigeon.WebRtc;

/// <summary>One STUN server of an endpoint.</summary>
/// <param name="address">How it is reached.</param>
/// <param name="isProvided">Whether it is one of <see cref="ProvidedServers"/>.</param>
internal sealed class StunServer(IceServerAddress address, bool isProvided) : IEndpointServer
{
    private volatile bool _isRemoved;

    public IceServerAddress Address => address;

    public bool IsProvided => isProvided;

    public bool IsQuiet => isProvided;

    public bool IsRemoved => _isRemoved;

    /// <summary>Null before the server's name was resolved.</summary>
    public StunProbe? Probe { get; set; }

    public void Remove() => _isRemoved = true;
}
