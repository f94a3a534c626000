using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>The network actor's entry for a remote peer: its actor, capabilities and agent string.</summary>
internal sealed class RemotePeer(PeerId id, IActorRef actor)
{
    public PeerId Id => id;

    /// <summary>Its <see cref="RemotePeerActor"/>.</summary>
    public IActorRef Actor => actor;

    /// <summary>The capabilities from the peer's hello or from its introduction.</summary>
    public required ImmutableArray<string> Capabilities { get; set; }

    /// <summary>The peer's agent string; null until its hello arrives.</summary>
    public string? Agent { get; set; }

    /// <summary>The number of handshakes that its actor was asked for.</summary>
    public int Handshakes { get; private set; }

    /// <summary>Whether it is a native peer.</summary>
    public bool IsNative => Capabilities.Contains(Protocol.Capabilities.Topology);

    public void Begin(RemotePeerProtocol.MakeOffer offer) => actor.Tell(offer with { Number = ++Handshakes });

    public void Begin(RemotePeerProtocol.TakeOffer offer) => actor.Tell(offer with { Number = ++Handshakes });

    /// <summary>Checks whether the neighbour still responds, if it supports probes.</summary>
    /// <param name="hasLeftHub">Whether its hub session ended.</param>
    /// <param name="allowsSlowLine">See <see cref="RemotePeerProtocol.Probe.AllowsSlowLine"/>.</param>
    public void Probe(bool hasLeftHub = false, bool allowsSlowLine = false)
    {
        if (Capabilities.Contains(Protocol.Capabilities.Probe))
            actor.Tell(new RemotePeerProtocol.Probe { HasLeftHub = hasLeftHub, AllowsSlowLine = allowsSlowLine });
    }
}
