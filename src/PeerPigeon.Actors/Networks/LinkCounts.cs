using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Sends our link count to native neighbours, so that they can hand peers over to those that need links. In a burst of changes, only the first and
/// last are sent.
/// </summary>
internal sealed class LinkCounts(NetworkTopology topology, RemotePeers peers, TimeSpan interval, IActorClock clock)
{
    private int _told = -1;
    private DateTimeOffset _toldAt;

    /// <summary>When the changed count is due to be sent; null if it has been sent.</summary>
    public DateTimeOffset? NextDeadline => topology.LinksToTell is var links && links != _told ? DueFor(links) : null;

    /// <summary>Sends the count to all native neighbours, if it has changed and is due.</summary>
    public void TellAll()
    {
        int links = topology.LinksToTell;
        if (links == _told || clock.Now < DueFor(links))
            return;
        (_told, _toldAt) = (links, clock.Now);
        foreach (PeerId peer in topology.State.Links.Keys)
            Tell(peer);
    }

    /// <summary>Sends the count to a new neighbour, unless it was just sent to all.</summary>
    public void TellNew(PeerId peer)
    {
        if (_toldAt != clock.Now)
            Tell(peer);
    }

    private void Tell(PeerId peer)
    {
        if (topology.State.Links.GetValueOrDefault(peer) is { IsOurs: true })
            peers.Find(peer)!.Actor.Tell(new RemotePeerProtocol.TellLinks(topology.LinksToTell));
    }

    // A change is more urgent if the old or new count is below two.
    private DateTimeOffset DueFor(int links) => _toldAt + (interval * (Math.Min(links, _told) < 2 ? 1 : 4));
}
