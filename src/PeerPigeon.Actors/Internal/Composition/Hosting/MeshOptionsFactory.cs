using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>
/// Builds the options of each mesh once, so that the mesh and <see cref="IOptions{TOptions}"/> have the same values. The standard factory is not
/// enough, because <c>WithPeerPigeon</c> runs too late to register its delegate as a service.
/// </summary>
internal sealed class MeshOptionsFactory(IServiceProvider services) : IOptionsFactory<MeshOptions>
{
    // Marks the position of WithPeerPigeon's delegate among the application's Configure calls.
    private static readonly IConfigureOptions<MeshOptions> Placeholder = new ConfigureOptions<MeshOptions>(action: null);

    private readonly ConcurrentDictionary<string, MeshOptions> _built = new(StringComparer.Ordinal);

    private IEnumerable<IConfigureOptions<MeshOptions>> Setups => services.GetServices<IConfigureOptions<MeshOptions>>();

    private IEnumerable<IPostConfigureOptions<MeshOptions>> PostConfigures => services.GetServices<IPostConfigureOptions<MeshOptions>>();

    private IEnumerable<IValidateOptions<MeshOptions>> Validations => services.GetServices<IValidateOptions<MeshOptions>>();

    public static void Register(IServiceCollection services)
    {
        services.AddOptions().AddSingleton(Placeholder).AddSingleton<MeshOptionsFactory>();
        services.TryAddSingleton<IOptionsFactory<MeshOptions>>(provider => provider.GetRequiredService<MeshOptionsFactory>());
    }

    public MeshOptions Create(string name)
    {
        // The delegate of AddPeerPigeon is known without creating the mesh, which would lock its state directory.
        if (name == MeshRegistry.DefaultName && services.GetService<DefaultMesh>() is { } mesh)
            return ForMesh(name, mesh.Configure);
        if (BuilderScope.Services is null)
            services.GetRequiredService<MeshRegistry>();
        return _built.TryGetValue(name, out MeshOptions? options) ? options.Copy() : Build(name, configure: null, Validations);
    }

    public MeshOptions ForMesh(string name, Action<MeshOptions> configure) =>
        (_built.GetValueOrDefault(name) ?? _built.GetOrAdd(name, Build(name, configure, Validations))).Copy();

    /// <summary>The given options of a room override its section and the <c>Configure</c> calls, but not <c>PostConfigure</c>.</summary>
    /// <exception cref="ValidationException">The room would be open, while a secret is set for a default mesh that does not exist.</exception>
    public MeshOptions ForRoom(string name, MeshOptions given, MeshConfiguration? section)
    {
        MeshOptions room = Build(
            name, section is null ? null : options => RoomOptions.Bind(section, name, options), Validations,
            last: options => RoomOptions.Apply(given, options));
        if (room.NetworkKey is not null || room.IsManaged || _built.ContainsKey(MeshRegistry.DefaultName))
            return room;

        MeshOptions unnamed = Build(MeshRegistry.DefaultName, configure: null, validations: []);
        if (SecretsOf(unnamed).Except(SecretsOf(room)).FirstOrDefault().Option is { } unused)
        {
            throw new ValidationException($"{unused} is set for the default mesh, which this host does not have, so the room '{name}' would open "
                + "without it; use ConfigureAll<MeshOptions> or WithPeerPigeonRooms, or pass it to OpenAsync");
        }

        return room;
    }

    /// <summary>Refuses to start a mesh that has missed its options, or that is open while a configured secret protects no mesh.</summary>
    /// <param name="name">The mesh that is about to start.</param>
    /// <param name="meshes">The options that the host's meshes use, by name.</param>
    /// <returns>The warnings of <see cref="MisspeltOptions"/>.</returns>
    public string[] EnsureApplied(string name, IReadOnlyDictionary<string, MeshOptions> meshes)
    {
        object[] steps = [.. Setups.Where(step => step != Placeholder), .. PostConfigures, .. Validations];
        if (steps.Length > 0 && !_built.ContainsKey(name))
            throw new ValidationException($"{Describe(name)} was created before its MeshOptions could be applied; call AddPeerPigeon() after AddAkka");
        if (meshes[name].NetworkKey is not null || meshes[name].IsManaged)
            return [];

        string?[] usedSecrets = [.. meshes.Values.SelectMany(SecretsOf).Select(secret => secret.Value)];
        string[] warnings = MisspeltOptions.Check(services, name, meshes[name], usedSecrets);
        // The framework's steps have a Name, but no common interface for it.
        IEnumerable<string> names = steps.Select(step => step.GetType().GetProperty("Name")?.GetValue(step) as string ?? Options.DefaultName);
        foreach (string other in names.Except(meshes.Keys, StringComparer.Ordinal))
            Check(Build(other, configure: null, validations: []), $"for {Describe(other)}, which this host does not have");
        using IServiceScope scope = services.CreateScope();
        Check(scope.ServiceProvider.GetService<MeshOptions>(), "on a MeshOptions service, which no mesh reads");
        if (name == MeshRegistry.DefaultName)
            Check(services.GetRequiredService<IOptions<MeshOptions>>().Value, "directly on IOptions<MeshOptions>.Value");
        return warnings;

        void Check(MeshOptions? unused, string where)
        {
            if (unused is not null && SecretsOf(unused).Except(meshes.Values.SelectMany(SecretsOf)).FirstOrDefault().Option is { } option)
            {
                throw new ValidationException($"{option} is set {where}, so {Describe(name)} would start without it; "
                    + $"set it with Configure<MeshOptions>({(name.Length == 0 ? "" : $"\"{name}\", ")}…), or remove it");
            }
        }
    }

    private static string Describe(string name) => name.Length == 0 ? "the default mesh" : $"the mesh '{name}'";

    private static IEnumerable<(string Option, string? Value)> SecretsOf(MeshOptions options) => new (string Option, string? Value)[]
    {
        (nameof(options.NetworkKey), options.NetworkKey),
        (nameof(options.NetworkSecret), options.NetworkSecret),
        (nameof(options.Invitation), options.Invitation),
    }.Where(secret => !string.IsNullOrWhiteSpace(secret.Value));

    private MeshOptions Build(
        string name, Action<MeshOptions>? configure, IEnumerable<IValidateOptions<MeshOptions>> validations, Action<MeshOptions>? last = null)
    {
        // A later step that assigns a missing configuration value must not open the network, so the secrets are noted after each step.
        HashSet<string> given = new(StringComparer.Ordinal);
        void Note(MeshOptions current) => given.UnionWith(SecretsOf(current).Select(secret => secret.Option));
        ConfigureNamedOptions<MeshOptions> own = new(name, configure), note = new(name, Note);
        MeshOptions options = new OptionsFactory<MeshOptions>(
            Setups.Append(new ConfigureNamedOptions<MeshOptions>(name, last)).SelectMany(step => new[] { step == Placeholder ? own : step, note }),
            PostConfigures.SelectMany(step => new[] { step, new PostConfigureOptions<MeshOptions>(name, Note) }),
            validations).Create(name);
        given.ExceptWith(SecretsOf(options).Select(secret => secret.Option));
        return given.FirstOrDefault() is { } cleared
            ? throw new ValidationException(
                $"{cleared} of {Describe(name)} is set by one source of MeshOptions and cleared by a later one; remove one of the two assignments")
            : options;
    }

    /// <summary>The delegate that was given to <c>AddPeerPigeon</c>.</summary>
    internal sealed record DefaultMesh(Action<MeshOptions> Configure);
}
