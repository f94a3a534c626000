using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>
/// Everything that a <see cref="MeshHost"/> takes from its surroundings: time, randomness, the disk and the network. A program runs in a
/// <see cref="MachineEnvironment"/>. The test worlds supply their own, so that their peers start and stop as real ones do.
/// </summary>
internal abstract class MeshEnvironment
{
    /// <summary>The timers of the start and the stop. Actors use their system's scheduler.</summary>
    public abstract TimeProvider Timers { get; }

    /// <inheritdoc cref="MeshPorts.WallClock" />
    public abstract Func<DateTimeOffset>? WallClock { get; }

    /// <summary>Runs the loops that call the application's scoped handlers.</summary>
    public abstract TaskScheduler Scheduler { get; }

    /// <summary>The memory that the process may use.</summary>
    public abstract long MemoryBytes { get; }

    /// <summary>The budget that the rooms of the process share; null where a run must not depend on the heap.</summary>
    public virtual ProcessMemory? SharedMemory => null;

    /// <summary>Whether the settings may expose and forward TCP ports, which needs real sockets and threads.</summary>
    public abstract bool ForwardsPorts { get; }

    /// <summary>Whether the mesh appears in the metrics of the process.</summary>
    public virtual bool ReportsMetrics => true;

    /// <summary>The directory in which a lab expects the status of each mesh; null outside a lab.</summary>
    public virtual string? LabStatusDirectory => null;

    /// <summary>The hub of a peer for which neither the options nor a managed network name one.</summary>
    public virtual Uri? DefaultHub => null;

    /// <summary>Earlier ids of the peer, besides those in its state directory.</summary>
    public virtual ImmutableSortedSet<PeerId> FormerIds => [];

    /// <summary>Creates the runner of the application's event handlers.</summary>
    public abstract IHandlers CreateHandlers();

    /// <summary>Returns the limit on running handlers that the meshes of one host share.</summary>
    public virtual HandlerTurns GetTurns(ActorSystem system, int limit) => new(limit);

    /// <inheritdoc cref="MeshPorts.NewRandom" />
    public abstract Random NewRandom();

    /// <summary>Creates the identity key of a peer without a state directory.</summary>
    public abstract IPeerKey CreateKey();

    /// <summary>Creates the message encryption of a peer without a state directory.</summary>
    /// <param name="monotonic">Measures the running time.</param>
    public abstract MessageCipher CreateCipher(Func<TimeSpan> monotonic);

    /// <summary>Returns the verifier for the signatures of other peers.</summary>
    /// <param name="system">The actor system whose meshes share it; null before the start.</param>
    public abstract ISignatureVerifier GetVerifier(ActorSystem? system);

    /// <summary>Whether a state directory belongs to a managed network. The directory is neither created nor locked.</summary>
    public abstract bool HasRoster(string statePath);

    /// <summary>Whether opening a state directory would complete an interrupted restore.</summary>
    public virtual bool HasPendingRestore(string statePath) => false;

    /// <summary>Locks the state directory, and creates it if necessary.</summary>
    /// <returns>Null if the options name none.</returns>
    public abstract IStateDirectory? OpenState(PeerOptions options, bool isRoom);

    /// <summary>Opens the ways in which a mesh reaches hubs and other peers.</summary>
    public abstract Task<MeshConnectors> OpenConnectorsAsync(ActorSystem system, PeerPigeonMesh mesh, PeerOptions options, MeshSettings settings);

    /// <summary>Lets a simulation replace dependencies of the actors, for example to imitate an earlier version.</summary>
    public virtual MeshPorts Adapt(MeshPorts ports) => ports;
}
