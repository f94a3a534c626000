using static PeerPigeon.Actors.MessagingProtocol;

namespace PeerPigeon.Actors;

/// <summary>Opens this peer's tunnels in one network, each to the best of its candidates.</summary>
internal sealed class TunnelOpener(NetworkContext network, ServiceDirectory directory, TunnelBudget budget)
{
    // The shorter one applies while another candidate could be tried.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15), FailoverTimeout = TimeSpan.FromSeconds(4);

    private long _openings;

    public void Open(OpenTunnel call)
    {
        MemberQueue? member = call.Candidates.Select(directory.Find).OfType<MemberQueue>().Where(one => one.IsPresent).MinBy(one => (
            !ServiceNames.IsAnnounced(one.Profile, call.Service), !one.IsHealthy, one.Session?.Tunnels.Count ?? 0, one.LastOpening,
            network.TieBreaker(one.Id)));
        call.Chosen = member?.Id;
        if (member is null)
            call.Fail(directory.Errors.Explain(call.Candidates[0], topic: null));
        else if (FindRefusal(member, call.Service) is { } refusal)
            call.Fail(refusal);
        else
            Open(call, member);
    }

    private MeshException? FindRefusal(MemberQueue member, string service) =>
        network.Sessions.Transport.DenyTunnel(network.Self, member.Id, service)
        ?? (!member.HasMessaging2 && service != ServiceNames.Remoting
            ? new(MeshErrors.NoHandler, $"member {member.Label} has a version without byte streams; upgrade it to 0.4.0")
            : budget.TryAdd(member.Id, network.Context.Mesh.Settings.Services) is { } limit
                ? new(MeshErrors.Busy, $"this peer has opened {limit}; dispose some, or raise the limit")
                : null);

    private void Open(OpenTunnel call, MemberQueue member)
    {
        bool isOnly = call.Candidates.Count == 1;
        ClientSession session = member.OpenSession();
        member.LastOpening = ++_openings;
        Tunnel tunnel = session.Tunnels.Open(
            id => new(session, id, call.Service, budget) { IsIncoming = false, IsV030 = !member.HasMessaging2, PeerName = member.Profile.Name },
            call.Result, isOnly ? Timeout : FailoverTimeout);

        // The first bytes then travel with the opening, and a refusal fails the first read.
        if (isOnly && member.IsHealthy && session.ServerRun == member.Profile.Run && ServiceNames.IsAnnounced(member.Profile, call.Service))
            call.Result.TrySetResult(tunnel);
    }
}
