using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Opens this peer's tunnels in one network, and chooses each member by the same health records as requests.</summary>
internal sealed class TunnelOpener(NetworkContext network, ServiceDirectory directory, TunnelBudget budget)
{
    // The failover timeout applies while another candidate could be tried.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15), FailoverTimeout = TimeSpan.FromSeconds(4);

    // After an outage of this peer, the members return one by one.
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(3);

    private long _openings;

    public void Open(OpenTunnel call)
    {
        MemberQueue? member = Choose(call);
        call.Chosen = member?.Id;
        if (member is null)
            call.Fail(directory.Errors.Explain(call.Candidates[0], topic: null));
        else if (FindRefusal(member, call.Service) is { } refusal)
            call.Fail(refusal);
        else
            Open(call, member);
    }

    /// <summary>Breaks the balanced tunnels of absent members if another member can take over. Other tunnels wait.</summary>
    public void Review()
    {
        foreach (MemberQueue member in directory.Members)
        {
            if (member is { IsPresent: false, Session.Tunnels: { IsEmpty: false } tunnels })
            {
                tunnels.ResetAll(tunnel => HasSubstitute(tunnel)
                    ? new(MeshErrors.PeerUnreachable, $"member {member.Label} has left; open a new stream to reach another one")
                    : null);
            }
        }
    }

    private static InstanceHealth HealthOf(MemberQueue member, string service) => member.Requests.HealthOf(ServiceNames.TopicOf(service));

    private bool HasSubstitute(Tunnel tunnel) => tunnel.Selection is { } to && directory.Select(to, ServiceNames.TopicOf(tunnel.Service))
        .Any(other => ServiceNames.IsAnnounced(other.Profile, tunnel.Service) && network.IsDue(other.PresentSince + ReturnTime));

    // Fewest streams among the instances that are not outliers, and round robin among equals.
    private MemberQueue? Choose(OpenTunnel call)
    {
        MemberQueue[] candidates = [.. call.Candidates.Select(directory.Find).OfType<MemberQueue>().Where(member => member.IsPresent)];
        if (candidates.Length <= 1)
            return candidates.FirstOrDefault();
        MonotonicTime now = network.Now;
        InstanceHealth.Compare(Array.ConvertAll(candidates, member => HealthOf(member, call.Service)), now);
        return candidates.MinBy(member => (
            !ServiceNames.IsAnnounced(member.Profile, call.Service), !member.IsHealthy, HealthOf(member, call.Service).IsAvoided(now),
            member.Session?.Tunnels.Count ?? 0, member.LastOpening, network.TieBreaker(member.Id)));
    }

    private MeshException? FindRefusal(MemberQueue member, string service) =>
        network.Sessions.Transport.DenyTunnel(network.Self, member.Id, service)
        ?? (budget.TryAdd(member.Id, service, network.Context.Mesh.Settings.Services) is { } limit
            ? new(MeshErrors.Busy, $"this peer has opened {limit}; dispose some, or raise the limit")
            : null);

    private void Open(OpenTunnel call, MemberQueue member)
    {
        bool isOnly = call.Candidates.Count == 1;
        string service = call.Service;
        ClientSession session = member.OpenSession();
        InstanceHealth health = HealthOf(member, service);
        health.OnChosen(network.Now);
        member.LastOpening = ++_openings;
        Tunnel tunnel = session.Tunnels.Open(
            id => new(session, id, service, budget)
            {
                IsIncoming = false, PeerName = member.Profile.Name, Answered = OnAnswer,
                Selection = call.To.IsSingle ? null : call.To,
                ReportLoss = reason => network.Context.ReportStream(service, member.Label, reason),
            },
            call.Result, isOnly ? Timeout : FailoverTimeout);

        // The first bytes then travel with the opening, and a refusal fails the first read.
        bool isSessionCurrent = member.IsHealthy && session.ServerRun == member.Profile.Run;
        if (isOnly && isSessionCurrent && ServiceNames.IsAnnounced(member.Profile, service))
            call.Result.TrySetResult(tunnel);

        // The time of an opening can include a session's handshake, so it says little about the member.
        void OnAnswer(bool isAccepted)
        {
            if (isAccepted)
                health.OnSuccess(latency: TimeSpan.Zero, network.Now);
            else
                health.OnFailure(network.Now);
        }
    }
}
