using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The router's queries to its network's members actor, which otherwise receives no updates from idle members.</summary>
internal sealed class MemberInquiries(Func<IActorRef?> members)
{
    public MembersProtocol.MembersChanged? List { get; set; }

    /// <summary>Whether the peer may be a member although the list lacks it.</summary>
    public static bool MayOmit(MembersProtocol.MembersChanged? list, PeerId peer) =>
        list is { IsPartial: true } or { Coverage: not null } && !list.Members.Any(member => member.Id.SameBytes(peer));

    public bool MayOmit(PeerId peer) => MayOmit(List, peer);

    public MemberFact? Find(PeerId peer) => List?.Members.FirstOrDefault(member => member.Id.SameBytes(peer));

    public void Fetch(PeerId peer) => members()?.Tell(new MembersProtocol.Need(new MemberSelector { Id = peer }));

    public void Doubt(PeerId peer) => members()?.Tell(new MembersProtocol.Doubt(peer));
}
