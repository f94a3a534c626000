using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>Builds a host from the user's registrations, and replaces its clock, its signals and the threads of its actor system.</summary>
internal static class VirtualHostBuilder
{
    public static IHost Build(VirtualMachine machine, ActorSystem world, Action<HostApplicationBuilder> configure)
    {
        // The default builder would watch files, and read the environment variables of the test.
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        configure(builder);

        IServiceCollection services = builder.Services;
        services.AddSingleton<ISimulatedMachine>(machine);
        services.AddSingleton<IHostLifetime, NoSignals>();
        services.RemoveAll<TimeProvider>().AddSingleton(machine.Timers);
        services.AddSingleton<ILoggerProvider>(new HostLog(world.EventStream));

        // Its first room would otherwise start an actor system with threads.
        if (services.Any(service => service.ServiceType == typeof(MeshRegistry)) && !services.Any(IsAkka))
            services.AddAkka("peerpigeon", static (AkkaConfigurationBuilder _) => { });
        if (services.LastOrDefault(IsAkka) is { ImplementationFactory: { } create } akka)
            services[services.IndexOf(akka)] = ServiceDescriptor.Singleton(provider => Adapt((AkkaConfigurationBuilder)create(provider), world));
        return builder.Build();
    }

    private static bool IsAkka(ServiceDescriptor service) => service.ServiceType == typeof(AkkaConfigurationBuilder);

    private static AkkaConfigurationBuilder Adapt(AkkaConfigurationBuilder akka, ActorSystem world)
    {
        if (akka.Configuration.GetOrElse(Config.Empty).HasPath("akka.remote"))
        {
            throw new NotSupportedException(
                "Akka.Remote and Akka.Cluster need sockets and threads; leave them out of a host in virtual time, or run it in a RealTimeWorld");
        }

        if (world.Settings.Config.HasPath(DeterministicConfig.Mesh))
            akka.AddHocon(DeterministicConfig.MeshSettingsOf(world), HoconAddMode.Prepend);
        return akka.AddHocon(DeterministicConfig.OfHostIn(world), HoconAddMode.Prepend);
    }
}
