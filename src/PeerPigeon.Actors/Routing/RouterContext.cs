using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The state of one <see cref="NetworkRouterActor"/> that broadcasts and routed messages both use.</summary>
internal sealed class RouterContext
{
    private readonly Dictionary<string, IActorRef> _handlers = new(StringComparer.Ordinal);
    private bool _hasLoggedOutdatedKey;

    public RouterContext(
        MeshContext mesh, NetworkName network, IActorRef meshActor, IActorRef networkActor, NetworkMemory? memory, IActorClock clock,
        ILoggingAdapter log)
    {
        Mesh = mesh;
        Network = network;
        MeshActor = meshActor;
        NetworkActor = networkActor;
        Clock = clock;
        Log = log;
        Managed = mesh.ManagedIn(network);
        Random = mesh.Ports.NewRandom();
        Memory = memory ?? new(mesh.Settings.Router, clock.Now);
        Members = new(() => _handlers.GetValueOrDefault(Subtypes.Member));
        Frames = new(mesh, network, Memory, Random, clock);
        Zone = new(mesh.Self, mesh.Sending.Queues, clock);
        Routes = new(mesh, Neighbours, Zone, clock);
        Backpressure = new(mesh.Settings, Neighbours, clock, LogThrottled);
        LegacyEncryption = new(mesh, Memory.LegacyKeys, Frames, Neighbours, clock);
        Encryption = new(mesh, network, Neighbours, LegacyEncryption, clock);
    }

    public MeshContext Mesh { get; }

    public NetworkName Network { get; }

    /// <summary>Receives the messages for the application.</summary>
    public IActorRef MeshActor { get; }

    public IActorRef NetworkActor { get; }

    public IActorClock Clock { get; }

    public ILoggingAdapter Log { get; }

    /// <summary>Null unless the network is managed.</summary>
    public ManagedNetwork? Managed { get; }

    public Random Random { get; }

    public NetworkMemory Memory { get; }

    public Neighbours Neighbours { get; } = new();

    public MemberInquiries Members { get; }

    public OwnFrames Frames { get; }

    public RoutingZone Zone { get; }

    public KnownRoutes Routes { get; }

    public PublisherBackpressure Backpressure { get; }

    public LegacyEncryption LegacyEncryption { get; }

    public MessageEncryption Encryption { get; }

    /// <summary>Registers the actor that receives the frames of a protocol subtype, such as member notices.</summary>
    public void SetHandler(string subtype, IActorRef handler) => _handlers[subtype] = handler;

    public IActorRef? FindHandler(string subtype) => _handlers.GetValueOrDefault(subtype);

    /// <summary>Passes a frame to the handler of its subtype, if there is one, and releases it.</summary>
    public void DeliverToHandler(RouteFrame route, SignatureCheck signature)
    {
        FindHandler(route.Frame.Subtype)?.Tell(new Heard(route.Frame, route.Via) { Standing = signature.Status });
        route.Inbound.Release();
    }

    /// <summary>Counts a dropped frame, and returns its bytes to the receive window of its link.</summary>
    public void Drop(DropReason reason, InboundFrame inbound)
    {
        Mesh.Counters.Drop(reason);
        if (Encryption.HasOtherKey && !_hasLoggedOutdatedKey && Managed is null)
        {
            _hasLoggedOutdatedKey = true;
            MeshLog.KeyOutdated.To(Log, Network);
        }

        inbound.Release();
    }

    private void LogThrottled(PeerId slowest)
    {
        string? name = Members.List?.Members.FirstOrDefault(member => member.Id.SameBytes(slowest))?.Profile?.Name;
        MeshLog.PublisherThrottled.To(Log, Network, MemberLabel.Of(slowest, name));
    }
}
