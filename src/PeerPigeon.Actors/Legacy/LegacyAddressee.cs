using PeerPigeon.Actors.Networks;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Explains why a call for members cannot reach a legacy peer (PeerPigeon 1.1.3), although its id is right.</summary>
internal static class LegacyAddressee
{
    /// <returns>Null unless the addressee is a legacy neighbour.</returns>
    public static MeshException? Explain(To to, LinkTable links)
    {
        if (to.MemberId is not { } id || !links.Legacy.Any(link => link.Peer.SameBytes(id)))
            return null;
        return new(
            MeshErrors.UnknownPeer,
            $"peer {id} is linked, but runs PeerPigeon 1.1.3, which has no requests, topics, services or durable messages",
            "send it a direct message (SendDirectMessageAsync, pigeon dm)");
    }
}
