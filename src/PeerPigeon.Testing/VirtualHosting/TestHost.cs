using Microsoft.Extensions.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>A .NET host that runs in virtual time as a simulated process. Each start builds a new host, with an actor system of its own.</summary>
/// <remarks>
/// Its <see cref="TimeProvider"/> service is the virtual clock. Each <c>StatePath</c> is a simulated directory of this host, and a hub URL that
/// the world does not have leads to the first hub. The world's <c>peerpigeon</c> settings override the host's. Its logs appear in the world's log,
/// except that the categories <c>Microsoft.*</c> show only errors. A host that has stopped by itself stays down.
/// </remarks>
public sealed class TestHost : IProcessMeshes
{
    private readonly TestWorld _world;
    private VirtualHostRun _run = null!;      // each start replaces it

    internal TestHost(TestWorld world, string name, Action<HostApplicationBuilder> configure)
    {
        _world = world;
        StateDirectories directories = new();
        Process = new TestProcess(world, name, this);
        Process.StartNow();
        Process.OnStart(() =>
        {
            _run = new VirtualHostRun(new VirtualMachine(world, Process, directories), world.System);
            _run.Begin(configure);
        });
    }

    /// <summary>Its name in logs and reports, which is unique in the world.</summary>
    public string Name => Process.Name;

    /// <summary>The services of the current run. Call them in <see cref="Begin"/>, so that a crash ends that work too.</summary>
    /// <exception cref="InvalidOperationException">The host is not running.</exception>
    public IServiceProvider Services =>
        (IsRunning ? _run.Services : null) ?? throw new InvalidOperationException($"{Name} is not running; call Start first, or check IsRunning");

    /// <summary>The peers of its meshes and open rooms, for partitions, outages and disk faults. A restart replaces them.</summary>
    public IReadOnlyList<TestPeer> Peers => [.. _run.Machine.Peers];

    /// <summary>Whether it has completed its start, and has not begun to stop.</summary>
    public bool IsRunning => Process is { IsRunning: true, Application.IsStopping: false } && _run.Started.IsCompletedSuccessfully;

    /// <summary>How far the wall clock of the host and of its meshes is ahead, or behind if negative.</summary>
    public TimeSpan ClockOffset
    {
        get;
        set
        {
            field = value;
            foreach (TestPeer peer in Peers)
                peer.ClockOffset = value;
        }
    }

    internal TestProcess Process { get; }

    /// <summary>Starts work as a part of this host, in a new service scope, as a web request does.</summary>
    /// <inheritdoc cref="TestPeer.Begin" path="/*[not(self::summary)]" />
    public Task Begin(Func<IServiceProvider, Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        IServiceProvider services = Services;
        return Process.Begin(() => _run.RunInScopeAsync(services, work));
    }

    /// <summary>Kills the process. None of its code runs again, and its open transactions are rolled back.</summary>
    /// <inheritdoc cref="TestPeer.Crash" path="/param" />
    public void Crash(bool isNoticed = true) => Process.Crash(isNoticed);

    /// <summary>Stops the host as a termination signal does. One that outlasts its shutdown timeout by ten seconds is killed.</summary>
    /// <remarks>Inside the world, the call only begins the stop.</remarks>
    public void Leave() => _ = Process.Leave();

    /// <summary>Builds and starts the host again after it has crashed or left.</summary>
    /// <remarks>Time advances until it has started. Inside the world, the call only begins the start.</remarks>
    public void Start()
    {
        Process.Start();
        WaitForStart();
    }

    /// <inheritdoc cref="TestPeer.Pause" />
    public IDisposable Pause() => Process.Pause();

    void IProcessMeshes.Start()
    {
        // The host starts its meshes itself.
    }

    Task IProcessMeshes.StopAsync() => _run.StopAsync();

    internal void WaitForStart()
    {
        if (!_world.Runtime.Thread.IsInside)
            _world.Run(() => _run.Started);
    }
}
