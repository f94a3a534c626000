using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Checks whether peers on other networks could link to this machine, by testing ICE servers, the NAT and the hub's relay.</summary>
/// <param name="offer">The hub's NAT traversal services.</param>
/// <param name="network">The network in which to test the relay.</param>
/// <param name="token">The hub's token, if it needs one.</param>
internal sealed class ReachChecks(
    Uri hub, HubTraversalInfo offer, NetworkName network, Func<CancellationToken, ValueTask<string?>>? token, TimeProvider time)
{
    /// <param name="given">The servers of the command line, each with the result of its own check.</param>
    public async Task<IReadOnlyList<Finding>> RunAsync(IReadOnlyList<(RtcIceServer Server, Finding Finding)> given, CancellationToken stop)
    {
        List<(RtcIceServer Server, Finding Finding)> named = [];
        foreach (RtcIceServer server in NatTraversal.OtherServersOf(offer.IceServers))
            named.Add((server, await IceChecks.RunAsync(server, isFromHub: true, time, stop)));
        List<Finding> findings = [.. named.Select(entry => entry.Finding)];

        Finding relay = offer.HasRelay ? await RelayCheck.RunAsync(hub, network, token, time, stop) : Finding.Ok("relay", "the hub does not relay");
        if (OutboundProxy.IsThisMachine(hub))
            return [.. findings, relay, Finding.Ok("reach", "the hub is on this machine; to test NAT and firewall, give the URL that other machines use")];

        var servers = given.Concat(named).ToArray();
        NatResult nat = await NatProbe.RunAsync(
            [.. NatTraversal.StunServersOf(hub, offer.IceServers), .. servers.Select(entry => entry.Server).Where(server => !server.IsTcp)],
            time,
            stop);
        bool hasRelay = (offer.HasRelay && relay.Severity == Severity.Ok)
            || servers.Any(entry => entry is { Server.IsTurn: true, Finding.Severity: Severity.Ok });
        bool hasFailedRelay = !hasRelay && (offer.HasRelay || servers.Any(entry => entry.Server.IsTurn));
        PathResult path = nat.Mapped is { } mapped && NatTraversal.StunServersOf(hub, offer.IceServers).FirstOrDefault() is { } stun
            ? await PathCheck.RunAsync(stun.Host, stun.Port, mapped.AddressFamily, time, stop)
            : PathResult.Untested;
        Finding verdict = path.PassesDtls == false
            ? ReachFindings.VerdictWithoutDtls(hasRelay, hasFailedRelay)
            : ReachFindings.Verdict(nat.Type, hasRelay, hasFailedRelay);
        return [.. findings, .. ReachFindings.Of(nat), .. ReachFindings.Of(path), relay, verdict];
    }
}
