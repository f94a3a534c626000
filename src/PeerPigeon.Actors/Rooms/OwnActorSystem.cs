using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Creates the actor system for the rooms of a program that has none.</summary>
internal static class OwnActorSystem
{
    private const string Name = "peerpigeon";

    private static readonly Config Common = HoconConfig.Parse($$"""
        akka {
          loglevel = WARNING
          scheduler.implementation = "{{typeof(TicklessScheduler).AssemblyQualifiedName}}"
          coordinated-shutdown.run-by-clr-shutdown-hook = off
        }
        """);

    /// <summary>Registers a system that starts on first use, and is disposed with the container.</summary>
    public static void Register(IServiceCollection services) => services.AddSingleton(provider =>
    {
        ActorSystem system = Create(provider.GetService<ILoggerFactory>());
        SystemMeshes.Of(system).Registry = provider.GetRequiredService<MeshRegistry>();
        return new Holder(system);
    });

    public static ActorSystem Of(IServiceProvider services) => services.GetRequiredService<Holder>().System;

    /// <param name="loggers">The host's logging; null for standard output.</param>
    public static ActorSystem Create(ILoggerFactory? loggers)
    {
        if (loggers is null)
            return ActorSystem.Create(Name, Common);

        Config logging = HoconConfig.Parse($$"""akka { loglevel = INFO, loggers = ["{{typeof(HostLogger).AssemblyQualifiedName}}"] }""");
        BootstrapSetup bootstrap = BootstrapSetup.Create().WithConfig(logging.WithFallback(Common));
        return ActorSystem.Create(Name, ActorSystemSetup.Create(bootstrap, new LoggerFactorySetup(loggers)));
    }

    /// <summary>Keeps the system out of the registrations of <see cref="ActorSystem"/>, of which applications expect one.</summary>
    private sealed class Holder(ActorSystem system) : IDisposable
    {
        public ActorSystem System => system;

        public void Dispose() => system.Dispose();
    }
}
