using Akka.Actor;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.TestKit;

/// <summary>Drives the <see cref="MeshHost"/>s of a deterministic actor system through their start and through a crash.</summary>
internal sealed class VirtualHosts(ActorSystem system)
{
    /// <summary>The default of a .NET host.</summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(1);

    private readonly IActorRef _supervisor = system.ActorOf(MeshSupervisor.Props(), "pigeon");

    // It is not attached to the system, because the meshes belong to separate processes. It only refuses a second mesh of one id.
    private readonly ShutdownSequence _running = new();

    public DeterministicRuntime Runtime { get; } = DeterministicRuntime.Of(system)!;

    /// <summary>Creates a mesh that does not connect during its start, so that a test can first add its handlers.</summary>
    /// <param name="room">The name of a mesh that is opened at run time.</param>
    public static MeshHost Create(VirtualEnvironment environment, MeshOptions options, string? room = null) =>
        MeshHost.CreateIn(environment, options.Freeze() with { ProgramConnects = true }, room);

    /// <summary>The path of a peer's mesh actor.</summary>
    public ActorPath PathOf(PeerId peer) => _supervisor.Path / peer.ToString();

    /// <summary>Starts a mesh, and throws if that fails. Inside the runtime it returns at once, and calls of the mesh wait.</summary>
    /// <returns>A task that completes when the mesh has started.</returns>
    public Task Start(MeshHost host)
    {
        if (!Runtime.Thread.IsDriving)
        {
            Runtime.Run(StartAsync, StartTimeout);
            return Task.CompletedTask;
        }

        Task started = StartAsync();
        if (started.IsFaulted)
            started.GetAwaiter().GetResult();
        return started;

        Task StartAsync() => host.StartAsync(system, _supervisor, _running);
    }

    /// <summary>Ends the actors of crashed processes, which the caller has cut off from their disks and from the network.</summary>
    public void Abort(params MeshHost[] hosts)
    {
        // The last step of an abort waits for the handlers, which a crashed process never finishes.
        foreach (MeshHost host in hosts)
            _ = Runtime.Within(Runtime.Tasks, host.AbortAsync);
        Runtime.RunUntilIdle();
    }
}
