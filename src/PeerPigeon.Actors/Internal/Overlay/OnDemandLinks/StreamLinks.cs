using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Opens and accepts the on-demand links of streams, up to <c>stream.links</c> in each direction.</summary>
/// <remarks>Streams go only from the peer that opened a link, so two peers that open one to each other need not agree on anything.</remarks>
internal sealed class StreamLinks
{
    private const int MaxWaiting = 64;

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly OnDemandLinks _links;

    public StreamLinks(MeshContext mesh, NetworkName network, OnDemandLinks links)
    {
        (_mesh, _network, _links) = (mesh, network, links);
        links.Opened += DispatchWaiting;
        links.Closed += Refuse;
    }

    private StreamSettings Settings => _mesh.Settings.Stream;

    public void Open(TransferProtocol.OpenToMember open, IActorRef asker)
    {
        OnDemandLink? link = _links.Find(open.To, LinkUse.OutgoingStreams);
        if (Refusal(open, link) is { } refused)
        {
            asker.Tell(refused);
            return;
        }

        link ??= _links.Open(_links.FindMember(open.To)!, LinkUse.OutgoingStreams);
        link.Waiting.Add((open.Stream, asker));
        if (link.IsOpen)
            DispatchWaiting(link);
    }

    public void OnOffer(PeerId from, RawJson offer) => _links.Answer(from, LinkUse.IncomingStreams, offer, () =>
        _links.Find(from, LinkUse.IncomingStreams) is not null || HasRoom(LinkUse.IncomingStreams)
            ? null
            : $"it already has {Settings.Links} links for streams (stream.links)");

    /// <summary>Fails all waiting streams because the network is stopping.</summary>
    public void RefuseAll()
    {
        foreach (OnDemandLink link in _links.All)
            Refuse(link, LinkReasons.LeftNetwork);
    }

    private static void DispatchWaiting(OnDemandLink link)
    {
        foreach ((RemotePeerProtocol.OpenStream stream, IActorRef asker) in link.Waiting)
            link.Actor.Tell(stream, asker);
        link.Streams += link.Waiting.Count;
        link.Waiting.Clear();
    }

    private static void Refuse(OnDemandLink link, string reason)
    {
        foreach ((_, IActorRef asker) in link.Waiting)
            asker.Tell(new MeshProtocol.Refused(MeshErrors.PeerUnreachable, $"no link to member {link.Member.Id} could be opened: {reason}"));
        link.Waiting.Clear();
    }

    private MeshProtocol.Refused? Refusal(TransferProtocol.OpenToMember open, OnDemandLink? link)
    {
        if (link is not null)
            return link.Waiting.Count < MaxWaiting ? null : OutgoingStreams.Busy(Settings, open.To);
        string? obstacle = _mesh.IsFallbackNetwork ? "in the fallback network streams reach only neighbours"
            : _links.FindMember(open.To) is not { } member ? $"it is not a known member of '{_network}'"
            : open.Stream.Transfer is null || !member.Capabilities.Contains(Capabilities.Streams) ? "its version accepts streams only from neighbours"
            : _mesh.Ports.Key is null ? "members open a link for a stream only to a peer with a key; do not set a peer id"
            : null;
        if (obstacle is not null)
            return new(MeshErrors.UnknownPeer, $"no open link to peer {open.To}, and {obstacle}");
        return HasRoom(LinkUse.OutgoingStreams)
            ? null
            : new(MeshErrors.Busy, $"{Settings.Links} links (stream.links) already carry streams to other members; await one of them first");
    }

    // An idle link makes way for a new one.
    private bool HasRoom(LinkUse use)
    {
        if (_links.Count(use, isOutgoing: use == LinkUse.OutgoingStreams) < Settings.Links)
            return true;
        if (_links.All.Where(link => link.Use == use && link.IsOpen && _links.IsIdle(link)).MinBy(link => link.UsedAt) is not { } idle)
            return false;
        _links.Close(idle, OnDemandLinks.Idle);
        return true;
    }
}
