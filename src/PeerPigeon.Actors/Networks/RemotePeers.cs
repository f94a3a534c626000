using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Creates and tracks the <see cref="RemotePeerActor"/> of each remote peer in one network, and remembers the capabilities of introduced peers.
/// </summary>
/// <param name="maxKnown">The maximum number of peers that the topology knows.</param>
/// <param name="nativeBaseline">The capabilities that every native peer with our link kinds has.</param>
/// <param name="context">The context in which the child actors are created.</param>
/// <param name="propsFor">Creates the props of a peer's actor.</param>
internal sealed class RemotePeers(
    int maxKnown, ImmutableArray<string> nativeBaseline, IActorContext context, Func<PeerId, Props> propsFor, LinkPublisher links)
{
    private readonly SortedDictionary<PeerId, RemotePeer> _peers = [];
    private readonly SortedDictionary<PeerId, ImmutableArray<string>> _introduced = [];
    private int _created;

    /// <summary>The peer, if it has an actor.</summary>
    public RemotePeer? Find(PeerId peer) => _peers.GetValueOrDefault(peer);

    public bool IsRelayed(PeerId peer) => links.Table.Find(peer)?.Link?.IsRelayed == true;

    /// <summary>Finds the peer that an actor represents; null if the actor was retired.</summary>
    public RemotePeer? FindByActor(IActorRef actor) => _peers.Values.FirstOrDefault(peer => peer.Actor.Equals(actor));

    /// <summary>Gets the peer, and creates its actor if necessary.</summary>
    public RemotePeer GetOrAdd(PeerId peer)
    {
        if (_peers.TryGetValue(peer, out RemotePeer? remote))
            return remote;
        IActorRef actor = context.Watch(context.ActorOf(propsFor(peer), $"{peer}.{++_created}"));
        return _peers[peer] = new(peer, actor) { Capabilities = _introduced.GetValueOrDefault(peer, []) };
    }

    /// <summary>Whether this is the peer's current actor, rather than a retired one.</summary>
    public bool IsCurrent(PeerId peer, IActorRef actor) => Find(peer) is { } remote && remote.Actor.Equals(actor);

    /// <summary>Remembers a peer's introduced capabilities for as long as the topology knows the peer.</summary>
    public void Introduce(PeerId peer, ImmutableArray<string> capabilities, Func<PeerId, bool> isKnown)
    {
        if (_introduced.Count >= 2 * maxKnown)
        {
            foreach (PeerId forgotten in _introduced.Keys.Where(known => !isKnown(known)).ToArray())
                _introduced.Remove(forgotten);
        }

        if (!capabilities.IsEmpty || !_introduced.ContainsKey(peer))
            _introduced[peer] = capabilities;
        if (!capabilities.IsEmpty && Find(peer) is { Agent: null } remote)      // the peer's own hello takes precedence
            remote.Capabilities = capabilities;
    }

    /// <summary>Whether the peer was introduced as a native peer without a key.</summary>
    public bool DeclaresNoKey(PeerId peer) =>
        _introduced.GetValueOrDefault(peer, []) is { IsEmpty: false } declared && declared != nativeBaseline
        && !declared.Contains(Capabilities.Signatures);

    /// <summary>
    /// Records peers that a native peer suggested. Those that the hub did not introduce are assumed to have the native baseline capabilities.
    /// </summary>
    public void IntroduceNamed(ImmutableArray<PeerId> named, Func<PeerId, bool> isKnown)
    {
        foreach (PeerId peer in named.Where(peer => _introduced.GetValueOrDefault(peer, []).IsEmpty))
            Introduce(peer, nativeBaseline, isKnown);
    }

    /// <summary>Stops the peer's actor after it has processed its mailbox, so that every request gets a reply.</summary>
    /// <remarks>An actor is kept until it reports its link as closed, because the router, the DHT and the application need that event.</remarks>
    public void Retire(PeerId peer)
    {
        if (!links.Table.Contains(peer) && _peers.Remove(peer, out RemotePeer? remote))
            context.Unwatch(remote.Actor).Tell(PoisonPill.Instance);
    }
}
