using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.SysMsg;

namespace PeerPigeon.TestKit;

/// <summary>Creates the single <see cref="SeededDispatcher"/> of a configuration section.</summary>
internal sealed class SeededDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly SeededDispatcher _dispatcher;

    /// <summary>Called by Akka.NET.</summary>
    public SeededDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites) : base(config, prerequisites)
    {
        ArgumentNullException.ThrowIfNull(prerequisites);
        _dispatcher = new(this, DeterministicSystem.Scheduler(prerequisites.Scheduler));
    }

    /// <inheritdoc />
    public override MessageDispatcher Dispatcher() => _dispatcher;
}

/// <summary>A dispatcher without threads: it adds each scheduled mailbox to the runtime's ready items.</summary>
internal sealed class SeededDispatcher : MessageDispatcher
{
    private readonly VirtualScheduler _scheduler;

    public SeededDispatcher(MessageDispatcherConfigurator configurator, VirtualScheduler scheduler) : base(configurator)
    {
        _scheduler = scheduler;
        Id = configurator.Config.GetString("id");
        Throughput = 1;
        ShutdownTimeout = TimeSpan.FromSeconds(1);
    }

    /// <inheritdoc />
    public override void SystemDispatch(ActorCell cell, SystemMessage message)
    {
        if (message is Failed failed)
            _scheduler.Runtime.OnActorFailed(cell, failed);
        base.SystemDispatch(cell, message);
    }

    /// <inheritdoc />
    protected override void ExecuteTask(IRunnable run) =>
        _scheduler.Runtime.Add(run, run is Mailbox { MessageQueue: SeededQueue queue } ? queue.Number : long.MaxValue);

    /// <inheritdoc />
    protected override void Shutdown()
    {
        // There are no threads to stop.
    }
}
