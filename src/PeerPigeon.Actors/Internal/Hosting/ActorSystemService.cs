using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors;

/// <summary>
/// Decorates the hosted service of Akka.Hosting. The original stops the whole actor system in its turn, which would take the meshes away from the
/// services that were registered before it.
/// </summary>
internal sealed class ActorSystemService(IHostedService akka, ShutdownSequence sequence) : IHostedLifecycleService
{
    private IHostedLifecycleService? Lifecycle => akka as IHostedLifecycleService;

    /// <summary>Decorates the service that <c>AddAkka</c> has registered, if any, and keeps its position.</summary>
    public static IServiceCollection Decorate(IServiceCollection services)
    {
        foreach (ServiceDescriptor original in services.Where(IsAkka).ToArray())
        {
            Type type = original.ImplementationType!;
            int position = services.IndexOf(original);
            services.RemoveAt(position);
            // A second AddAkka adds no second service.
            if (services.Any(service => service.IsKeyedService && service.ServiceType == type && service.ServiceKey is Key))
                continue;
            Key key = new();
            services.Insert(position, ServiceDescriptor.Singleton<IHostedService>(provider => new ActorSystemService(
                (IHostedService)provider.GetRequiredKeyedService(type, key), provider.GetRequiredService<ShutdownSequence>())));
            services.AddKeyedSingleton(type, key, type);
        }

        return services;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Lifecycle?.StartingAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => akka.StartAsync(cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Lifecycle?.StartedAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Lifecycle?.StoppingAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) =>
        sequence.StopActorsAsync(() => akka.StopAsync(cancellationToken), cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Lifecycle?.StoppedAsync(cancellationToken) ?? Task.CompletedTask;

    private static bool IsAkka(ServiceDescriptor service) => !service.IsKeyedService && service.ServiceType == typeof(IHostedService)
        && service.ImplementationType?.IsAssignableTo(typeof(AkkaHostedService)) == true;

    private sealed class Key;
}
