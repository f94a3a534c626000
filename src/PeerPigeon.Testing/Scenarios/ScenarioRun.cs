using PeerPigeon.Core;

namespace PeerPigeon.TestKit;

/// <summary>One run of a <see cref="TestScenario"/>. Its set-up adds peers to the <see cref="World"/>, and states what must hold.</summary>
/// <remarks>A condition only reads state. It must not drive the world, and it runs after every step, so it should be quick.</remarks>
public sealed class ScenarioRun
{
    internal ScenarioRun(TestWorld world)
    {
        World = world;
        Random = new SeededRandom(world.Seed ^ 0x9E37_79B9_7F4A_7C15);
    }

    /// <summary>The world of this run, which has one hub and at first no peers. Its <see cref="TestWorld.Seed"/> is the run's seed.</summary>
    public TestWorld World { get; }

    /// <summary>The source of random choices for your code. With any other, a seed cannot be replayed.</summary>
    public Random Random { get; }

    /// <summary>True from the end of the scenario's duration: all faults are healed, and the workload should stop.</summary>
    public bool IsRecovering { get; internal set; }

    internal List<Condition> Invariants { get; } = [];

    internal List<Condition> FinalConditions { get; } = [];

    internal List<Condition> Occurrences { get; } = [];

    internal HashSet<TestProcess> Spared { get; } = [];

    /// <summary>Adds an invariant, which must hold after every step.</summary>
    /// <param name="name">What it states, such as "a lease has one holder".</param>
    /// <param name="holds">The condition. An exception counts as false, so it may also use assertions.</param>
    /// <param name="details">Describes the state for the report of a failure.</param>
    public void Always(string name, Func<bool> holds, Func<string>? details = null) => Invariants.Add(new Condition(name, holds, details));

    /// <summary>Adds a final condition. All of them must hold at one moment within the recovery time, after all faults have healed.</summary>
    /// <remarks>In a world with a database, it is checked once a second, so it may run queries.</remarks>
    /// <inheritdoc cref="Always" path="/param" />
    public void Eventually(string name, Func<bool> holds, Func<string>? details = null) => FinalConditions.Add(new Condition(name, holds, details));

    /// <summary>Adds a condition that must hold at some step of some seed. It proves that the scenario reaches the case that it is about.</summary>
    /// <inheritdoc cref="Always" path="/param[@name='name' or @name='holds']" />
    public void Sometimes(string name, Func<bool> holds) => Occurrences.Add(new Condition(name, holds, details: null));

    /// <summary>Adds a workload: the action runs at random intervals until <see cref="IsRecovering"/>. It belongs to no peer.</summary>
    /// <param name="period">The average interval; at least one millisecond.</param>
    /// <param name="action">May call a peer that is running, or send a message to an actor.</param>
    public void Every(TimeSpan period, Action action)
    {
        ArgumentNullException.ThrowIfNull(action);
        ArgumentOutOfRangeException.ThrowIfLessThan(period, TimeSpan.FromMilliseconds(1));
        _ = World.Begin(async () =>
        {
            await PauseAsync();
            while (!IsRecovering)
            {
                action();
                await PauseAsync();
            }
        });

        Task PauseAsync() => Task.Delay(period * (0.5 + Random.NextDouble()) + TimeSpan.FromMilliseconds(0.5), World.Time);
    }

    /// <summary>Adds an asynchronous workload. A call begins even if the previous one is still running, and its exception fails the run.</summary>
    /// <inheritdoc cref="Every(TimeSpan, Action)" path="/param" />
    public void Every(TimeSpan period, Func<Task> action)
    {
        ArgumentNullException.ThrowIfNull(action);
        Every(period, new Action(() => _ = World.Begin(action)));
    }

    /// <summary>Keeps the faults away from a peer, such as one that only drives the workload. It can still lose the peers that they hit.</summary>
    public void Spare(TestPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        Spared.Add(peer.Process);
    }

    /// <summary>Keeps the faults away from a service.</summary>
    public void Spare(TestService service)
    {
        ArgumentNullException.ThrowIfNull(service);
        Spared.Add(service.Process);
    }

    /// <summary>Keeps the faults away from a host.</summary>
    public void Spare(TestHost host)
    {
        ArgumentNullException.ThrowIfNull(host);
        Spared.Add(host.Process);
    }

    /// <inheritdoc cref="TestWorld.AllowException{TException}" />
    public void AllowException<TException>()
        where TException : Exception => World.AllowException<TException>();

    /// <summary>Adds a line to the timeline, under the name of the peer whose code is running.</summary>
    public void Note(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        World.Journal!.Add(JournalKind.Note, World.Runtime.CurrentProcess.Name ?? "test", text);
    }
}
