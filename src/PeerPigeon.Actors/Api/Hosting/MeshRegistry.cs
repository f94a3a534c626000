using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors;

/// <summary>Looks up the meshes of a host by their registered names. The default mesh has the empty name.</summary>
public sealed class MeshRegistry
{
    // Akka.Hosting passes only the builder to an extension method, so the registry is keyed by the builder.
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, MeshRegistry> Registries = [];

    [ThreadStatic]
    private static bool _isBuilding;

    // Not a ConcurrentBag: the thread that adds to one keeps the item alive, and a mesh leads back to its bag, so neither is ever collected.
    private readonly ConcurrentQueue<MeshHost> _hosts = [];
    private readonly ConcurrentDictionary<string, IPeerPigeonMesh> _meshes = new(StringComparer.Ordinal);

    /// <summary>The name that <c>WithPeerPigeon</c> uses when none is given.</summary>
    public const string DefaultName = "";

    /// <summary>Gets the mesh with the given name.</summary>
    /// <exception cref="InvalidOperationException">No mesh is registered under that name.</exception>
    public IPeerPigeonMesh Get(string name) => TryGet(name, out IPeerPigeonMesh? mesh)
        ? mesh
        : throw new InvalidOperationException(name.Length == 0
            ? "no mesh is registered; call WithPeerPigeon(mesh => …) inside AddAkka, and let the host start"
            : $"no mesh '{name}' is registered; call WithPeerPigeon(\"{name}\", mesh => …) inside AddAkka, and let the host start");

    /// <summary>Tries to get the mesh with the given name.</summary>
    public bool TryGet(string name, [NotNullWhen(true)] out IPeerPigeonMesh? mesh) => _meshes.TryGetValue(name, out mesh);

    /// <summary>The host's content root, against which a relative state directory is resolved.</summary>
    internal string? ContentRoot { get; private set; }

    /// <summary>The meshes of one actor system.</summary>
    internal static MeshRegistry Of(AkkaConfigurationBuilder akka) => Registries.GetOrCreateValue(akka);

    /// <summary>Gets the registry of a host. Resolving the builder of its actor system creates the meshes.</summary>
    /// <exception cref="InvalidOperationException">The builder delegate is still running on this thread.</exception>
    internal static MeshRegistry Of(IServiceProvider services)
    {
        if (_isBuilding)
            throw new InvalidOperationException("the mesh was resolved inside the AddAkka delegate, before it exists; resolve services that need it in WithActors, or after the host has started");
        return services.GetService<AkkaConfigurationBuilder>() is { } akka ? Of(akka) : new();
    }

    /// <summary>Wraps a builder delegate so that resolving a mesh from inside it can be detected.</summary>
    internal static Action<AkkaConfigurationBuilder, IServiceProvider> WhileBuilding(Action<AkkaConfigurationBuilder, IServiceProvider> build) =>
        (akka, services) =>
    {
        _isBuilding = true;
        try
        {
            services.GetService<OwnedMeshes>()?.Add(Of(akka));
            Of(akka).ContentRoot = services.GetService<IHostEnvironment>()?.ContentRootPath;
            build(akka, services);
        }
        finally
        {
            _isBuilding = false;
        }
    };

    /// <summary>Releases the meshes that never started. Called when the host is disposed.</summary>
    internal void Release()
    {
        foreach (MeshHost host in _hosts)
            host.Release();
    }

    internal void Add(string name, MeshHost host)
    {
        _hosts.Enqueue(host);
        if (!_meshes.TryAdd(name, host.Mesh))
            throw new InvalidOperationException(name.Length == 0
                ? "a mesh without a name is already registered; name the others: WithPeerPigeon(\"name\", …)"
                : $"a mesh '{name}' is already registered; give each its own name");
    }
}
