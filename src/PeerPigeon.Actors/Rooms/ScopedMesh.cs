using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Chooses the <see cref="IPeerPigeonMesh"/> that is injected without a key, so that work for a room never gets the default mesh.</summary>
/// <param name="root">The services of the host.</param>
/// <param name="registrations">Their registrations.</param>
internal sealed class ScopedMesh(IServiceProvider root, IServiceCollection registrations)
{
    private const string ByKey = "To mean the default mesh, inject it with [FromKeyedServices(MeshRegistry.DefaultName)]";

    /// <summary>The mesh of the scope's room, or else the default mesh.</summary>
    /// <exception cref="InvalidOperationException">The scope has no room, but the caller is a room's handler.</exception>
    public IPeerPigeonMesh Resolve(IServiceProvider scope)
    {
        CurrentRoom? current = scope == root ? null : scope.GetRequiredService<CurrentRoom>();
        if (current is { IsSelected: true })
            return current.Handle.Mesh;

        MeshRegistry registry = root.GetRequiredService<MeshRegistry>();
        if (registry.FindCallingRoom() is { } room)
        {
            throw new InvalidOperationException(
                $"a handler of the room '{room.Name}' has resolved IPeerPigeonMesh for a singleton, or in a scope without a room; use a scoped "
                + $"service, or MeshRegistry.CreateScope(name). {ByKey}");
        }

        IPeerPigeonMesh mesh = registry.Get(MeshRegistry.DefaultName);
        current?.HasDefaultMesh = true;
        return mesh;
    }

    /// <summary>Searches the constructors behind a service for a singleton that keeps the default mesh. It cannot look into a factory.</summary>
    /// <returns>Why a room's handler must not use the service; null if it may.</returns>
    public string? FindRefusal(Type service, object? key)
    {
        return Search(service, key, singleton: null, visited: []) is { } found
            ? $"depends on the singleton {found.Name}, whose IPeerPigeonMesh is not the room's; make it scoped. {ByKey}"
            : null;
    }

    /// <summary>For a host that lists rooms beside a default mesh. A web request or a job can use any singleton while it works for a room.</summary>
    /// <exception cref="InvalidOperationException">A singleton that is not a hosted service injects the mesh without a key.</exception>
    public void RefuseSingletons()
    {
        if (!root.GetRequiredService<MeshRegistry>().Options.ContainsKey(MeshRegistry.DefaultName))
            return;
        IEnumerable<ServiceDescriptor> singletons = registrations.Where(one => one.Lifetime == ServiceLifetime.Singleton)
            .Where(one => one.ServiceType != typeof(IHostedService) && one.ServiceType != typeof(IPeerPigeonMesh));
        foreach (ServiceDescriptor singleton in singletons)
        {
            if (FindRefusal(singleton.ServiceType, singleton.ServiceKey) is { } refusal)
                throw new InvalidOperationException($"this host has rooms, and their work can use a service that {refusal}");
        }
    }

    private Type? Search(Type service, object? key, Type? singleton, HashSet<(ServiceDescriptor, bool)> visited)
    {
        foreach (ServiceDescriptor registration in RegistrationsOf(service, key))
        {
            Type? implementation = registration.IsKeyedService ? registration.KeyedImplementationType : registration.ImplementationType;
            Type? owner = singleton ?? (registration.Lifetime == ServiceLifetime.Singleton ? implementation ?? service : null);
            if (service == typeof(IPeerPigeonMesh))
                return key is null ? owner : null;

            bool isNew = visited.Add((registration, owner is null));
            if (!isNew || implementation is null)
                continue;
            foreach (ParameterInfo parameter in implementation.GetConstructors().SelectMany(constructor => constructor.GetParameters()))
            {
                if (Search(parameter.ParameterType, parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key, owner, visited) is { } found)
                    return found;
            }
        }

        return null;
    }

    private IEnumerable<ServiceDescriptor> RegistrationsOf(Type service, object? key)
    {
        Type? definition = service.IsGenericType ? service.GetGenericTypeDefinition() : null;
        bool wantsAll = definition == typeof(IEnumerable<>);
        Type wanted = wantsAll ? service.GetGenericArguments()[0] : service;
        IEnumerable<ServiceDescriptor> matching =
            registrations.Where(one => (one.ServiceType == wanted || one.ServiceType == definition) && Equals(one.ServiceKey, key));
        return wantsAll ? matching : matching.TakeLast(1);
    }
}
