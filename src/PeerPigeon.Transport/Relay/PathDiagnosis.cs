using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>The result of the STUN checks of this peer's UDP traffic.</summary>
internal enum UdpStatus
{
    /// <summary>No server was asked.</summary>
    Unknown,
    Blocked,
    Works,

    /// <summary>Not relevant, because the settings forbid direct paths.</summary>
    RelayOnly,
}

/// <summary>The remote peer's implementation, according to its session description.</summary>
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
    /// <summary>The remedy when a hub refuses a relay connection because of a limit, which its refusal names.</summary>
    public const string RelayFull = "try again later, or have the hub's operator raise the limit that the refusal names (under peerpigeon.hub)";

    /// <summary>The remedy when a TURN server refuses credentials that came from the hub. They hold an expiry time by the hub's clock.</summary>
    public const string HubCredentials =
        "have the hub's operator check that the clocks of hub and TURN server agree, and the hub's secret (--turn-secret-file) or password";

    public static LinkDiagnosis Explain(UdpStatus udp, RemoteStack remote, RelayStatus relay, RelayFault? relayFault, TurnFault? turnFault = null)
    {
        string direct = udp switch
        {
            UdpStatus.RelayOnly => "this peer uses no direct path (peerpigeon.webrtc.relay = always)",
            UdpStatus.Blocked => "no direct path, and STUN gets no answer here, so UDP seems to be blocked",
            UdpStatus.Works => "no direct path through the NATs or firewalls in between",
            _ => "no direct path, and no STUN server has told this peer its public address",
        };
        (string turnCause, string turn) = ExplainTurn(turnFault);
        (string cause, string remedy) = (remote, relay) switch
        {
            (RemoteStack.Legacy, _) => ("the other peer is PeerPigeon 1.1.3, which cannot use the hub's relay", turn),
            (RemoteStack.NativeWithoutRelay, _) => ("the other peer's version cannot use the hub's relay", $"upgrade it, or {turn}"),
            (_, RelayStatus.TurnedOff) => ("this peer does not use the hub's relay", $"set peerpigeon.webrtc.relay = auto, or {turn}"),
            (_, RelayStatus.NotOffered) =>
                ("the hub has no relay", $"use a hub that relays (pigeon hub without --no-relay, or peerpigeon.hub.nat-traversal = on), or {turn}"),
            (_, RelayStatus.Failed) => (
                $"the hub's relay cannot be used: {relayFault?.Reason ?? "it has not answered yet"}",
                relayFault is { IsFull: true } ? RelayFull : "run pigeon doctor with the hub's URL"),
            _ => ("the other peer did not connect to the hub's relay", "run pigeon doctor on its machine, and check that both use the same hub"),
        };
        return new(
            $"{direct}; {cause}{turnCause}",
            udp == UdpStatus.RelayOnly ? $"allow direct paths with peerpigeon.webrtc.relay = auto, or {remedy}" : remedy);
    }

    private static (string Cause, string Remedy) ExplainTurn(TurnFault? fault)
    {
        if (fault is null)
            return ("", "configure a TURN server (--ice-server, peerpigeon.webrtc.ice-servers)");
        string server = $"; the TURN server {fault.Server.Host} (port {fault.Server.Port})";
        return fault switch
        {
            { RefusesCredentials: false } => ($"{server} cannot be used", "fix the TURN server, whose error is in this peer's log"),
            { IsProvided: true } => ($"{server} refuses the credentials from the hub", HubCredentials),
            _ => ($"{server} refuses the credentials", "correct the TURN user and password (--ice-server, peerpigeon.webrtc.ice-servers)"),
        };
    }
}
