using System.Collections.Concurrent;
using Akka;
using Akka.Actor;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Hosting;

/// <summary>
/// Stops the meshes of a host in one order (docs/build/embedding.md, "Start and stop"): request handlers drain first, then hosted services and actors
/// stop, then Akka.Remote flushes, and the meshes leave last. The host or the actor system can start the sequence.
/// </summary>
internal sealed class ShutdownSequence(IHostApplicationLifetime? lifetime = null, ISimulatedMachine? simulated = null) : IHostedLifecycleService
{
    // After the host's timeout, neighbours should still get a leave notice, or they wait for their failure detectors.
    private static readonly TimeSpan FinalGracePeriod = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<PeerIdentity, MeshHost> _meshes = [];
    private readonly TaskCompletionSource _actorsStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _servicesStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hostStarting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private ExtendedActorSystem? _system;
    private CancellationToken _hostTimeout;
    private Task? _leaving, _stoppingSystem;
    private volatile bool _isHostStopping, _waitsForServices;

    /// <summary>Completes when the host begins to start its services.</summary>
    public Task HostStarting => _hostStarting.Task;

    public bool IsStopping => _isHostStopping || lifetime?.ApplicationStopping.IsCancellationRequested == true;

    /// <summary>Adds a mesh that is about to start.</summary>
    /// <exception cref="InvalidOperationException">The meshes are already leaving, or another one has its id.</exception>
    public void Add(MeshHost mesh)
    {
        lock (_gate)
        {
            if (_leaving is not null)
                throw new InvalidOperationException("the mesh cannot start, because its host or actor system is stopping");
            bool isNewId = _meshes.TryAdd(mesh.Mesh.PeerId, mesh);
            if (!isNewId)
                throw new InvalidOperationException($"a mesh of peer {mesh.Mesh.PeerId} is already running in this process; give each its own id");
        }

        if (IsStopping)
            _ = mesh.DrainAsync();
    }

    /// <summary>Removes a mesh that has released everything.</summary>
    public void Remove(MeshHost mesh) => _meshes.TryRemove(mesh.Mesh.PeerId, out _);

    /// <summary>Ties the sequence to the actor system, before its first mesh starts.</summary>
    public void Attach(ExtendedActorSystem system)
    {
        _system = system;
        lifetime?.ApplicationStopping.Register(() => _ = DrainAsync());
        var phases = CoordinatedShutdown.Get(system);
        phases.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "peerpigeon-withdraw-handlers", () =>
        {
            _ = DrainAsync();
            return Task.FromResult(Done.Instance);
        });
        phases.AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "peerpigeon-finish-requests", async () =>
        {
            await DrainAsync();
            return Done.Instance;
        });
        TerminationHookActor.Register(system, "pigeon-terminator", OnActorsStoppedAsync);
    }

    /// <summary>Stops the actor system as far as its user actors. The system actors, and so the meshes, stay for the remaining services.</summary>
    /// <param name="stop">Stops the whole actor system.</param>
    public async Task StopActorsAsync(Func<Task> stop, CancellationToken timeout)
    {
        _waitsForServices = _isHostStopping && _system is not null;
        if (!_waitsForServices)
        {
            await stop();
            return;
        }

        _stoppingSystem = stop();
        await UntilAsync(Task.WhenAny(_stoppingSystem, _actorsStopped.Task), timeout);
    }

    /// <summary>Ends the meshes and the actor system for a simulated crash, without any step of a clean stop.</summary>
    public async Task AbortAsync()
    {
        if (_system is not { } system)
            return;
        _servicesStopped.TrySetResult();
        await EndMeshesAsync(mesh => mesh.AbortAsync());
        // Terminate would run the coordinated shutdown.
        system.Guardian.Stop();
        await system.WhenTerminated;
    }

    // The handlers finish before any service stops, because they may depend on one.
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        _hostTimeout = cancellationToken;
        _isHostStopping = true;
        if (_system is null)
            return;
        // A service may ignore the timeout and keep waiting for a call, which then has to fail.
        cancellationToken.Register(() => _ = LeaveAsync());
        // The host raises this event next, unless a signal has done so. A handler may be waiting for it.
        lifetime?.StopApplication();
        await UntilAsync(DrainAsync(), cancellationToken);
    }

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        _servicesStopped.TrySetResult();
        if (_system is null)
            return;
        Task finished = Task.WhenAll(
            LeaveAsync(), _stoppingSystem ?? Task.CompletedTask, _actorsStopped.Task.IsCompleted ? _system.WhenTerminated : Task.CompletedTask);
        await UntilAsync(finished, cancellationToken);
        using var gracePeriod = new CancellationTokenSource(FinalGracePeriod, simulated?.Timers ?? TimeProvider.System);
        await UntilAsync(finished, gracePeriod.Token);
    }

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken)
    {
        _hostStarting.TrySetResult();
        return Task.CompletedTask;
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static async Task UntilAsync(Task task, CancellationToken timeout)
    {
        try
        {
            await task.WaitAsync(timeout);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // The remaining steps still have to run.
        }
    }

    private Task DrainAsync() => Task.WhenAll(_meshes.Values.Select(mesh => mesh.DrainAsync()));

    private async Task OnActorsStoppedAsync()
    {
        await Task.WhenAll(_meshes.Values.Select(mesh => mesh.Mesh.View.Ending.WaitForTransport()));
        _actorsStopped.TrySetResult();
        if (_waitsForServices)
            await _servicesStopped.Task;
        await LeaveAsync();
    }

    private Task LeaveAsync() => EndMeshesAsync(mesh => mesh.CloseAsync(_hostTimeout));

    private Task EndMeshesAsync(Func<MeshHost, Task> end)
    {
        lock (_gate)
        {
            _leaving ??= EndAllAsync(end);
            return _leaving;
        }
    }

    private async Task EndAllAsync(Func<MeshHost, Task> end)
    {
        await Task.Yield();      // out of the lock
        try
        {
            await Task.WhenAll(_meshes.Values.Select(end));
        }
        finally
        {
            if (_system!.TryGetExtension(out SharedSockets sockets))
                await sockets.CloseAsync();
        }
    }
}
