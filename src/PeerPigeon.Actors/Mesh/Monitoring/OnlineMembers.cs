using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>The members of the home network that are online now, as far as this peer knows them, including itself. The outbox asks it.</summary>
internal sealed class OnlineMembers(MeshView view)
{
    private readonly MeshStatus _self = view.Status;

    // A peer without links still lists the members for a while.
    private readonly MemberFact[] _others = view.IsAlone || view.Status.IsInFallbackMode
        ? []
        : [.. (view.Overlay.MembersOf(view.Status.OriginalNetworkName)?.Members ?? []).Where(member => !member.IsSuspected)];

    public bool HasMember(To to) => SelectsSelf(to) || Array.Exists(_others, member => to.Matches(member.Id, member.Profile));

    /// <summary>Whether a member of a selection handles a topic.</summary>
    public bool HasWorker(To to, string topic)
    {
        bool worksItself = SelectsSelf(to) && Array.Exists(view.Endpoints.Match(topic), endpoint => endpoint.SharesWork);
        return worksItself || Array.Exists(_others, member => to.Matches(member.Id, member.Profile) && TakesWork(member.Profile, topic));
    }

    private static bool TakesWork(MemberProfile? profile, string topic) => profile is not null && profile.Handlers
        .Concat(profile.Subscriptions.Where(interest => interest.Group is not null)).Any(interest => Topics.Matches(interest.Pattern, topic));

    private bool SelectsSelf(To to) => to.Matches(_self.PeerId, _self.Name, _self.Tags, view.Managed?.Access.RolesOf(_self.PeerId));
}
