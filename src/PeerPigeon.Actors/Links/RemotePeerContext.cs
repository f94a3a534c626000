using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Links;

/// <summary>What the parts of one <see cref="RemotePeerActor"/> share.</summary>
/// <param name="Owner">The parent actor, which receives the link's events.</param>
/// <param name="Router">Receives the gossip frames.</param>
/// <param name="Streams">Receives the frames of file transfers.</param>
/// <param name="EndLink">Closes the open link, and reports that to the owner.</param>
internal sealed record RemotePeerContext(
    MeshContext Mesh, RemoteEnd Remote, LinkOutput Output, IActorRef Self, IActorRef Owner, IActorRef Router, IActorRef Streams, IActorClock Clock,
    ILoggingAdapter Log, Action<LinkEnding> EndLink)
{
    /// <summary>Whether the link is outside the overlay. Such a link has no router, so its owner takes all frames.</summary>
    public bool IsOnDemand => Router.Equals(Owner) && Streams.Equals(Owner);
}
