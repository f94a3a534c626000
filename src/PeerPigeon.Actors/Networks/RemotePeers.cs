using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The remote peers of one network that have an actor, and what each peer is said to understand.</summary>
/// <param name="mostKnown">So many peers the topology knows at most.</param>
/// <param name="leastOfNative">What every native peer with our kinds of links understands.</param>
/// <param name="context">Makes the actors, which are its children.</param>
/// <param name="recipe">How an actor is made.</param>
/// <param name="links">The open links.</param>
internal sealed class RemotePeers(
    int mostKnown, ImmutableArray<string> leastOfNative, IActorContext context, Func<PeerId, Props> recipe, LinkPublisher links)
{
    private readonly SortedDictionary<PeerId, RemotePeer> _peers = [];
    private readonly SortedDictionary<PeerId, ImmutableArray<string>> _introduced = [];
    private int _made;

    /// <summary>The peer, if it has an actor.</summary>
    public RemotePeer? Find(PeerId peer) => _peers.GetValueOrDefault(peer);

    /// <summary>Whose actor it is; null: it stands for nobody any more.</summary>
    public RemotePeer? FindByActor(IActorRef actor) => _peers.Values.FirstOrDefault(peer => peer.Actor.Equals(actor));

    /// <summary>The peer; it gets an actor if it has none.</summary>
    public RemotePeer GetOrAdd(PeerId peer)
    {
        if (_peers.TryGetValue(peer, out RemotePeer? remote))
            return remote;
        IActorRef actor = context.Watch(context.ActorOf(recipe(peer), $"{peer}.{++_made}"));
        return _peers[peer] = new(peer, actor) { Capabilities = _introduced.GetValueOrDefault(peer, []) };
    }

    /// <summary>Only the actor that stands for a peer now speaks for it.</summary>
    public bool IsCurrent(PeerId peer, IActorRef actor) => Find(peer) is { } remote && remote.Actor.Equals(actor);

    /// <summary>Remembers what a peer is said to understand, for as long as the topology knows the peer.</summary>
    public void Introduce(PeerId peer, ImmutableArray<string> capabilities, Func<PeerId, bool> isKnown)
    {
        if (_introduced.Count >= 2 * mostKnown)
        {
            foreach (PeerId forgotten in _introduced.Keys.Where(known => !isKnown(known)).ToArray())
                _introduced.Remove(forgotten);
        }

        if (!capabilities.IsEmpty || !_introduced.ContainsKey(peer))
            _introduced[peer] = capabilities;
        if (!capabilities.IsEmpty && Find(peer) is { Agent: null } remote)      // what it said itself on its link counts for more
            remote.Capabilities = capabilities;
    }

    /// <summary>Whether the peer was introduced as a native peer without a key.</summary>
    public bool DeclaresNoKey(PeerId peer) =>
        _introduced.GetValueOrDefault(peer, []) is { IsEmpty: false } declared && declared != leastOfNative
        && !declared.Contains(Capabilities.Signatures);

    /// <summary>A native peer named others like it: those that the hub did not introduce can do at least as much as each of them.</summary>
    public void IntroduceNamed(ImmutableArray<PeerId> named, Func<PeerId, bool> isKnown)
    {
        foreach (PeerId peer in named.Where(peer => _introduced.GetValueOrDefault(peer, []).IsEmpty))
            Introduce(peer, leastOfNative, isKnown);
    }

    /// <summary>Ends the actor, after it has ended what it was told before, so that nobody waits in vain for an answer.</summary>
    /// <remarks>
    /// A link that was given up stands until its actor says that it has ended: the router, the records and the application have to hear of that.
    /// </remarks>
    public void Retire(PeerId peer)
    {
        if (!links.Table.Contains(peer) && _peers.Remove(peer, out RemotePeer? remote))
            context.Unwatch(remote.Actor).Tell(PoisonPill.Instance);
    }
}
