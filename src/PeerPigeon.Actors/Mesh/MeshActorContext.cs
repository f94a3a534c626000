using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Files;
using PeerPigeon.Actors.Records;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>What the parts of one <see cref="MeshActor"/> share.</summary>
internal sealed class MeshActorContext
{
    public MeshActorContext(MeshContext mesh, MeshView view, bool isUnlisted, RetainedMeshState retained, IActorContext actor)
    {
        mesh = mesh.WithOwnFaultFlag();
        View = view;
        IsUnlisted = isUnlisted;
        Subscriptions = retained.Subscriptions;
        Log = mesh.LogOf(actor);
        Clock = mesh.ClockOf(actor);
        Random = mesh.Ports.NewRandom();
        Handlers = new(mesh, view.Events.Handlers, Log);
        Report = new(view, Handlers, Log, mesh.Settings.Fallback.Rules.HubWarmup);
        PrepareView(mesh, actor.System.Scheduler);
        Children = new(mesh, view, Home, retained, actor);
        Dispatch = new(Children.Networks, actor.Self);
    }

    public MeshContext Mesh => Children.Mesh;

    public MeshView View { get; }

    /// <summary>Whether hubs leave the home network out of their lists.</summary>
    public bool IsUnlisted { get; }

    public RecordSubscriptions Subscriptions { get; }

    public ILoggingAdapter Log { get; }

    public MeshClock Clock { get; }

    public Random Random { get; }

    public ApplicationHandlers Handlers { get; }

    public MeshReport Report { get; }

    public MeshChildren Children { get; }

    public NetworkDispatch Dispatch { get; }

    public MeshStatus Status => Report.Status;

    public NetworkName Home => Status.OriginalNetworkName;

    private void PrepareView(MeshContext mesh, IScheduler scheduler)
    {
        View.ChangeRuntime(runtime => runtime with { Counters = mesh.Counters, MemberTable = new(mesh, View, Clock) });
        View.Documents.Settings = mesh.Settings.Documents;
        View.Serializer.Log.WriteTo(Log);
        View.Streams.TrySetResult(new StreamContext(mesh, Clock, scheduler, Log));
    }
}
