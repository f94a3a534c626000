using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Sends our link count to native neighbours, so that they can hand peers over to those that need links. In a burst of changes, only the first and
/// last are sent.
/// </summary>
internal sealed class LinkCounts(NetworkTopology topology, RemotePeers peers, TimeSpan interval, IActorClock clock)
{
    private int _sent = -1;
    private MonotonicTime _sentAt;

    /// <summary>When the changed count is due to be sent; null if it has been sent.</summary>
    public MonotonicTime? NextDeadline => topology.AdvertisedLinks is var links && links != _sent ? DueFor(links) : null;

    /// <summary>Sends the count to all native neighbours, if it has changed and is due.</summary>
    public void SendToAll()
    {
        int links = topology.AdvertisedLinks;
        if (links == _sent || clock.Now < DueFor(links))
            return;
        _sent = links;
        _sentAt = clock.Now;
        foreach (PeerId peer in topology.State.Links.Keys)
            Send(peer);
    }

    /// <summary>Sends the count to a new neighbour, unless it was just sent to all.</summary>
    public void SendToNew(PeerId peer)
    {
        if (_sentAt != clock.Now)
            Send(peer);
    }

    private void Send(PeerId peer)
    {
        if (topology.State.Links.GetValueOrDefault(peer) is { IsOurs: true })
            peers.Find(peer)!.Actor.Tell(new RemotePeerProtocol.TellLinks(topology.AdvertisedLinks));
    }

    // A change is more urgent if the old or new count is below two.
    private MonotonicTime DueFor(int links) => _sentAt + (interval * (Math.Min(links, _sent) < 2 ? 1 : 4));
}
