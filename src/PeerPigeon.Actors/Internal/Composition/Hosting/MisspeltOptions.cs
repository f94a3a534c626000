using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Finds a configuration key that was meant to close a network, but that .NET's binder skips because it is misspelt.</summary>
internal static class MisspeltOptions
{
    private const int MaxEdits = 2;

    /// <summary>Checks the configuration sections of a mesh that is about to start without a key or a roster.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The mesh's name.</param>
    /// <param name="options">Its options.</param>
    /// <param name="usedSecrets">The secrets of all meshes in the host.</param>
    /// <exception cref="ValidationException">There is such a key.</exception>
    public static void Refuse(IServiceProvider services, string name, MeshOptions options, IReadOnlyCollection<string?> usedSecrets)
    {
        foreach (IConfigurationSection child in SectionsOf(services, name, options).SelectMany(section => section.GetChildren()))
        {
            if (!string.IsNullOrWhiteSpace(child.Value) && !usedSecrets.Contains(child.Value, StringComparer.Ordinal)
                && IntendedOption(child, options) is { } option)
                throw new ValidationException($"{child.Path} is not an option, so the mesh would start without it; write {option}, or remove it");
        }
    }

    private static string? IntendedOption(IConfigurationSection child, MeshOptions options)
    {
        string letters = string.Concat(child.Key.Where(char.IsLetter)).ToUpperInvariant();
        string?[] unset =
        [
            nameof(options.NetworkKey),
            nameof(options.Invitation),
            options.NetworkSecret is null ? nameof(options.NetworkSecret) : null,
            options.GivenNetworkName is null ? nameof(options.NetworkName) : null,
            options.GivenAllowGlobalFallback is null ? nameof(options.AllowGlobalFallback) : null,
        ];
        if (MeshConfiguration.IsOption(child))
            return null;
        return Array.Find(unset, option => option is not null && NearName.Distance(letters, option.ToUpperInvariant(), MaxEdits) <= MaxEdits)
            ?? (NetworkKey.TryParse(child.Value, out _, out _) ? nameof(options.NetworkKey)
                : Invitation.TryParse(child.Value, out _, out _) ? nameof(options.Invitation) : null);
    }

    private static IEnumerable<IConfiguration> SectionsOf(IServiceProvider services, string name, MeshOptions options)
    {
        // The options pattern registers one of these for each bound section, but has no public way to read the section.
        IEnumerable<IConfiguration?> bound = services.GetServices<IOptionsChangeTokenSource<MeshOptions>>()
            .OfType<ConfigurationChangeTokenSource<MeshOptions>>().Where(source => source.Name == name)
            .SelectMany(source => typeof(ConfigurationChangeTokenSource<MeshOptions>).GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
                .Select(field => field.GetValue(source) as IConfigurationSection));
        // A delegate that binds a section leaves no trace, but that section usually names the network.
        IEnumerable<IConfiguration> naming = Descendants(services.GetService<IConfiguration>())
            .Where(section => options.GivenNetworkName is { } network && section[nameof(options.NetworkName)] == network);
        return bound.Append(options.Section).OfType<IConfiguration>().Concat(naming);
    }

    private static IEnumerable<IConfigurationSection> Descendants(IConfiguration? parent) =>
        parent?.GetChildren().Where(child => child.Value is null).SelectMany(child => Descendants(child).Prepend(child)) ?? [];
}
