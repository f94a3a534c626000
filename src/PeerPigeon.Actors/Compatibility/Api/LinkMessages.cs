using Akka.Actor;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Overlay.Networks;

namespace PeerPigeon.Actors.Compatibility.Api;

/// <summary>Compatibility: translates each public message about a single link into the next <see cref="LinkTable"/>.</summary>
internal static class LinkMessages
{
    public static LinkTable Apply(this LinkTable links, object message, DateTimeOffset now = default) => message switch
    {
        NetworkRouterProtocol.AttachLink m => links.Set(new LinkEntry(m.Peer, m.Link) { IsSealed = m.IsSealed }),
        NetworkRouterProtocol.MarkOurs m => links.Identify(m.Peer, m.Capabilities),
        NetworkRouterProtocol.DetachLink m => links.Close(new LinkClosure(m.Peer, "")),
        DhtProtocol.TabLinked m => links.Find(m.Peer)?.Capabilities is null ? links.Set(new LinkEntry(m.Peer, m.Link)) : links,
        DhtProtocol.NeighbourLinked m => links.Set(new LinkEntry(m.Peer, ActorRefs.Nobody) { Capabilities = m.Capabilities }),
        DhtProtocol.NeighbourGone m => links.Close(new LinkClosure(m.Peer, "")),
        MembersProtocol.LinkUp m => links.Set(new LinkEntry(m.Peer, m.Link) { Capabilities = [Protocol.Capabilities.Members] }),
        MembersProtocol.LinkDown m => links.Close(new LinkClosure(m.Peer, "", m.IsLost, m.IsDoubtful)),
        NetworkProtocol.PeerJoined m => m.Links ?? links.Set(new LinkEntry(m.Peer, ActorRefs.Nobody, m.Link, m.IsOutgoing, now)),
        NetworkProtocol.PeerAgent m => m.Links ?? links.Identify(m.Peer, [], m.Agent),
        NetworkProtocol.PeerGone m => m.Links ?? links.Close(new LinkClosure(m.Peer, m.Reason)),
        _ => links,
    };
}
