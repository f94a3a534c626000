using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Sends a router's datagrams: on a sealed link to the member if there is one, and otherwise as signed, routed frames.</summary>
internal sealed class UnicastSender(
    MeshContext mesh, Neighbours neighbours, NextHops nextHops, OwnFrames frames, RoutedFrames routed, RouteSearches searches,
    PairEncryption? pairs)
{
    private readonly RateLimit _searchBudget = new(perSecond: 1, burst: 8);

    public void Send(Unicast datagram)
    {
        if (datagram.Attempt == 0 && TrySendOnLink(datagram))
            return;
        if (datagram.NeedsSearch && !routed.IsCongested)
            searches.Search(datagram.To, _searchBudget);
        if (!datagram.AwaitsSearch || !TryDefer(datagram))
            Route(datagram);
    }

    /// <summary>Handles the public command, whose content is already encoded.</summary>
    public void Send(NetworkRouterProtocol.SendRouted command)
    {
        if (command.Subtype == Unicast.Subtype)
            Send(new Unicast(command.To, UnicastKind.Record, command.Content, command.Way));
        else
            routed.Send(frames.Make(command.Subtype, command.Content, command.To), command.Way);
    }

    private bool TryDefer(Unicast datagram) => searches.TryDefer(datagram.To, () => Route(datagram));

    private void Route(Unicast datagram)
    {
        if (searches.TrySend(datagram.To) && PayloadToRoute(datagram) is { } payload)
            routed.Send(frames.Make(Unicast.Subtype, (datagram with { Payload = payload }).Encode(), datagram.To), datagram.Attempt);
        else
            mesh.Counters.Drop(DropReason.NoRoute);
    }

    private RawJson? PayloadToRoute(Unicast datagram) =>
        pairs is not null && datagram.Kind == UnicastKind.Document ? pairs.Seal(datagram.To, datagram.Payload) : datagram.Payload;

    // A signal avoids on-demand links, because it may be needed to repair one.
    private bool TrySendOnLink(Unicast datagram)
    {
        if (mesh.Ports.Key is not null && neighbours.Find(datagram.To) is { IsSealed: true } near && near.Supports(Capabilities.LinkRecords))
            near.SendDatagram(datagram);
        else if (datagram.Kind != UnicastKind.Signal && nextHops.OnDemandLinkTo(datagram.To) is { } link)
            datagram.SendOn(link.Actor);
        else
            return false;
        return true;
    }
}
