using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What the DHT of one network is told, and what it answers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DhtProtocol
{
    /// <summary>From the application; answered as each says, or with <see cref="MeshProtocol.Refused"/>.</summary>
    public interface ICommand;

    /// <summary>Write a value; answered with <see cref="PutDone"/>.</summary>
    public sealed record Put(string Name, RawJson Value, DhtPutOptions Options) : ICommand;

    /// <summary>Read a value; answered with <see cref="Got"/>.</summary>
    public sealed record Get(string Name, DhtGetOptions Options) : ICommand;

    /// <summary>Delete a value; answered with <see cref="PutDone"/>.</summary>
    public sealed record Delete(string Name, DhtGetOptions Options) : ICommand;

    /// <summary>Tell of a key's changes from now on; answered with <see cref="MeshProtocol.Done"/>.</summary>
    /// <param name="Watch">Names the subscription.</param>
    /// <param name="Name">The key.</param>
    /// <param name="Options">How the key is spelled.</param>
    /// <param name="Changed">Gets the new value; null: it was deleted. Called on the actor's thread.</param>
    public sealed record Subscribe(long Watch, string Name, DhtGetOptions Options, Action<DhtChange> Changed) : ICommand;

    /// <summary>End a subscription. It is not answered.</summary>
    public sealed record Unsubscribe(long Watch) : ICommand;

    /// <summary>Tell linked legacy peers of what is under a key now. It is not answered.</summary>
    internal sealed record TellTabs(DhtRecord Record) : ICommand;

    /// <summary>A record is with its holders.</summary>
    public sealed record PutDone(DhtKey Key, int Owners)
    {
        /// <summary>Why no member took it; null if one did.</summary>
        public string? Shortfall { get; init; }
    }

    /// <summary>What a look-up found: nothing, or a record that is no tombstone.</summary>
    public sealed record Got(DhtKey Key, ProvenRecord? Record);

    /// <summary>No longer sent: after a fault the DHT is told of the links without asking.</summary>
    public sealed record Begun;

    /// <summary>A native neighbour is linked, and understands this.</summary>
    public sealed record NeighbourLinked(PeerId Peer, ImmutableArray<string> Capabilities);

    /// <summary>A neighbour is linked that has not shown that it is a native peer, and so passes for a legacy one.</summary>
    /// <param name="Peer">Who.</param>
    /// <param name="Link">Its actor; takes <see cref="RemotePeerProtocol.SendFrame"/>.</param>
    public sealed record TabLinked(PeerId Peer, IActorRef Link);

    /// <summary>A neighbour is no longer linked.</summary>
    public sealed record NeighbourGone(PeerId Peer);

    /// <summary>A legacy neighbour said something about records; its link is the sender.</summary>
    public sealed record NeighbourSaid(PeerId Peer, DhtMessage Message);
}
