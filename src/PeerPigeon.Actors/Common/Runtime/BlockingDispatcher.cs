using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Runs the actors that wait for a disk on the <see cref="DiskThreads"/>, which all meshes of the process share.</summary>
/// <remarks>Such an actor must not call the application, or wait for another actor, because there are only a few of these threads.</remarks>
internal sealed class BlockingDispatcher : MessageDispatcher
{
    private const string DispatcherId = "peerpigeon-blocking-dispatcher";

    // An actor that yields with messages left wakes another thread.
    private const int MessagesPerRun = 256;

    // One message can be a whole flush of the disk, and a busy mesh must not keep the others waiting for hundreds of those.
    private static readonly TimeSpan TimePerRun = TimeSpan.FromMilliseconds(20);

    private BlockingDispatcher(MessageDispatcherConfigurator configurator) : base(configurator)
    {
        Id = DispatcherId;
        Throughput = MessagesPerRun;
        ThroughputDeadlineTime = TimePerRun.Ticks;
        ShutdownTimeout = configurator.Config.GetTimeSpan("shutdown-timeout");
    }

    /// <summary>Registers the dispatcher, because the application may have configured the system, and returns its id.</summary>
    public static string RegisterIn(ActorSystem system)
    {
        Dispatchers dispatchers = system.Dispatchers;
        Config defaults = dispatchers.DefaultGlobalDispatcher.Configurator.Config;
        dispatchers.RegisterConfigurator(DispatcherId, new Factory(defaults, dispatchers.Prerequisites));
        return DispatcherId;
    }

    protected override void ExecuteTask(IRunnable run) => DiskThreads.Run(run.Run);

    protected override void Shutdown()
    {
        // Idle threads end by themselves.
    }

    private sealed class Factory : MessageDispatcherConfigurator
    {
        private readonly BlockingDispatcher _dispatcher;

        public Factory(Config config, IDispatcherPrerequisites prerequisites) : base(config, prerequisites) => _dispatcher = new(this);

        public override MessageDispatcher Dispatcher() => _dispatcher;
    }
}
