using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

/// <summary>Opens meshes at run time, and looks up all meshes of a host by name. The default mesh has the empty name.</summary>
public sealed partial class MeshRegistry
{
    // Akka.Hosting passes only the builder to an extension method, so the registry is keyed by the builder.
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, MeshRegistry> Registries = [];

    private readonly ConcurrentDictionary<string, PeerOptions> _options = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, IPeerPigeonMesh> _meshes = new(StringComparer.Ordinal);

    /// <summary>The name that <c>WithPeerPigeon</c> uses when none is given.</summary>
    public const string DefaultName = "";

    /// <summary>Gets the mesh with the given name.</summary>
    /// <exception cref="InvalidOperationException">No mesh is registered under that name.</exception>
    public IPeerPigeonMesh Get(string name) => TryGet(name, out IPeerPigeonMesh? mesh)
        ? mesh
        : throw new InvalidOperationException(name.Length == 0
            ? "no mesh is registered; call WithPeerPigeon(mesh => …) inside AddAkka, and let the host start"
            : $"no mesh '{name}' is registered; call WithPeerPigeon(\"{name}\", mesh => …) inside AddAkka, and let the host start, "
                + "or open it with OpenAsync");

    /// <summary>Tries to get the mesh with the given name.</summary>
    public bool TryGet(string name, [NotNullWhen(true)] out IPeerPigeonMesh? mesh)
    {
        mesh = _meshes.GetValueOrDefault(name) ?? _rooms.GetValueOrDefault(name)?.Handle?.Mesh;
        return mesh is not null;
    }

    /// <summary>The declared meshes and the open rooms, ordered by name.</summary>
    internal KeyValuePair<string, IPeerPigeonMesh>[] List() =>
        [.. _meshes.Concat(Rooms.Select(room => KeyValuePair.Create(room.Name, room.Mesh))).OrderBy(mesh => mesh.Key, StringComparer.Ordinal)];

    /// <summary>Gets a mesh for the service container, which would keep a room after it has closed.</summary>
    internal IPeerPigeonMesh GetDeclared(string name) => _rooms.ContainsKey(name)
        ? throw new InvalidOperationException($"the room '{name}' is not a keyed service, because it can close; use MeshRegistry.Get or its handle")
        : Get(name);

    /// <summary>The options with which each declared mesh was created.</summary>
    internal IReadOnlyDictionary<string, PeerOptions> Options => _options;

    /// <summary>The services of the host, once a mesh has been created or resolved through them.</summary>
    internal IServiceProvider? Services { get; set; }

    /// <summary>The meshes of one actor system.</summary>
    internal static MeshRegistry Of(AkkaConfigurationBuilder akka) => Registries.GetOrCreateValue(akka);

    /// <summary>Gets the registry of a host. Resolving the builder of its actor system creates the meshes.</summary>
    internal static MeshRegistry Of(IServiceProvider services)
    {
        AkkaConfigurationBuilder? akka = BuilderScope.Run(services, provider => provider.GetService<AkkaConfigurationBuilder>());
        MeshRegistry meshes = akka is null ? new MeshRegistry() : Of(akka);
        meshes.Services = services;
        meshes._environment = HostedRooms.Of(services, meshes.RoomConfiguration);
        return meshes;
    }

    internal void Add(string name, PeerOptions options, IPeerPigeonMesh mesh)
    {
        bool isNew = _options.TryAdd(name, options);
        if (!isNew)
            throw new InvalidOperationException(name.Length == 0
                ? "a mesh without a name is already registered; name the others: WithPeerPigeon(\"name\", …)"
                : $"a mesh '{name}' is already registered; give each its own name");
        _meshes[name] = mesh;
    }
}
