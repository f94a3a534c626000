namespace PeerPigeon.Transport;

/// <summary>What STUN has shown about this peer's UDP traffic.</summary>
internal enum UdpStatus
{
    /// <summary>No server was asked.</summary>
    Unknown,
    Blocked,
    Works,
}

/// <summary>What the remote peer runs, as its description shows.</summary>
internal enum RemoteStack
{
    Legacy,

    /// <summary>A native peer that does not roam, and so cannot use the relay.</summary>
    NativeWithoutRelay,
    Roaming,
}

/// <summary>Whether the hub's relay was available to this peer.</summary>
internal enum RelayStatus
{
    TurnedOff,
    NotOffered,
    Failed,
    Connected,
}

/// <summary>Finds the likely reason why two peers have no path: first why there is no direct one, then why the relay did not step in.</summary>
internal static class PathDiagnosis
{
    private const string Turn = "name a TURN server (--ice-server, peerpigeon.webrtc.ice-servers)";

    public static LinkDiagnosis Explain(UdpStatus udp, RemoteStack remote, RelayStatus relay, string? relayFault)
    {
        string direct = udp switch
        {
            UdpStatus.Blocked => "no direct path, and STUN gets no answer here, so UDP seems to be blocked",
            UdpStatus.Works => "no direct path through the NATs or firewalls in between",
            _ => "no direct path, and no STUN server has told this peer its public address",
        };
        (string cause, string remedy) = (remote, relay) switch
        {
            (RemoteStack.Legacy, _) => ("the other peer is PeerPigeon 1.1.3, which cannot use the hub's relay", Turn),
            (RemoteStack.NativeWithoutRelay, _) => ("the other peer's version cannot use the hub's relay", $"upgrade it, or {Turn}"),
            (_, RelayStatus.TurnedOff) => ("this peer does not use the hub's relay", $"set peerpigeon.webrtc.relay = auto, or {Turn}"),
            (_, RelayStatus.NotOffered) =>
                ("the hub has no relay", $"use a hub that relays (pigeon hub without --no-relay, or peerpigeon.hub.nat-traversal = on), or {Turn}"),
            (_, RelayStatus.Failed) =>
                ($"the hub's relay cannot be used: {relayFault ?? "it has not answered yet"}", "run pigeon doctor with the hub's URL"),
            _ => ("the other peer did not connect to the hub's relay", "run pigeon doctor on its machine, and check that both use the same hub"),
        };
        return new($"{direct}; {cause}", remedy);
    }
}
