using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Reports the subscriptions and handlers that a change of the roster has left without the right to receive.</summary>
internal sealed class EndpointRights(ManagedNetwork network, EndpointRegistry endpoints)
{
    private Roster _roster = network.Roster;

    public void OnRosterChanged()
    {
        Roster former = _roster;
        _roster = network.Roster;
        if (former == _roster || _roster.Find(network.Self) is null)
            return;
        RosterEntry? before = former.Find(network.Self);
        foreach (Endpoint endpoint in endpoints.Current.Endpoints)
        {
            // A subscription that feeds a handler is judged with that handler, for which either right is enough.
            if (endpoint is Subscription { Options.AcceptsPublications: true })
                continue;
            (Permission needed, string pattern) =
                endpoint is Subscription ? (Permission.Subscribe, endpoint.Pattern) : (Permission.Serve, ServiceNames.SubjectOf(endpoint.Pattern));
            if (before is null || RosterAccess.CanReceive(before, needed, pattern, endpoint.Options))
                network.Access.DenyPattern(needed, pattern, endpoint.Options);
        }
    }
}
