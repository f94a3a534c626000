using System.Globalization;

namespace PeerPigeon.WebRtc;

/// <summary>How a path that answers connectivity checks fails to carry data. The values are sent in <see cref="PathProbe"/>.</summary>
internal enum PathFaultKind : byte
{
    /// <summary>The DTLS handshake did not finish on it.</summary>
    HandshakeStalled = 1,

    /// <summary>No probe was echoed, whatever its size.</summary>
    DropsDtls = 2,

    /// <summary>Only small probes were echoed: an MTU black hole.</summary>
    DropsLargePackets = 3,
}

/// <summary>Why a path that answers connectivity checks is avoided, or used with smaller packets.</summary>
/// <param name="Kind">What was observed.</param>
/// <param name="PacketBytes">The largest SCTP packet that passed; 0 if none did.</param>
internal sealed record PathFault(PathFaultKind Kind, int PacketBytes = 0)
{
    /// <summary>The DTLS overhead of an SCTP packet.</summary>
    public const int DtlsOverhead = DtlsRecords.HeaderBytes + DtlsRecords.AeadOverheadBytes;

    public string Cause => Kind switch
    {
        PathFaultKind.DropsLargePackets => string.Create(
            CultureInfo.InvariantCulture,
            $"the UDP path drops large packets (small MTU): {PacketBytes + DtlsOverhead} bytes pass, full packets do not"),
        PathFaultKind.DropsDtls => "the UDP path passes STUN checks but drops DTLS data",
        _ => "the UDP path passes STUN checks, but the DTLS handshake stalls on it",
    };

    public string Remedy => Kind == PathFaultKind.DropsLargePackets
        ? "raise the MTU of the tunnel or VPN between the peers to at least 1280 bytes"
        : "allow DTLS (WebRTC) in the firewalls between the peers";
}
