namespace PeerPigeon.WebRtc;

/// <summary>Cumulative counters of an endpoint. Written by its thread; readable from any.</summary>
public sealed class RtcCounters
{
    /// <summary>Datagrams received.</summary>
    public long DatagramsIn { get; internal set; }

    /// <summary>Datagrams given to the socket.</summary>
    public long DatagramsOut { get; internal set; }

    /// <summary>Datagrams dropped because their source address belongs to no connection.</summary>
    public long Strangers { get; internal set; }

    /// <summary>Remote candidates' <c>.local</c> names that mDNS did not resolve.</summary>
    public long UnresolvedNames { get; internal set; }

    /// <summary>The last warning about a STUN or TURN server; null if there was none.</summary>
    public string? ServerTrouble { get; internal set; }

    /// <summary>Unexpected exceptions from the stack or an observer. Each closed at most one connection, and indicates a bug.</summary>
    public long Faults { get; internal set; }

    /// <summary>The most recent of those exceptions.</summary>
    public Exception? LastFault { get; internal set; }
}
