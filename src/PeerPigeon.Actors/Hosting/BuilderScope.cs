using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Gives <c>WithPeerPigeon</c> the services of its host, which Akka.Hosting's builder does not expose.</summary>
internal static class BuilderScope
{
    /// <summary>The services of the host whose <c>AddAkka</c> delegate runs on this thread, or null.</summary>
    [field: ThreadStatic]
    public static IServiceProvider? Services { get; private set; }

    /// <summary>Runs the delegates that <c>AddAkka</c> has registered so far in a scope.</summary>
    public static void Decorate(IServiceCollection services)
    {
        for (var i = 0; i < services.Count; i++)
        {
            if (services[i] is { IsKeyedService: false, ImplementationFactory: { } build } service
                && service.ServiceType == typeof(AkkaConfigurationBuilder))
            {
                services[i] = new(service.ServiceType, provider => Run(provider, build), service.Lifetime);
            }
        }
    }

    public static T Run<T>(IServiceProvider services, Func<IServiceProvider, T> build)
    {
        IServiceProvider? outer = Services;
        Services = services;
        try
        {
            return build(services);
        }
        finally
        {
            Services = outer;
        }
    }
}
