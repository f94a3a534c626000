using Akka.Actor;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.TestKit;

/// <summary>Starts, stops, pauses and crashes a simulated process: its meshes, and the user's application on top of them.</summary>
/// <remarks>
/// A stop and a crash take virtual time. A call from the test drives the world until they are over. A call from inside the world cannot do that, so
/// it returns at once, and a restart waits for their end.
/// </remarks>
internal sealed class TestProcess(TestWorld world, string name, IProcessMeshes meshes)
{
    // Links and hub connections have a resolution of one millisecond.
    private static readonly TimeSpan DisconnectDelay = TimeSpan.FromMilliseconds(2);

    private readonly DeterministicRuntime _runtime = world.Runtime;
    private readonly List<Action> _onStart = [];
    private Task _ending = Task.CompletedTask;

    /// <summary>Raised in a scenario when the application is given a message from another peer.</summary>
    public event Action? Received;

    /// <summary>Raised when the application commits to a database.</summary>
    public event Action? Committed;

    public string Name => name;

    public IProcessMeshes Meshes => meshes;

    /// <summary>The budget of its rooms, which only our own tests set, with a simulated heap.</summary>
    public ProcessMemory? SharedMemory { get; set; }

    /// <summary>The limit on running handlers that its meshes share; null until one has started with such a limit.</summary>
    public HandlerTurns? Turns { get; set; }

    /// <summary>The current or latest run.</summary>
    public TestApplication Application { get; private set; } = null!;

    public bool IsRunning => Application is { Process.HasEnded: false };

    /// <summary>Whether a restart brings the application back.</summary>
    public bool HasStartCallback => _onStart.Count > 0;

    /// <summary>Whether it is a host in a world with a database.</summary>
    public bool UsesDatabase => meshes is TestHost && world.HasDatabase;

    private TestPeer[] RunningPeers => [.. meshes.Peers.Where(peer => peer.IsRunning)];

    private TestApplication RunningApplication =>
        IsRunning ? Application : throw new InvalidOperationException($"{name} is not running; call Start first");

    public void OnStart(Action callback)
    {
        world.StartMaterializer();      // now, or it would count as an actor of the callback
        _onStart.Add(callback);
        if (IsRunning)
            Application.Run(callback);
    }

    public void OnStart(Func<Task> callback) => OnStart(new Action(() => _ = Application.Begin(callback, "OnStart")));

    public IActorRef ActorOf(Props props, string? actorName)
    {
        ArgumentNullException.ThrowIfNull(props);
        return RunningApplication.ActorOf(props, actorName);
    }

    public Task Begin(Func<Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return RunningApplication.Begin(work, "background work");
    }

    public void Start()
    {
        if (_runtime.Thread.IsInside)
        {
            Task started = _runtime.Within(_runtime.Tasks, StartWhenEndedAsync);
            _runtime.Failures.Add(started, $"the restart of {name}, with its OnStart,");
            return;
        }

        if (!_ending.IsCompleted)
            world.WaitUntil(() => _ending.IsCompleted);
        StartNow();
    }

    public void StartNow()
    {
        if (IsRunning)
            return;
        if (Application is not null)
            world.Note(name, "restarts");
        meshes.Start();
        Application = new TestApplication(world, name, () => meshes.ClockOffset, () => Committed?.Invoke());
        foreach (Action callback in _onStart.ToArray())
            Application.Run(callback);
    }

    /// <returns>A task that completes when the process has ended.</returns>
    public Task Leave()
    {
        if (!_ending.IsCompleted || (!IsRunning && RunningPeers.Length == 0))
            return _ending;
        world.Note(name, "stops");
        TestApplication application = Application;
        if (_runtime.Thread.IsInside)
        {
            _ending = _runtime.Within(_runtime.Tasks, () => StopAndEndAsync(application));
            _runtime.Failures.Add(_ending, $"the end of {name}");
            return _ending;
        }

        world.Run(() => StopAsync(application));
        End(isNoticed: true);
        return Task.CompletedTask;
    }

    public void Crash(bool isNoticed)
    {
        if (!IsRunning && RunningPeers.Length == 0)
            return;
        world.Note(name, isNoticed ? "crashes" : "loses power");
        if (!_runtime.Thread.IsInside)
        {
            End(isNoticed);
            return;
        }

        _ending = _runtime.Within(_runtime.Tasks, () => EndAsync(isNoticed));
        _runtime.Failures.Add(_ending, $"the end of {name}");
    }

    public void OnReceived() => Received?.Invoke();

    public IDisposable Pause()
    {
        IEnumerable<RuntimeTaskScheduler> ofPeers = RunningPeers.SelectMany(peer => peer.Schedulers);
        RuntimeTaskScheduler[] schedulers = [.. ofPeers.Concat(Application.Schedulers).Distinct()];
        return world.Track(name, "is paused", Cleanup.Of(schedulers.Select(scheduler => scheduler.Pause())));
    }

    private async Task StartWhenEndedAsync()
    {
        while (!_ending.IsCompleted)
            await _ending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        StartNow();
    }

    // The order of a host: handlers finish, the user's actors stop while they can still send, and then the meshes leave.
    private async Task StopAsync(TestApplication application)
    {
        application.IsStopping = true;
        if (application.HasActors)
        {
            using CancellationTokenSource limit = new(VirtualHosts.ShutdownTimeout, world.Time);
            foreach (Task drained in RunningPeers.Select(peer => peer.Host.DrainAsync()).ToArray())
                await world.Time.WaitAtMostAsync(drained, Timeout.InfiniteTimeSpan, limit.Token);
            await application.StopActorsAsync(limit.Token);
        }

        if (application == Application)
            await meshes.StopAsync();
    }

    private async Task StopAndEndAsync(TestApplication application)
    {
        await StopAsync(application);
        bool hasCrashedMeanwhile = application.Process.HasEnded;
        if (!hasCrashedMeanwhile)
            await EndAsync(isNoticed: true);
    }

    private void End(bool isNoticed)
    {
        TestPeer[] peers = Halt();
        world.Advance(TimeSpan.Zero);
        Array.ForEach(peers, peer => peer.CutOff(isNoticed));

        // Disconnect the peers before stopping their actors, so that messages sent during shutdown are not delivered.
        world.Advance(DisconnectDelay);
        world.Hosts.Abort([.. peers.Select(peer => peer.Host)]);
    }

    // It repeats, because a room that the application was just opening starts after the first round.
    private async Task EndAsync(bool isNoticed)
    {
        do
        {
            TestPeer[] peers = Halt();

            // The code that has caused the crash runs on to its return, and nothing that it sends may arrive.
            using IDisposable silence = world.Links.Partition(peers.Select(peer => peer.Id));
            Array.ForEach(peers, peer => peer.CutOff(isNoticed));
            await Task.Delay(DisconnectDelay, world.Time);
            Array.ForEach(peers, peer => _ = peer.Host.AbortAsync());
            await Task.Delay(DisconnectDelay, world.Time);
        }
        while (RunningPeers.Length > 0);
    }

    private TestPeer[] Halt()
    {
        TestPeer[] peers = RunningPeers;
        Application.End();
        Array.ForEach(peers, peer => peer.Halt());
        return peers;
    }
}
