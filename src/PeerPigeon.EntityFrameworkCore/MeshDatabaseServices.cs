using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Registers the outbox and the inbox of a <see cref="DbContext"/>. Each context type has its own options.</summary>
public static class MeshDatabaseServices
{
    /// <summary>Adds <see cref="MeshOutbox{TContext}"/>, and the hosted service that sends its messages.</summary>
    /// <remarks>Each room has an outbox of its own. See <see cref="MeshOutboxOptions.UseRooms"/>.</remarks>
    /// <typeparam name="TContext">A registered context whose model has called <see cref="MeshModelExtensions.AddMeshOutbox"/>.</typeparam>
    public static IServiceCollection AddMeshOutbox<TContext>(this IServiceCollection services, Action<MeshOutboxOptions>? configure = null)
        where TContext : DbContext
    {
        services.Configure(NameOf<TContext>(), configure ?? (_ => { })).TryAddSingleton(provider =>
        {
            MeshOutboxOptions options = provider.GetRequiredService<IOptionsMonitor<MeshOutboxOptions>>().Get(NameOf<TContext>());
            OutboxEnvironment environment = new(typeof(TContext), options, TimeOf(provider), LoggerOf<MeshOutbox<TContext>>(provider));
            if (provider.GetService<ISimulatedMachine>() is { } simulated)
                environment = environment with { NewId = simulated.NewId };
            return new OutboxService<TContext>(provider, environment);
        });

        // A transient service learns its scope, and so its room, and singletons can still inject it.
        services.TryAddTransient(provider => ServiceOf(provider).OutboxOf(provider));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IRoomParticipant, OutboxService<TContext>>(ServiceOf));
        return services.AddHostedService(ServiceOf);

        static OutboxService<TContext> ServiceOf(IServiceProvider provider) => provider.GetRequiredService<OutboxService<TContext>>();
    }

    /// <summary>Adds <see cref="MeshInbox{TContext}"/>, and the hosted service that deletes its old keys.</summary>
    /// <remarks>The host does not start without a <see cref="MeshInboxOptions.ConsumerName"/>.</remarks>
    /// <typeparam name="TContext">A registered context whose model has called <see cref="MeshModelExtensions.AddMeshInbox"/>.</typeparam>
    public static IServiceCollection AddMeshInbox<TContext>(this IServiceCollection services, Action<MeshInboxOptions>? configure = null)
        where TContext : DbContext
    {
        services.Configure(NameOf<TContext>(), configure ?? (_ => { })).TryAddSingleton(provider => new MeshInbox<TContext>(
            provider.GetRequiredService<IOptionsMonitor<MeshInboxOptions>>().Get(NameOf<TContext>()),
            TimeOf(provider),
            wakeOutbox: network => provider.GetService<OutboxService<TContext>>()?.Wake(network)));
        return services.AddHostedService<InboxService<TContext>>();
    }

    /// <summary>
    /// Adds a check that is degraded while the outbox has messages that have failed, keep failing, are stalled, cannot be enqueued, or belong to
    /// another network. With rooms, it names those that have such messages, or cannot use their database.
    /// </summary>
    /// <param name="builder">The host's health checks.</param>
    /// <param name="name">The name of the check.</param>
    public static IHealthChecksBuilder AddMeshOutbox<TContext>(this IHealthChecksBuilder builder, string name = "peerpigeon-outbox")
        where TContext : DbContext => builder.AddCheck<OutboxHealthCheck<TContext>>(name);

    private static string NameOf<TContext>() => typeof(TContext).ToString();

    private static ILogger LoggerOf<T>(IServiceProvider services) => services.GetService<ILogger<T>>() ?? NullLogger<T>.Instance;

    private static TimeProvider TimeOf(IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;
}
