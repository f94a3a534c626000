using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors.Hosting;

/// <summary>
/// Builds the options of each mesh once, so that the mesh and <see cref="IOptions{TOptions}"/> have the same values. The standard factory is not
/// enough, because <c>WithPeerPigeon</c> runs too late to register its delegate as a service.
/// </summary>
/// <remarks><see cref="OptionsSteps"/> runs the delegates, and <see cref="UnusedSecrets"/> finds a secret that has missed its mesh.</remarks>
internal sealed class MeshOptionsFactory(IServiceProvider services) : IOptionsFactory<MeshOptions>
{
    private readonly OptionsSteps _steps = new(services);
    private readonly ConcurrentDictionary<string, PeerOptions> _declared = new(StringComparer.Ordinal);

    public static void Register(IServiceCollection services)
    {
        services.AddOptions();
        OptionsSteps.ReservePosition(services);
        services.AddSingleton<MeshOptionsFactory>();
        services.TryAddSingleton<IOptionsFactory<MeshOptions>>(provider => provider.GetRequiredService<MeshOptionsFactory>());
    }

    /// <summary>The options that the application reads through the options pattern.</summary>
    public MeshOptions Create(string name)
    {
        // The delegate of AddPeerPigeon is known without creating the mesh, which would lock its state directory.
        if (name == MeshRegistry.DefaultName && services.GetService<DefaultMesh>() is { } mesh)
            return ForMesh(name, mesh.Configure).ToMeshOptions();

        DeclareMeshes();
        return (_declared.GetValueOrDefault(name) ?? _steps.Build(name, configure: null)).ToMeshOptions();
    }

    /// <summary>The options of a declared mesh.</summary>
    /// <param name="configure">The delegate of <c>WithPeerPigeon</c>. Only the first call for a name runs it.</param>
    public PeerOptions ForMesh(string name, Action<MeshOptions> configure) => _declared.GetOrAdd(name, _ => _steps.Build(name, configure));

    /// <summary>The given options of a room override its section and the <c>Configure</c> calls, but not <c>PostConfigure</c>.</summary>
    /// <exception cref="ValidationException">The room would be open, while a secret is set for a default mesh that does not exist.</exception>
    public PeerOptions ForRoom(string name, PeerOptions given, MeshConfiguration? section)
    {
        PeerOptions room = _steps.Build(name, DefaultsOf(name, section), given);

        bool hasDefaultMesh = _declared.ContainsKey(MeshRegistry.DefaultName);
        if (IsOpenNetwork(room) && !hasDefaultMesh)
            UnusedSecrets.CheckRoom(_steps, name, room);
        return room;
    }

    /// <summary>Like <see cref="ForRoom"/>, but without validation, because the key of a deleted tenant is no longer known.</summary>
    public PeerOptions ForClosedRoom(string name, PeerOptions given, MeshConfiguration? section) =>
        _steps.BuildUnused(name, DefaultsOf(name, section), given);

    /// <summary>Refuses to start a mesh that has missed its options, or that is open while a configured secret protects no mesh.</summary>
    /// <param name="name">The mesh that is about to start.</param>
    /// <param name="meshes">The options that the host's meshes use, by name.</param>
    /// <returns>The warnings of <see cref="MisspeltOptions"/>.</returns>
    public string[] EnsureApplied(string name, IReadOnlyDictionary<string, PeerOptions> meshes)
    {
        bool hasMissedSteps = _steps.HasApplicationSteps && !_declared.ContainsKey(name);
        if (hasMissedSteps)
        {
            throw new ValidationException(
                $"{OptionsSteps.Describe(name)} was created before its MeshOptions could be applied; call AddPeerPigeon() after AddAkka");
        }

        if (!IsOpenNetwork(meshes[name]))
            return [];

        string[] usedSecrets = [.. meshes.Values.SelectMany(MeshSecret.AllOf).Select(secret => secret.Value)];
        string[] warnings = MisspeltOptions.Check(services, name, meshes[name], usedSecrets);
        UnusedSecrets.CheckMesh(services, _steps, name, meshes);
        return warnings;
    }

    private static Action<MeshOptions>? DefaultsOf(string room, MeshConfiguration? section) =>
        section is null ? null : options => RoomOptions.Bind(section, room, options);

    private static bool IsOpenNetwork(PeerOptions options) => options.NetworkKey is null && !options.IsManaged;

    // Resolving the registry runs the delegate of AddAkka, and with it every WithPeerPigeon.
    private void DeclareMeshes()
    {
        bool isInsideThatDelegate = BuilderScope.Services is not null;
        if (!isInsideThatDelegate)
            services.GetRequiredService<MeshRegistry>();
    }

    /// <summary>The delegate that was given to <c>AddPeerPigeon</c>.</summary>
    internal sealed record DefaultMesh(Action<MeshOptions> Configure);
}
