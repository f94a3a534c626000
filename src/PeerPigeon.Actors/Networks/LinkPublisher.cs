using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>The only writer of a network's <see cref="LinkTable"/>. It sends each snapshot to the child actors that the change affects.</summary>
/// <remarks>Consumers call <see cref="LinkTable.ChangesSince"/>, so they can skip snapshots, and a restarted actor needs only the latest.</remarks>
internal sealed class LinkPublisher(NetworkName network, NetworkTopology topology, IActorRef router, IActorRef members, IActorRef dht)
{
    public LinkTable Table { get; private set; } = LinkTable.Empty with { Network = network };

    public void Open(RemotePeer remote, RemotePeerProtocol.LinkOpened opened, LinkRole role, DateTimeOffset now)
    {
        Table = Table.Set(new LinkEntry(remote.Id, remote.Actor, opened.Link, opened.IsOutgoing, now) { Role = role });
        router.Tell(Table);

        // The DHT would treat a peer without capabilities as a legacy peer.
        if (remote.IsNative)
            Identify(remote, remote.Agent);
        else
            dht.Tell(Table);
    }

    public void Identify(RemotePeer remote, string? agent)
    {
        Table = Table.Identify(remote.Id, remote.Capabilities, agent);
        router.Tell(Table);
        dht.Tell(Table);
        if (topology.IsLinked(remote.Id) && remote.Capabilities.Contains(Capabilities.Members))
            members.Tell(Table);
    }

    public void Close(RemotePeerProtocol.LinkClosed closed)
    {
        bool isLost = !closed.OnPurpose && !closed.LeftNetwork && closed.Reason != LinkReasons.Replaced;
        LinkClosure closure = new(closed.Peer, closed.Reason, isLost, MayBeGone: isLost || closed.LeftNetwork)
        {
            RemoteLinks = topology.State.Links.GetValueOrDefault(closed.Peer)?.RemoteLinks ?? 0,
        };
        Table = Table.Close(closure);
        router.Tell(Table);
        dht.Tell(Table);
        members.Tell(Table);
    }
}
