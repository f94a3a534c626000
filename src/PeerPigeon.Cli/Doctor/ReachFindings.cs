using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Turns the results of the NAT and relay tests into findings about reachability from other networks.</summary>
internal static class ReachFindings
{
    private const string GetRelay = "use a hub that relays (pigeon hub without --no-relay), or add a TURN server with --ice-server";
    private const string FixRelay = "the relay or TURN server above failed its check; follow the remedy there";

    /// <summary>Whether UDP gets out, and through which type of NAT.</summary>
    public static IReadOnlyList<Finding> Of(NatResult nat) => nat.Type switch
    {
        NatType.Untested =>
        [
            Finding.Warning(
                "nat", "no STUN server is available, so UDP and the NAT type are untested, and fewer links will be direct",
                "have the hub answer STUN on a public address (pigeon hub --stun-listen [::]:3478), or add a server with --ice-server"),
        ],
        NatType.UdpBlocked =>
        [
            Finding.Warning(
                "udp", "no STUN server answers: this network blocks UDP, or the hub's UDP port is closed; links may have to be relayed",
                "allow outgoing UDP here, and open the hub's port for UDP as well as TCP"),
        ],
        _ => [Finding.Ok("udp", $"UDP reaches the STUN server, which sees this machine as {nat.Mapped}"), Finding.Ok("nat", Describe(nat.Type))],
    };

    /// <summary>Whether the UDP path to the hub carries more than small STUN messages.</summary>
    public static IEnumerable<Finding> Of(PathResult path)
    {
        if (path.PassesFullSize == false)
        {
            yield return Finding.Warning(
                "path",
                $"UDP packets of {StunPathTest.FullBytes} bytes to or from the hub are dropped (small MTU); links use a relay or smaller packets",
                new PathFault(PathFaultKind.DropsLargePackets).Remedy);
        }

        if (path.PassesDtls == false)
        {
            yield return Finding.Warning(
                "path", "STUN reaches the hub, but DTLS packets are dropped; links need a relay", new PathFault(PathFaultKind.DropsDtls).Remedy);
        }

        if (path is { PassesFullSize: true, PassesDtls: not false })
            yield return Finding.Ok("path", $"full-size UDP packets {(path.PassesDtls is null ? "" : "and DTLS ")}reach the hub");
    }

    /// <summary>Whether peers elsewhere could connect through a firewall that drops DTLS.</summary>
    public static Finding VerdictWithoutDtls(bool hasRelay, bool hasFailedRelay) => hasRelay
        ? Verdict(NatType.UdpBlocked, hasRelay)
        : Finding.Warning(
            "reach", "peers on other networks could not connect, because DTLS is dropped and no relay works", hasFailedRelay ? FixRelay : GetRelay);

    /// <summary>Whether peers elsewhere could connect.</summary>
    /// <param name="nat">The type of this machine's NAT.</param>
    /// <param name="hasRelay">Whether the hub's relay or a TURN server works.</param>
    /// <param name="hasFailedRelay">Whether the hub's relay or a TURN server exists and failed its check.</param>
    public static Finding Verdict(NatType nat, bool hasRelay, bool hasFailedRelay = false) => hasRelay
        ? Finding.Ok("reach", nat switch
        {
            NatType.UdpBlocked => "peers on other networks can connect, through the relay",
            NatType.Symmetric => "peers on other networks can connect, most of them through the relay",
            _ => "peers on other networks can connect: directly where the networks allow it, otherwise through the relay",
        })
        : Finding.Warning("reach", nat switch
        {
            NatType.None => "peers in networks that block UDP could not connect, because no relay works",
            NatType.EndpointIndependent or NatType.Unknown =>
                "peers behind a symmetric NAT or a strict firewall could not connect, because no relay works",
            NatType.Symmetric => "only peers with a public address could connect from other networks, because no relay works",
            NatType.UdpBlocked => "peers on other networks could not connect, because UDP does not get through and no relay works",
            _ => "peers on other networks could not connect unless one side has a public address, because neither STUN nor a relay works",
        }, hasFailedRelay ? FixRelay : GetRelay);

    private static string Describe(NatType type) => type switch
    {
        NatType.None => "no NAT",
        NatType.EndpointIndependent => "a NAT with one public port for all destinations (endpoint-independent mapping), which allows direct links",
        NatType.Symmetric => "a symmetric NAT, with a different public port for each destination, which prevents most direct links",
        _ => "a NAT of unknown type: only one STUN port answers; add a second server with --ice-server to compare",
    };
}
