using Akka.Actor;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Passes the events of a mesh's networks, such as links and members, to the actors that depend on them, and to the status.</summary>
internal sealed class NetworkEvents(MeshActorContext context, MeshConnection connection, HomeCounter home)
{
    private readonly MeshChildren _children = context.Children;
    private readonly MeshReport _report = context.Report;
    private readonly OverlayView _overlay = context.View.Overlay;

    /// <returns>False if the message is no event of a network.</returns>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case NetworkProtocol.PeerJoined m: OnLinks(m.Links); break;
            case NetworkProtocol.PeerGone m: OnLinks(m.Links); break;
            case NetworkProtocol.PeerAgent m: _report.On(m.Links); break;
            case NetworkProtocol.PeersCounted m: OnCounted(m); break;
            case NetworkProtocol.PeersUnreachable m: _report.On(m); break;
            case NetworkProtocol.KeyMissed: _report.ReportMissingKey(); break;
            case NetworkProtocol.Located m: context.Dispatch.OnLocated(m); break;
            case NetworkProtocol.RecordsBegun m: OnRecordsBegun(m.Network); break;
            case NetworkProtocol.NetworkReset m: OnReset(m); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); break;
            case LanProtocol.Counted m: home.OnLanCounted(m); break;
            case NetworkRouterProtocol.Missed m: OnMissed(m.Messages); break;
            default: return false;
        }

        return true;
    }

    private void OnLinks(LinkTable links)
    {
        if (links.Network == context.Home)
            _children.NotifyStores(links);
        _children.Fallback.Tell(links);
        _report.On(links);
        _children.Messaging.Tell(links);
    }

    private void OnMembers(MembersProtocol.MembersChanged members)
    {
        if (members.Network == context.Home)
            _children.NotifyStores(members);
        _report.On(members);
        _children.Messaging.Tell(members);
        _children.Monitor.Tell(members);
    }

    private void OnCounted(NetworkProtocol.PeersCounted counted)
    {
        _report.On(counted);
        if (counted.Network == context.Home)
            home.OnPeersCounted(counted);
    }

    // The network or its DHT actor has started or restarted, and knows no subscriptions.
    private void OnRecordsBegun(NetworkName network)
    {
        if (network == context.Home)
        {
            if (connection.IsConnected)
                context.Dispatch.Synchronize(network);
            _children.Storage.Tell(new StorageProtocol.RouterStarted());
        }

        context.Dispatch.SendAll(context.Subscriptions.In(network));
    }

    private void OnReset(NetworkProtocol.NetworkReset reset)
    {
        if (reset.Network == context.Home)
        {
            context.Dispatch.Close();
            _overlay.AwaitsServer = false;
        }

        _children.Fallback.Tell(reset);
        _report.Forget(reset.Network, reset.Reason);
        _children.Monitor.Tell(reset);
    }

    private void OnMissed(MessagesMissed missed)
    {
        context.Mesh.Counters.Gossip.CountMissed(missed.Count);
        MeshLog.MessagesMissed.To(context.Log, missed.Count, _overlay.LabelOf(missed.Origin), missed.NetworkName);
        context.Handlers.Enqueue(() => context.View.Events.Raise(missed));
    }
}
