using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Runs the steps that a host has registered for <see cref="MeshOptions"/>, together with those of one mesh.</summary>
/// <remarks>
/// The order is: the <c>Configure</c> calls, with the mesh's own delegate at the position of <c>AddPeerPigeon</c> among them; the overrides of a
/// room; the <c>PostConfigure</c> calls; and the validations.
/// </remarks>
internal sealed class OptionsSteps(IServiceProvider services)
{
    private static readonly IConfigureOptions<MeshOptions> OwnPosition = new ConfigureOptions<MeshOptions>(action: null);

    public bool HasApplicationSteps => OfApplication.Length > 0;

    /// <summary>The names of the options that the application's steps apply to.</summary>
    /// <remarks>The framework's steps have a name, but no common interface for it.</remarks>
    public IEnumerable<string> Names =>
        OfApplication.Select(step => step.GetType().GetProperty("Name")?.GetValue(step) as string ?? Options.DefaultName);

    private IEnumerable<IConfigureOptions<MeshOptions>> Configures => services.GetServices<IConfigureOptions<MeshOptions>>();

    private IEnumerable<IPostConfigureOptions<MeshOptions>> PostConfigures => services.GetServices<IPostConfigureOptions<MeshOptions>>();

    private IEnumerable<IValidateOptions<MeshOptions>> Validations => services.GetServices<IValidateOptions<MeshOptions>>();

    private object[] OfApplication => [.. Configures.Where(step => step != OwnPosition), .. PostConfigures, .. Validations];

    /// <summary>Marks the position of a mesh's own delegate among the application's <c>Configure</c> calls.</summary>
    public static void ReservePosition(IServiceCollection services) => services.AddSingleton(OwnPosition);

    /// <summary>Names a mesh in an error message.</summary>
    public static string Describe(string name) => name == MeshRegistry.DefaultName ? "the default mesh" : $"the mesh '{name}'";

    /// <param name="configure">The mesh's own delegate.</param>
    /// <param name="room">The options that a room is opened with.</param>
    /// <exception cref="ValidationException">One step sets a secret, and a later one clears it.</exception>
    public PeerOptions Build(string name, Action<MeshOptions>? configure, PeerOptions? room = null) => Run(name, configure, room, Validations);

    /// <summary>Builds options that no mesh uses, and which therefore need not be valid.</summary>
    public PeerOptions BuildUnused(string name, Action<MeshOptions>? configure = null, PeerOptions? room = null) =>
        Run(name, configure, room, validations: []);

    private PeerOptions Run(string name, Action<MeshOptions>? configure, PeerOptions? room, IEnumerable<IValidateOptions<MeshOptions>> validations)
    {
        Action<MeshOptions>? overrides = room is null ? null : current => current.Change(defaults => RoomOptions.Combine(room, defaults));

        // A later step that assigns a missing configuration value must not open the network, so the secrets are noted after each step.
        List<string> everSet = [];
        void NoteSecrets(MeshOptions current) => everSet.AddRange(SecretOptionsOf(current.Freeze()));

        List<IConfigureOptions<MeshOptions>> configures = [];
        foreach (IConfigureOptions<MeshOptions> step in Configures.Append(new ConfigureNamedOptions<MeshOptions>(name, overrides)))
        {
            configures.Add(step == OwnPosition ? new ConfigureNamedOptions<MeshOptions>(name, configure) : step);
            configures.Add(new ConfigureNamedOptions<MeshOptions>(name, NoteSecrets));
        }

        List<IPostConfigureOptions<MeshOptions>> postConfigures = [];
        foreach (IPostConfigureOptions<MeshOptions> step in PostConfigures)
        {
            postConfigures.Add(step);
            postConfigures.Add(new PostConfigureOptions<MeshOptions>(name, NoteSecrets));
        }

        PeerOptions options = new OptionsFactory<MeshOptions>(configures, postConfigures, validations).Create(name).Freeze();
        if (everSet.Except(SecretOptionsOf(options), StringComparer.Ordinal).FirstOrDefault() is { } cleared)
        {
            throw new ValidationException(
                $"{cleared} of {Describe(name)} is set by one source of MeshOptions and cleared by a later one; "
                + "supply the missing value, or remove one of the two assignments");
        }

        return options;
    }

    private static IEnumerable<string> SecretOptionsOf(PeerOptions options) => MeshSecret.AllOf(options).Select(secret => secret.Option);
}
