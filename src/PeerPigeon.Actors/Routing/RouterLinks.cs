using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Keeps a router's view of its network current: the open links and their state, the members, and the handlers of subtypes.</summary>
/// <param name="onOpened">Called after a neighbour has been added.</param>
internal sealed class RouterLinks(RouterContext context, FrameFilter filter, Broadcasts broadcasts, RoutedMessages routed, Action onOpened)
{
    private readonly Neighbours _neighbours = context.Neighbours;
    private LinkTable _table = LinkTable.Empty;

    /// <returns>False if the message is about neither links nor members.</returns>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case TakeNotice m: OnNotice(m); break;
            case LinkTable m: OnTable(m); break;
            case LinkCongested m: context.Backpressure.OnCongested(m.Peer); break;
            case LinkClear m: context.Backpressure.OnClear(m.Peer); break;
            case ScoringProtocol.Silence m: _neighbours.Find(m.Peer)?.IsGraylisted = m.IsSilenced; break;
            case OnDemandProtocol.LinksChanged m: OnOnDemandLinks(m); break;
            case OnDemandProtocol.ILinkRequest m: context.NetworkActor.Tell(m); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); break;
            case MembersProtocol.Need m: context.FindHandler(Subtypes.Member)?.Tell(m); break;
            case Serve { Subtype: Unicast.Subtype } m: routed.SetRecordHandler(m.Server); break;
            case Serve m: context.SetHandler(m.Subtype, m.Server); break;
            default: return false;
        }

        return true;
    }

    private void OnNotice(TakeNotice received)
    {
        if (received.Notice is LinkControl.Zone zone)
            context.Zone.Receive(received.From, zone);
        else if (_neighbours.Find(received.From) is { IsGraylisted: true })
            context.Mesh.Counters.Drop(DropReason.Silenced);
        else
            broadcasts.Gossip.OnNotice(received.From, received.Notice);
    }

    private void OnTable(LinkTable table)
    {
        foreach (LinkChange change in table.ChangesSince(_table))
        {
            switch (change)
            {
                case LinkChange.Opened: OnOpened(change.Entry); break;
                case LinkChange.Identified m: OnIdentified(m); break;
                case LinkChange.Closed: OnClosed(change.Entry.Peer); break;
            }
        }

        _table = table;
    }

    private void OnOpened(LinkEntry link)
    {
        Remove(link.Peer);
        _neighbours.Add(new Neighbour(link.Peer, link.Actor, context.Clock.Now) { IsSealed = link.IsSealed, Role = link.Role });
        onOpened();
        context.LegacyEncryption.OnAttached(link.Peer);
    }

    private void OnIdentified(LinkChange.Identified link)
    {
        Neighbour? beginsLazyGossip = _neighbours.SetCapabilities(link.Entry.Peer, link.Capabilities);
        if (beginsLazyGossip is not null)
            broadcasts.Gossip.Begin(beginsLazyGossip);
        if (_neighbours.Find(link.Entry.Peer) is { } neighbour)
            context.Zone.Add(neighbour);
    }

    private void OnClosed(PeerId peer)
    {
        broadcasts.FlushOwn();
        Remove(peer);
        routed.OnLinkClosed(peer);
        broadcasts.Credit.Forget(peer);
        filter.Forget(peer);
        context.Backpressure.OnClear(peer);
    }

    private void Remove(PeerId peer)
    {
        Neighbour? gone = _neighbours.Remove(peer);
        if (gone is null)
            return;
        broadcasts.Forget(gone);
        context.Zone.Remove(gone);
    }

    private void OnOnDemandLinks(OnDemandProtocol.LinksChanged links)
    {
        routed.SetOnDemandLinks(links.Links);
        if (links.Links.ContainsKey(links.Changed))
            routed.OnActivity(links.Changed);
        else if (!_neighbours.Contains(links.Changed))
            filter.Forget(links.Changed);
    }

    private void OnMembers(MembersProtocol.MembersChanged list)
    {
        context.Members.List = list;
        broadcasts.Gossip.OnMembers(list.Estimate);
        routed.OnMembers(list);
    }
}
