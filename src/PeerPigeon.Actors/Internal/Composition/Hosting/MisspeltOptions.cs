using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>Finds a configuration key that was meant to close a network, but that .NET's binder skips because it is misspelt.</summary>
internal static class MisspeltOptions
{
    private const int MaxEdits = 2;

    private static readonly string[] Secrets = [nameof(MeshOptions.NetworkKey), nameof(MeshOptions.NetworkSecret)];

    /// <summary>Checks the configuration sections of a mesh that is about to start without a key or a roster.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The mesh's name.</param>
    /// <param name="options">Its options.</param>
    /// <param name="usedSecrets">The secrets of all meshes in the host.</param>
    /// <exception cref="ValidationException">There is such a key.</exception>
    public static void Refuse(IServiceProvider services, string name, MeshOptions options, IReadOnlyCollection<string?> usedSecrets)
    {
        IConfiguration[] bound = [.. BoundTo(services, name).Append(options.Section).OfType<IConfiguration>()];
        // A delegate that binds a section leaves no trace, but that section usually names the network.
        IEnumerable<IConfiguration> naming = Descendants(services.GetService<IConfiguration>())
            .Where(section => options.GivenNetworkName is { } network && section[nameof(options.NetworkName)] == network);
        foreach (IConfigurationSection child in UnknownKeysOf(bound.OfType<IConfigurationSection>().Concat(naming)))
        {
            bool isUnused = !usedSecrets.Contains(child.Value, StringComparer.Ordinal);
            Check(child, Resembled(child, UnsetOf(options)) ?? (isUnused ? OptionOfValue(child.Value) : null));
        }

        // BindConfiguration reveals only the root. Any section may then be the bound one, so only secrets that no mesh uses count.
        IEnumerable<IConfiguration> all = bound.OfType<IConfigurationRoot>().SelectMany(root => Descendants(root).Prepend<IConfiguration>(root));
        foreach (IConfigurationSection child in UnknownKeysOf(all))
        {
            if (!usedSecrets.Contains(child.Value, StringComparer.Ordinal))
                Check(child, Resembled(child, UnsetOf(options).Intersect(Secrets, StringComparer.Ordinal)) ?? OptionOfValue(child.Value));
        }
    }

    private static void Check(IConfigurationSection child, string? option)
    {
        if (option is not null)
            throw new ValidationException($"{child.Path} is not an option, so the mesh would start without it; write {option}, or remove it");
    }

    private static IEnumerable<string> UnsetOf(MeshOptions options) => new[]
    {
        nameof(options.NetworkKey),
        nameof(options.Invitation),
        options.NetworkSecret is null ? nameof(options.NetworkSecret) : null,
        options.GivenNetworkName is null ? nameof(options.NetworkName) : null,
        options.GivenAllowGlobalFallback is null ? nameof(options.AllowGlobalFallback) : null,
    }.OfType<string>();

    // The program has flags such as --network-key-file, but the options take only the value itself.
    private static string? Resembled(IConfigurationSection child, IEnumerable<string> options)
    {
        string letters = string.Concat(child.Key.Where(char.IsLetter)).ToUpperInvariant();
        return options.FirstOrDefault(option => option.ToUpperInvariant() is var upper
            && (NearName.Distance(letters, upper, MaxEdits) <= MaxEdits || letters == $"{upper}FILE"));
    }

    private static string? OptionOfValue(string? value) => NetworkKey.TryParse(value, out _, out _) ? nameof(MeshOptions.NetworkKey)
        : Invitation.TryParse(value, out _, out _) ? nameof(MeshOptions.Invitation)
        : null;

    // The options pattern registers one of these for each binding, but has no public way to read its configuration.
    private static IEnumerable<IConfiguration?> BoundTo(IServiceProvider services, string name) => services
        .GetServices<IOptionsChangeTokenSource<MeshOptions>>().OfType<ConfigurationChangeTokenSource<MeshOptions>>()
        .Where(source => source.Name == name)
        .SelectMany(source => typeof(ConfigurationChangeTokenSource<MeshOptions>).GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(field => field.GetValue(source) as IConfiguration));

    private static IEnumerable<IConfigurationSection> UnknownKeysOf(IEnumerable<IConfiguration> sections) => sections
        .SelectMany(section => section.GetChildren()).Where(child => !string.IsNullOrWhiteSpace(child.Value) && !MeshConfiguration.IsOption(child));

    private static IEnumerable<IConfigurationSection> Descendants(IConfiguration? parent) =>
        parent?.GetChildren().Where(child => child.Value is null).SelectMany(child => Descendants(child).Prepend(child)) ?? [];
}
