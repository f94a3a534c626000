using System.Diagnostics.CodeAnalysis;
using Akka.Configuration;
using Akka.Dispatch;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Configures a dispatcher, for <c>akka.actor.default-dispatcher.type</c>, that runs a message's recipient on the sender's thread, right after the
/// sender. Under low load that is faster than waking another thread; under high load other threads take over.
/// </summary>
/// <remarks>Only for systems whose actors never block: a blocking actor delays the actors it has sent messages to.</remarks>
internal sealed class LocalFirstDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly LocalFirstDispatcher _dispatcher;

    /// <summary>Called by Akka.NET.</summary>
    public LocalFirstDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites) : base(config, prerequisites) =>
        _dispatcher = new(this);

    /// <inheritdoc />
    public override MessageDispatcher Dispatcher() => _dispatcher;

    private sealed class LocalFirstDispatcher : MessageDispatcher
    {
        public LocalFirstDispatcher(MessageDispatcherConfigurator configurator) : base(configurator)
        {
            Id = configurator.Config.GetString("id");
            // No throughput deadline: actors that yield early take smaller batches, so fewer messages share a signature.
            Throughput = configurator.Config.GetInt("throughput");
            ShutdownTimeout = configurator.Config.GetTimeSpan("shutdown-timeout");
        }

        [SuppressMessage("ApiDesign", "RS0030", Justification = "Akka.NET's own dispatcher does the same.")]
        protected override void ExecuteTask(IRunnable run)
        {
            if (!LocalRunQueue.Shared.TryAdd(run))
                ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: true);
        }

        protected override void Shutdown()
        {
            // It has no threads of its own.
        }
    }
}
