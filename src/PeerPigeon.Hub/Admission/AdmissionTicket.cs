using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The identity and expiry of an admitted client. Its session uses the ticket to request admission to networks.</summary>
/// <param name="until">When the admission expires; null if it never does.</param>
internal sealed class AdmissionTicket(AdmissionService admission, HubVisitor visitor, DateTimeOffset? until)
{
    /// <summary>Whether the admission has expired, so that the session must be closed.</summary>
    public bool HasExpired(DateTimeOffset now) => now >= until;

    /// <summary>Whether the client proved its identity or presented the hub's token. A custom admission check may admit anonymous clients.</summary>
    public bool IsAuthenticated => admission.ChecksToken || visitor.User.Identities.Any(identity => identity.IsAuthenticated);

    /// <summary>Requests admission to one network.</summary>
    public Task<HubVerdict> AdmitAsync(NetworkName network) => admission.AdmitAsync(visitor, network);

    /// <summary>Requests admission to each network, and sends the session actor the first refusal or, if there is none, the approval.</summary>
    public async Task AdmitAsync(Announcement announcement, IEnumerable<NetworkName> networks, IActorRef session)
    {
        HubVerdict verdict = HubVerdict.Admitted;
        foreach (NetworkName network in networks)
        {
            verdict = await AdmitAsync(network);
            if (!verdict.IsAdmitted)
                break;
        }

        session.Tell(new SessionProtocol.AdmissionResult(announcement, verdict));
    }
}
