using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Starts the child actors of a <see cref="MeshActor"/>, and holds their references.</summary>
internal sealed class MeshChildren
{
    // A child can reach those that were started before it, through its arguments or its copy of the MeshContext.
    public MeshChildren(MeshContext mesh, MeshView view, NetworkName home, RetainedMeshState retained, IActorContext parent)
    {
        Monitor = parent.ActorOf(MonitorActor.Props(mesh, view), "monitor");
        mesh = mesh with { Monitor = Monitor };
        Signaling = parent.ActorOf(SignalingActor.Props(mesh, retained.Hub), "signaling");

        StorageProblems problems = new(view, Monitor);
        Storage = parent.ActorOf(StorageActor.Props(mesh, view, home, problems), "storage");
        view.Documents.Actor = Storage;
        Messaging = parent.ActorOf(MessagingActor.Props(mesh, view), "messaging");
        view.Queue.Messaging = Messaging;
        Durable = parent.ActorOf(DurableActor.Props(parent.System, mesh, view, home, Storage, problems), "durable");
        view.Queue.Durable = Durable;
        IActorRef? roster = mesh.Ports.Managed is { } managed ? parent.ActorOf(RosterActor.Props(mesh, managed, view.Overlay), "roster") : null;

        Mesh = mesh with
        {
            Receivers = mesh.Receivers.SetItem(UnicastKind.Session, Messaging).SetItem(UnicastKind.Document, Storage),
            Roster = roster,
        };
        Networks = parent.ActorOf(NetworksActor.Props(Mesh, Signaling, retained.Networks), "networks");
        GlobalRouter = parent.ActorOf(GlobalRouterActor.Props(Mesh, Networks), "global-router");
        Fallback = parent.ActorOf(FallbackSupervisorActor.Props(Mesh, Networks, Signaling, GlobalRouter), "fallback");
    }

    /// <summary>The mesh's context, with the references to these children filled in.</summary>
    public MeshContext Mesh { get; }

    public IActorRef Monitor { get; }

    public IActorRef Signaling { get; }

    public IActorRef Storage { get; }

    public IActorRef Messaging { get; }

    public IActorRef Durable { get; }

    public IActorRef Networks { get; }

    public IActorRef GlobalRouter { get; }

    public IActorRef Fallback { get; }

    /// <summary>Sends a fact about the home network to both actors that store data.</summary>
    /// <remarks>The storage actor comes first, so that it knows of a new home network before the durable actor asks for its documents.</remarks>
    public void NotifyStores(object fact)
    {
        Storage.Tell(fact);
        Durable.Tell(fact);
    }
}
