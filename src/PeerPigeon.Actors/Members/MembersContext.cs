using Akka.Actor;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Members;

/// <summary>What the handlers of one network's membership notices share.</summary>
/// <param name="Network">The actor of that network.</param>
/// <param name="Managed">Null unless the network is managed.</param>
internal sealed record MembersContext(
    MeshContext Mesh, MemberList Members, MemberLinks Links, IActorRef Router, IActorRef Network, ManagedNetwork? Managed, IActorClock Clock);
