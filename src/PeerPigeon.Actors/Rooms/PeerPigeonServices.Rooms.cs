using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

public static partial class PeerPigeonServices
{
    /// <summary>Keeps a room open for each entry of the application's list, such as each of its tenants.</summary>
    /// <remarks>
    /// The list is read when the host has started its services, at every <see cref="MeshRoomsOptions.PollInterval"/>, and at
    /// <see cref="MeshRegistry.RefreshAsync"/>. The library opens and closes the rooms, retries those that fail, and passes a rotated key to a room
    /// without closing it. <see cref="MeshRegistry.GetProblems"/>, the log and the readiness check report what it cannot do. Rooms that the
    /// application opens itself are left alone. If a rotation drops a key or makes stored entries readable, the room loads its documents again, and
    /// waiting storage calls fail. With an outbox, a room without a key opens only while its database answers and shows that it never had one.
    /// </remarks>
    /// <typeparam name="TSource">The list. It is added as a scoped service, unless it is already registered.</typeparam>
    /// <param name="services">The services of the host.</param>
    /// <param name="configure">Changes the interval of the reads, and how long readiness waits.</param>
    /// <exception cref="InvalidOperationException">The host already has another source.</exception>
    public static IServiceCollection AddMeshRooms<TSource>(this IServiceCollection services, Action<MeshRoomsOptions>? configure = null)
        where TSource : class, IRoomSource
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(service => service.ServiceType == typeof(RoomList)))
            throw new InvalidOperationException($"a host has one source of rooms, so {typeof(TSource).Name} cannot be added; list all rooms in one");

        services.AddPeerPigeon();
        if (configure is not null)
            services.Configure(configure);
        services.TryAddScoped<TSource>();
        services.AddSingleton(provider => new RoomList(provider, scope => scope.GetRequiredService<TSource>()));
        return services.AddHostedService(provider => provider.GetRequiredService<RoomList>());
    }
}
