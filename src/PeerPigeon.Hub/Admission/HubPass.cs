using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>With what a session asks to enter networks.</summary>
/// <param name="desk">Decides.</param>
/// <param name="visitor">Who asks.</param>
/// <param name="until">When the session ends; null: it has no such time.</param>
internal sealed class HubPass(AdmissionDesk desk, HubVisitor visitor, DateTimeOffset? until)
{
    /// <summary>Whether the session is to end.</summary>
    public bool HasEnded(DateTimeOffset now) => now >= until;

    /// <summary>Whether the client proved who it is, or that it has the hub's token. Another admission may let strangers in.</summary>
    public bool IsAuthenticated => desk.ChecksToken || visitor.User.Identities.Any(identity => identity.IsAuthenticated);

    /// <summary>Asks for one network.</summary>
    public Task<HubVerdict> AskAsync(NetworkName network) => desk.AdmitAsync(visitor, network);

    /// <summary>Asks for each network; the session hears the first refusal, or that all let it in.</summary>
    public async Task AskAsync(Announcement announcement, IEnumerable<NetworkName> networks, IActorRef session)
    {
        HubVerdict verdict = HubVerdict.Admitted;
        foreach (NetworkName network in networks)
        {
            verdict = await AskAsync(network);
            if (!verdict.IsAdmitted)
                break;
        }

        session.Tell(new SessionProtocol.Judged(announcement, verdict));
    }
}
