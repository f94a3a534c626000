using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>The messages between a network's members actor and the actor that maintains this peer's profile.</summary>
internal static class ProfileProtocol
{
    /// <summary>To the receiver of sessions, each time the members actor starts. <paramref name="Owner"/> is the network actor.</summary>
    public sealed record NetworkStarted(NetworkName Network, bool IsFallback, IActorRef Router, IActorRef Members, IActorRef Owner)
        : IDeadLetterSuppression;

    /// <summary>To the receiver of sessions: the hub's count has changed.</summary>
    public sealed record Counted(NetworkName Network, MembersProtocol.Expect Expected) : IDeadLetterSuppression;

    /// <summary>Announce this profile from now on.</summary>
    public sealed record SetProfile(MemberProfile Profile) : IDeadLetterSuppression;
}
