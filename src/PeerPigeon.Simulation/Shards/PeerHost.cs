using Akka.Actor;
using PeerPigeon.ActorKernel;
using PeerPigeon.Core;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Hosts simulated peers in an actor system. This base class uses the world's own system; a <see cref="Shard"/> has a separate one.
/// </summary>
internal class PeerHost(ActorSystem system, ISignatureVerifier verifier)
{
    private readonly FaultInjector _faults = new(system);
    private readonly CallLog _calls = new();

    /// <summary>Starts and crashes the meshes of the peers here.</summary>
    public VirtualHosts Meshes { get; } = new(system);

    public DeterministicRuntime Runtime => Meshes.Runtime;

    /// <summary>A factory of random number generators for a peer, whose actors may call it at any time.</summary>
    public virtual Func<Random> NewRandom(SeededRandom world) => world.Fork;

    /// <summary>Adapts the world's signaling connector for peers of this host.</summary>
    public virtual ISignalingConnector Adapt(ISignalingConnector hubs) => hubs;

    /// <summary>Adapts the world's link transport for peers of this host.</summary>
    public virtual ILinkTransport Adapt(ILinkTransport links) => links;

    /// <summary>Runs an action in the world on behalf of a peer of this host.</summary>
    public virtual void PostToWorld(Action action) => action();

    /// <summary>Starts an API call of a peer, interleaved with the other work of the actor system.</summary>
    public virtual void Begin(Func<Task> action) => system.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () =>
    {
        Task call = action();
        _calls.Add(call, Runtime.Now);
        IgnoreFailure(call);
    });

    /// <summary>Injects a fault into actors of this host, interleaved with the other work of the actor system.</summary>
    /// <param name="path">An actor path, which may contain wildcards.</param>
    public virtual void Fail(string path) => system.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => _faults.Fail(path));

    /// <summary>Exceptions that actors of this host threw and that were not injected.</summary>
    public IReadOnlyList<string> Faults => _faults.UnexpectedFaults;

    /// <summary>The number of incomplete API calls that started at or before the given time.</summary>
    public int Unanswered(DateTimeOffset since) => _calls.OpenSince(since);

    public ActorSelection Select(ActorPath path) => system.ActorSelection(path);

    /// <summary>Checks signatures for the peers here.</summary>
    public ISignatureVerifier Verifier => verifier;

    /// <summary>Terminates the actor system.</summary>
    public void End() => Runtime.Terminate();

    // A scenario ignores the result of a call. The checkers judge the outcome.
    private static void IgnoreFailure(Task task) => task.ContinueWith(
        static failed => _ = failed.Exception, CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}
