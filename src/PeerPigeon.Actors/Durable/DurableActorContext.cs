using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Networks;

namespace PeerPigeon.Actors.Durable;

/// <summary>The dependencies that the durable actor passes to the queues of each home network.</summary>
/// <param name="View">The status of the mesh.</param>
/// <param name="Documents">The state that the storage actor publishes.</param>
/// <param name="Memory">The home network, its links and its members.</param>
internal sealed record DurableActorContext(
    MeshContext Mesh, OverlayView View, DocumentsView Documents, QueueMemory Memory, IActorClock Clock, IActorRef Self, IActorRef Storage,
    ILoggingAdapter Log);
