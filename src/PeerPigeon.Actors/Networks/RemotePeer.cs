using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A remote peer of one network, as the network's actor knows it.</summary>
internal sealed class RemotePeer(PeerId id, IActorRef actor)
{
    public PeerId Id => id;

    /// <summary>Its <see cref="RemotePeerActor"/>.</summary>
    public IActorRef Actor => actor;

    /// <summary>What it says that it understands, or what is said of it.</summary>
    public required ImmutableArray<string> Capabilities { get; set; }

    /// <summary>What it calls itself; null: it has not said so.</summary>
    public string? Agent { get; set; }

    /// <summary>Whether it is a native peer.</summary>
    public bool IsNative => Capabilities.Contains(Protocol.Capabilities.Topology);

    /// <summary>Whether who has these passes on neither who is here nor what goes to one member alone.</summary>
    public static bool IsPartial(ImmutableArray<string> capabilities) =>
        !(capabilities.Contains(Protocol.Capabilities.Members) && capabilities.Contains(Protocol.Capabilities.Routing));

    /// <summary>Finds out whether the neighbour still answers, if it understands the question.</summary>
    /// <param name="hasLeftHub">Whether its hub session ended.</param>
    public void Probe(bool hasLeftHub = false)
    {
        if (Capabilities.Contains(Protocol.Capabilities.Probe))
            actor.Tell(new RemotePeerProtocol.Probe { HasLeftHub = hasLeftHub });
    }
}
