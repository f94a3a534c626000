using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>What the parts of one <see cref="NetworkActor"/> share.</summary>
internal sealed class NetworkActorContext
{
    public required MeshContext Mesh { get; init; }

    public required NetworkName Network { get; init; }

    /// <summary>Creates and stops further children.</summary>
    public required IActorContext Actor { get; init; }

    public required IActorRef MeshActor { get; init; }

    public required IActorRef Router { get; init; }

    public required IActorRef Members { get; init; }

    public required IActorRef Dht { get; init; }

    public required IActorRef Streams { get; init; }

    public required IActorClock Clock { get; init; }

    public required ILoggingAdapter Log { get; init; }

    public required Random Random { get; init; }

    /// <summary>Only the actor itself changes it.</summary>
    public NetworkPhase Phase { get; set; }

    /// <summary>Null unless the network is managed.</summary>
    public ManagedNetwork? Managed => Mesh.ManagedIn(Network);

    /// <summary>Whether this peer keeps track of the network's servers, and waits for them while they are down.</summary>
    /// <remarks>An ordinary member without a roster does not, because it could not learn that a server was retired.</remarks>
    public bool TracksServers => Mesh.Settings.NodeType != NodeType.Member || Managed is not null;
}
