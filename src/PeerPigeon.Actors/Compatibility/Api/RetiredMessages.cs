using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

// Public messages that the actors no longer send. They remain because released programs may refer to them. Those about single links are still
// accepted: see LinkMessages.

public static partial class DhtProtocol
{
    /// <summary>No longer sent: a restarted DHT actor receives the links without requesting them.</summary>
    public sealed record Begun : IDeadLetterSuppression;

    /// <summary>A link to a native peer with these capabilities is open.</summary>
    public sealed record NeighbourLinked(PeerId Peer, ImmutableArray<string> Capabilities) : IDeadLetterSuppression;

    /// <summary>A link is open to a peer that has not identified itself as native, and is therefore treated as a legacy peer.</summary>
    /// <param name="Peer">The neighbour.</param>
    /// <param name="Link">The link's actor, which accepts <see cref="RemotePeerProtocol.SendFrame"/>.</param>
    public sealed record TabLinked(PeerId Peer, IActorRef Link) : IDeadLetterSuppression;

    /// <summary>A neighbour is no longer linked.</summary>
    public sealed record NeighbourGone(PeerId Peer) : IDeadLetterSuppression;
}

public static partial class FallbackProtocol
{
    /// <summary>No longer sent: a restarted supervisor retains its inputs.</summary>
    public sealed record SupervisorForgot : IEvent;
}

public static partial class MembersProtocol
{
    /// <summary>A link opened to a native peer that supports the membership protocol.</summary>
    /// <param name="Peer">The peer.</param>
    /// <param name="Link">The link's actor, which accepts <see cref="RemotePeerProtocol.Say"/>.</param>
    public sealed record LinkUp(PeerId Peer, IActorRef Link) : IDeadLetterSuppression;

    /// <summary>A link that was reported by <see cref="LinkUp"/> closed.</summary>
    /// <param name="Peer">The peer.</param>
    /// <param name="IsDoubtful">Whether the peer may be gone: the link was lost, or the peer announced that it is leaving.</param>
    /// <param name="IsLost">Whether the link closed without either side choosing to close it.</param>
    public sealed record LinkDown(PeerId Peer, bool IsDoubtful, bool IsLost) : IDeadLetterSuppression;

    /// <summary>No longer sent: a restarted members actor receives the links without requesting them.</summary>
    public sealed record MembersForgot : IDeadLetterSuppression;
}

public static partial class NetworkRouterProtocol
{
    /// <summary>A link has opened and can carry frames.</summary>
    public sealed record AttachLink(PeerId Peer, IActorRef Link) : ICommand
    {
        /// <summary>Whether only the neighbour can write to the link: <see cref="ILink.IsSealed"/>.</summary>
        public bool IsSealed { get; init; }
    }

    /// <summary>A link ended.</summary>
    public sealed record DetachLink(PeerId Peer) : ICommand;

    /// <summary>A neighbour has identified itself as a native peer.</summary>
    /// <param name="Peer">The neighbour.</param>
    /// <param name="Capabilities">Its capabilities. It is sent only frames that they cover.</param>
    public sealed record MarkOurs(PeerId Peer, ImmutableArray<string> Capabilities) : ICommand;
}

public static partial class SignalingProtocol
{
    /// <summary>No longer sent: a restarted actor retains its hub.</summary>
    public sealed record HubForgotten : IEvent;
}
