using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Serialization;
using PeerPigeon.Actors.Internal.Composition.Events;
using PeerPigeon.Actors.Internal.Composition.Hosting;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>Starts meshes in a deterministic actor system, with the production actors and ports supplied by the test.</summary>
/// <param name="system">The actor system that hosts them.</param>
internal sealed class MeshSystem(ActorSystem system)
{
    private readonly IActorRef _supervisor = system.ActorOf(MeshSupervisor.Props(), "pigeon");

    public DeterministicRuntime Runtime { get; } = DeterministicRuntime.Of(system)!;

    /// <summary>Makes the next mesh of a peer a process of its own, which can crash.</summary>
    public RuntimeTaskScheduler StartProcess(PeerId peer) => Runtime.StartProcess(_supervisor.Path / peer.ToString());

    /// <summary>Starts a mesh. This call drives the runtime, unless it is made inside it; calls of the mesh then wait for its actor.</summary>
    /// <param name="options">The host's options. A state directory is ignored.</param>
    /// <param name="settings">The settings of its actors.</param>
    /// <param name="hub">Its default hub.</param>
    /// <param name="ports">Its external dependencies: links, signaling, keys and storage.</param>
    /// <param name="formerIds">Ids that it had before.</param>
    /// <param name="isUnlisted">Whether hubs omit its network from their listings.</param>
    /// <param name="watch">Called with the mesh before it starts.</param>
    /// <param name="handlers">Runs its event handlers; null to run them inline.</param>
    /// <param name="room">The name of a mesh that is opened at run time.</param>
    public (PeerPigeonMesh Mesh, MeshCounters Counters) Start(
        MeshOptions options, MeshSettings settings, PeerId self, Uri? hub, MeshPorts ports, ImmutableSortedSet<PeerId> formerIds, bool isUnlisted,
        Action<PeerPigeonMesh>? watch = null, IHandlers? handlers = null, string? room = null)
    {
        NetworkName network = NetworkName.Parse(options.NetworkName);
        if (options.NetworkKey is not null)
        {
            WallClockProvider time = new(ports.WallClock ?? Runtime.TimeProvider.GetUtcNow);
            ports = ports with { Networks = new(NetworkKey.Parse(options.NetworkKey), ports.NewRandom, time) { Ring = ports.Managed } };
            network = ports.Networks.NameOf(network);
        }

        var view = new MeshView(settings.Describe(new()
        {
            PeerId = self,
            Name = options.Name,
            Tags = options.Tags.ToImmutableSortedDictionary(StringComparer.Ordinal),
            NetworkName = network,
            OriginalNetworkName = network,
            AllowGlobalFallback = options.AllowGlobalFallback,
            SignalingUrl = hub,
            MinPeers = options.MinPeers,
            MaxPeers = options.MaxPeers,
            AutoConnect = options.AutoConnect,
            EncryptsDirectMessages = ports.Cipher is not null,
        }))
        {
            Handlers = handlers ?? InlineHandlers.Instance,
            Networks = ports.Networks,
            Managed = ports.Managed,
            Serializer = MeshSerializer.For(options),
        };
        var context = new MeshContext(self, ports, settings, new())
        {
            FormerIds = formerIds, NetworkSecret = options.NetworkSecret, Hubs = options.Hubs, Room = room,
        };
        var mesh = new PeerPigeonMesh(view) { IsGlobalByRoomName = options.IsGlobalByRoomName };
        EffectiveMeshOptions.WarnOfImplicitNetwork(options, network, RoomLog.Wrap(Logging.GetLogger(system, typeof(MeshHost)), room));
        watch?.Invoke(mesh);
        if (Runtime.Thread.IsDriving)
            _ = AttachLaterAsync();
        else
            Attach(Runtime.Run(StartActorAsync, TimeSpan.FromSeconds(1)));
        return (mesh, context.Counters);

        Task<object> StartActorAsync() => _supervisor.Ask<object>(new MeshSupervisor.StartMesh(context, view, isUnlisted), Timeout.InfiniteTimeSpan);

        async Task AttachLaterAsync() => Attach(await StartActorAsync());

        void Attach(object answer)
        {
            if (answer is MeshProtocol.Refused refused)
            {
                InvalidOperationException error = new(refused.Message);
                mesh.Fail(error);
                throw error;
            }

            mesh.Attach(((MeshSupervisor.MeshStarted)answer).Mesh, settings.Router.InFlight);
        }
    }
}
