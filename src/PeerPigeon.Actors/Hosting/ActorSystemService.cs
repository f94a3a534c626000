using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors.Hosting;

/// <summary>
/// Decorates the hosted service of Akka.Hosting. The original stops the whole actor system in its turn, which would take the meshes away from the
/// services that were registered before it.
/// </summary>
/// <remarks>
/// It derives from <see cref="AkkaHostedService"/> only to be registered as that type. A later call of Akka.Hosting's own <c>AddAkka</c> then
/// finds the service present, and does not add an undecorated one.
/// </remarks>
/// <param name="akka">The original; null if the host has no actor system, or registers its service after this one.</param>
/// <param name="sequence">Stops the meshes.</param>
internal sealed class ActorSystemService(AkkaHostedService? akka, ShutdownSequence sequence)
    : AkkaHostedService(null!, null!, null!, null), IHostedLifecycleService
{
    private static readonly object OriginalKey = new();

    private IHostedLifecycleService? Lifecycle => akka as IHostedLifecycleService;

    private Action? OnStarting { get; init; }

    /// <summary>Takes the position of the service that <c>AddAkka</c> has registered, or the last one if it has not been called yet.</summary>
    public static void Decorate(IServiceCollection services)
    {
        foreach (ServiceDescriptor original in services.Where(IsOriginal).ToArray())
        {
            services.Remove(original);
            services.AddKeyedSingleton(typeof(AkkaHostedService), OriginalKey, original.ImplementationType!);
        }

        ServiceDescriptor? decorator = services.FirstOrDefault(one => one is { IsKeyedService: false, ImplementationFactory.Target: Factory });
        if (decorator is null)
        {
            decorator = ServiceDescriptor.Singleton<IHostedService, AkkaHostedService>(new Factory(services).Create);
            services.Add(decorator);
        }

        if (services.FirstOrDefault(IsBuilder) is not { } builder)
            return;
        services.Remove(decorator);
        services.Insert(services.IndexOf(builder) + 1, decorator);
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        OnStarting?.Invoke();
        return Lifecycle?.StartingAsync(cancellationToken) ?? Task.CompletedTask;
    }

    public override Task StartAsync(CancellationToken cancellationToken) => akka?.StartAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Lifecycle?.StartedAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Lifecycle?.StoppingAsync(cancellationToken) ?? Task.CompletedTask;

    public override Task StopAsync(CancellationToken cancellationToken) =>
        akka is null ? Task.CompletedTask : sequence.StopActorsAsync(() => akka.StopAsync(cancellationToken), cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Lifecycle?.StoppedAsync(cancellationToken) ?? Task.CompletedTask;

    private static bool IsOriginal(ServiceDescriptor service) => !service.IsKeyedService && service.ServiceType == typeof(IHostedService)
        && service.ImplementationType?.IsAssignableTo(typeof(AkkaHostedService)) == true;

    private static bool IsBuilder(ServiceDescriptor service) => service.ServiceType == typeof(AkkaConfigurationBuilder);

    private sealed class Factory(IServiceCollection services)
    {
        public ActorSystemService Create(IServiceProvider provider)
        {
            ShutdownSequence sequence = provider.GetRequiredService<ShutdownSequence>();
            if (services.Any(IsOriginal))
                return new(null, sequence) { OnStarting = () => DecorateInstances(provider, sequence) };
            if (!services.Any(IsBuilder))
                return new(null, sequence);
            AkkaHostedService? registered = provider.GetKeyedService<AkkaHostedService>(OriginalKey);
            return new(registered ?? ActivatorUtilities.CreateInstance<AkkaHostedService>(provider), sequence);
        }

        // Akka.Hosting's own AddAkka<T> has registered its service after the last call of Decorate. The container caches the array of hosted services
        // if all are singletons, and the host starts and stops what that array holds, so the instance can still be decorated there.
        private void DecorateInstances(IServiceProvider provider, ShutdownSequence sequence)
        {
            bool isCached = !services.Any(service => service.ServiceType == typeof(IHostedService) && service.Lifetime != ServiceLifetime.Singleton);
            if (!isCached || provider.GetServices<IHostedService>() is not IHostedService[] hosted)
                return;
            for (var i = 0; i < hosted.Length; i++)
            {
                if (hosted[i] is AkkaHostedService original and not ActorSystemService)
                    hosted[i] = new ActorSystemService(original, sequence);
            }
        }
    }
}
