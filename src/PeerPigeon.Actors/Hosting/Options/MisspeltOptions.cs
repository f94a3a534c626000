using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Finds a configuration key that was meant to close a network, but that .NET's binder skips because it is misspelt.</summary>
internal static class MisspeltOptions
{
    private const int MaxEdits = 2;

    private static readonly string[] Secrets = [nameof(MeshOptions.NetworkKey), nameof(MeshOptions.NetworkSecret)];

    /// <summary>Checks the configuration sections of a mesh that is about to start without a key or a roster.</summary>
    /// <param name="usedSecrets">The secrets of all meshes in the host.</param>
    /// <returns>Warnings about the keys that may as well be the application's own.</returns>
    /// <exception cref="ValidationException">A key was evidently meant for the mesh.</exception>
    public static string[] Check(IServiceProvider services, string name, PeerOptions options, IReadOnlyCollection<string?> usedSecrets)
    {
        IConfiguration[] bound = [.. BoundTo(services, name).Append(options.Section).OfType<IConfiguration>()];
        foreach (IConfigurationSection child in UnknownKeysOf(bound.OfType<IConfigurationSection>()))
        {
            if (Resembled(child, UnsetOf(options)) is { } option && MayHold(child, option))
                throw Refusal(child, option);
        }

        List<string> warnings = [];

        // A delegate that binds a section leaves no trace, but that section usually names the network.
        IEnumerable<IConfiguration> naming = Descendants(services.GetService<IConfiguration>())
            .Where(section => options.NetworkName is { } network && section[nameof(options.NetworkName)] == network);
        foreach (IConfigurationSection child in UnknownKeysOf(bound.OfType<IConfigurationSection>().Concat(naming)))
            CheckValue(child, Resembled(child, UnsetOf(options)));

        // BindConfiguration reveals only the root. Any section may then be the bound one, so only secrets that no mesh uses count.
        IEnumerable<IConfiguration> all = bound.OfType<IConfigurationRoot>().SelectMany(root => Descendants(root).Prepend<IConfiguration>(root));
        foreach (IConfigurationSection child in UnknownKeysOf(all))
        {
            if (!usedSecrets.Contains(child.Value, StringComparer.Ordinal))
                CheckValue(child, Resembled(child, UnsetOf(options).Intersect(Secrets, StringComparer.Ordinal)));
        }

        return [.. warnings.Distinct(StringComparer.Ordinal)];

        void CheckValue(IConfigurationSection child, string? resembled)
        {
            bool isUnused = !usedSecrets.Contains(child.Value, StringComparer.Ordinal);
            if (OptionOfValue(child.Value) is { } option && (isUnused || resembled is not null))
                throw Refusal(child, option);
            if (resembled is not null)
                warnings.Add($"{child.Path} is not an option, so the mesh starts without it; if it is meant for the mesh, write {resembled}");
        }
    }

    /// <summary>Logs the result of <see cref="Check"/>.</summary>
    public static void Warn(ActorSystem system, string[] warnings)
    {
        foreach (string warning in warnings)
            MeshLog.SettingUnknown.To(Logging.GetLogger(system, typeof(UnknownSettings)), warning);
    }

    // A bound section with another name than ours can also have the application's settings, such as Invitations or NetworkFee.
    // Keys and invitations are recognized by their values there.
    private static bool MayHold(IConfigurationSection child, string option) => option switch
    {
        _ when child.Path.Equals($"PeerPigeon:{child.Key}", StringComparison.OrdinalIgnoreCase) => true,
        nameof(MeshOptions.Invitation) => false,
        nameof(MeshOptions.NetworkKey) => child.Key.EndsWith("File", StringComparison.OrdinalIgnoreCase),
        _ => bool.TryParse(child.Value, out _) == (typeof(MeshOptions).GetProperty(option)!.PropertyType == typeof(bool)),
    };

    private static ValidationException Refusal(IConfigurationSection child, string option) =>
        new($"{child.Path} is not an option, so the mesh would start without it; write {option}, or remove it");

    private static IEnumerable<string> UnsetOf(PeerOptions options) => new[]
    {
        nameof(options.NetworkKey),
        nameof(options.Invitation),
        nameof(options.RequireManagedNetwork),
        options.NetworkSecret is null ? nameof(options.NetworkSecret) : null,
        options.NetworkName is null ? nameof(options.NetworkName) : null,
        options.AllowGlobalFallback is null ? nameof(options.AllowGlobalFallback) : null,
    }.OfType<string>();

    // The program's flags, such as --network-key-file and --require-managed, are easily taken for the names of options.
    private static string? Resembled(IConfigurationSection child, IEnumerable<string> options)
    {
        string letters = string.Concat(child.Key.Where(char.IsLetter)).ToUpperInvariant();
        if (letters == "REQUIREMANAGED")
            letters += "NETWORK";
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
