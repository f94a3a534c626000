using Akka.Actor;
using Akka.Dispatch.SysMsg;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>The user's code in one run of a simulated process: its actors, background work and timers.</summary>
internal sealed class TestApplication
{
    private readonly TestWorld _world;
    private readonly string _name;
    private readonly List<IActorRef> _actors = [];      // the top-level ones
    private readonly List<RuntimeTaskScheduler> _further = [];
    private readonly TaskCompletionSource _ended = new();

    public TestApplication(TestWorld world, string name, Func<TimeSpan> clockOffset, Action onCommit)
    {
        _world = world;
        _name = name;
        Process = new RuntimeTaskScheduler(world.Runtime) { Name = name, IsApplication = true, OnCommit = onCommit };
        Time = new ProcessTime(world.Time, Process, clockOffset);
        if (world.Journal is { } journal)
            Process.OnMessage = (actor, message) => journal.AddActorMessage(name, actor, message);
    }

    public RuntimeTaskScheduler Process { get; }

    public TimeProvider Time { get; }

    /// <summary>What a pause has to hold back.</summary>
    public IEnumerable<RuntimeTaskScheduler> Schedulers => _further.Append(Process);

    public Task Ended => _ended.Task;

    public bool HasActors => _actors.Count > 0;

    /// <summary>Whether a clean stop has begun. Calls of the mesh may then fail because of it.</summary>
    public bool IsStopping { get; set; }

    private IInternalActorRef Guardian => ((ExtendedActorSystem)_world.System).Guardian;

    /// <summary>Creates a scheduler for library code, which ends and pauses with this run.</summary>
    public RuntimeTaskScheduler AddScheduler()
    {
        _further.Add(new RuntimeTaskScheduler(_world.Runtime) { Name = _name, OnCommit = Process.OnCommit });
        return _further[^1];
    }

    /// <summary>Runs a start callback. The actors that it creates directly in the system belong to this process too.</summary>
    public void Run(Action callback)
    {
        HashSet<IActorRef> before = [.. ((ActorRefWithCell)Guardian).Children];
        try
        {
            _world.Runtime.Within(Process, callback);
        }
        finally
        {
            IEnumerable<IActorRef> created = ((ActorRefWithCell)Guardian).Children.Where(actor => !before.Contains(actor));
            foreach (IActorRef actor in created.Except(_actors).OrderBy(actor => actor.Path.Name, StringComparer.Ordinal).ToArray())
                Own(actor);
        }
    }

    // All peers share one actor system, so the name has to differ between them.
    public IActorRef ActorOf(Props props, string? name)
    {
        string suffix = Uri.EscapeDataString(_name);
        IActorRef actor = _world.System.ActorOf(props, $"{name ?? $"actor{_actors.Count + 1}"}@{suffix}");
        Own(actor);
        return actor;
    }

    /// <param name="what">Names the work in its failure.</param>
    public Task Begin(Func<Task> work, string what)
    {
        Task task = _world.Runtime.Within(Process, work);
        _world.Runtime.Failures.Add(task, $"{what} of {_name}", () => IsStopping);
        return task;
    }

    /// <summary>Lets each actor handle the messages in its mailbox, and then stops it.</summary>
    public async Task StopActorsAsync(CancellationToken timeout)
    {
        IActorRef[] actors = [.. _actors];
        Array.ForEach(actors, actor => actor.Tell(PoisonPill.Instance, ActorRefs.NoSender));
        foreach (IActorRef actor in actors)
            await _world.Time.WaitAtMostAsync(actor.WatchAsync(CancellationToken.None), Timeout.InfiniteTimeSpan, timeout);
    }

    /// <summary>Ends the run as a killed process ends: none of its code runs again, not even <c>PostStop</c>.</summary>
    public void End()
    {
        Process.End();
        _further.ForEach(scheduler => scheduler.End());
        _ended.TrySetResult();

        // The actors never stop, so their parent is told that they have. That frees their names, and lets the system terminate.
        foreach (IActorRef actor in _actors)
            Guardian.SendSystemMessage(new DeathWatchNotification(actor, existenceConfirmed: true, addressTerminated: false));
        _actors.Clear();
    }

    private void Own(IActorRef actor)
    {
        _actors.Add(actor);
        _world.Runtime.AssignProcess(actor.Path, Process);
    }
}
