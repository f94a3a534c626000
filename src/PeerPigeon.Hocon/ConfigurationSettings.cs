using System.ComponentModel.DataAnnotations;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>
/// Converts a section of .NET configuration to the settings under <c>peerpigeon</c>. Keys match regardless of case and hyphens, because
/// <c>appsettings.json</c> uses PascalCase and shells allow no hyphen in the name of a variable.
/// </summary>
internal sealed class ConfigurationSettings
{
    /// <summary>The section that is used when a host passes its whole configuration.</summary>
    public const string DefaultSection = "PeerPigeon";

    /// <summary>The child of that section that has the hub's settings.</summary>
    public const string HubKey = "Hub";

    private readonly List<UnknownSetting> _unknown = [];

    /// <param name="children">The keys to convert.</param>
    /// <param name="reference">The defaults, which define the names and shapes of the settings.</param>
    /// <param name="otherKeys">Keys beside <paramref name="children"/> that the caller reads itself; suggested for a misspelt key.</param>
    public ConfigurationSettings(IEnumerable<IConfigurationSection> children, Config reference, IEnumerable<string> otherKeys)
    {
        HoconObject known = AkkaValues.From(reference, KnownSettings.Root).GetChildObject(KnownSettings.Root)!.GetObject()!;
        Config = HoconValue.Of(new HoconObject(new() { [KnownSettings.Root] = ObjectOf(children, known, otherKeys) })).ToConfig();
    }

    public Config Config { get; }

    /// <summary>The keys that match no setting, by their configuration path. They are not in <see cref="Config"/>.</summary>
    public IReadOnlyList<UnknownSetting> Unknown => _unknown;

    /// <summary>The section itself, or <see cref="DefaultSection"/> of a whole configuration.</summary>
    /// <exception cref="ValidationException">It is missing. Defaults in its place would turn a private network into the global one.</exception>
    public static IConfigurationSection SectionOf(IConfiguration configuration)
    {
        IConfigurationSection section = configuration as IConfigurationSection ?? configuration.GetSection(DefaultSection);
        return section.GetChildren().Any()
            ? section
            : throw new ValidationException(
                $"the configuration section '{section.Path}' is missing or empty; add it to appsettings.json or the environment, or pass the section that has the settings");
    }

    public static bool IsHub(IConfigurationSection child) =>
        child.Key.Equals(HubKey, StringComparison.OrdinalIgnoreCase) && child.GetChildren().Any();

    /// <summary>The items of a list. A single value is a list of one, which lets one variable replace a list from a file.</summary>
    public static IEnumerable<string> ItemsOf(IConfigurationSection list) =>
        list.Value is { Length: > 0 } single ? [single] : list.GetChildren().Select(item => item.Value).OfType<string>();

    private static string PascalCase(string key) =>
        string.Concat(key.Split('-', StringSplitOptions.RemoveEmptyEntries).Select(word => char.ToUpperInvariant(word[0]) + word[1..]));

    private static string Normalize(string key) => key.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant();

    private HoconValue ObjectOf(IEnumerable<IConfigurationSection> children, HoconObject known, IEnumerable<string> otherKeys)
    {
        OrderedDictionary<string, HoconValue> fields = [];
        foreach (IConfigurationSection child in children)
        {
            if (known.Items.Keys.FirstOrDefault(key => Normalize(key) == Normalize(child.Key)) is not { } name)
                AddUnknown(child, known.Items.Keys.Select(PascalCase).Concat(otherKeys));
            else if (ValueOf(child, known.Items[name]) is { } value)
                fields[name] = fields.TryGetValue(name, out HoconValue? earlier) ? earlier.MergeWith(value) : value;
        }

        return HoconValue.Of(new HoconObject(fields));
    }

    private HoconValue? ValueOf(IConfigurationSection section, HoconValue expected)
    {
        if (expected.IsArray())
            return section.Exists() ? HoconValue.Of([.. ItemsOf(section).Select(HoconValue.Of)]) : null;
        if (expected.GetObject() is not { } known)
        {
            foreach (IConfigurationSection child in section.GetChildren())
                AddUnknown(child, []);
            // The JSON provider writes "True" and "False".
            return section.Value is not { } text ? null : HoconValue.Of(text switch { "True" => "true", "False" => "false", _ => text });
        }

        if (section.Value is { Length: > 0 })
            AddUnknown(section, []);
        // An object that is empty by default has keys that the operator chooses.
        return known.Items.Count > 0
            ? ObjectOf(section.GetChildren(), known, [])
            : HoconValue.Of(new HoconObject(new(
                section.GetChildren().Select(entry => KeyValuePair.Create(entry.Key, HoconValue.Of(entry.Value ?? ""))))));
    }

    private void AddUnknown(IConfigurationSection section, IEnumerable<string> candidates)
    {
        Dictionary<string, string> byNormalized = candidates.ToDictionary(Normalize, StringComparer.Ordinal);
        string? near = NearName.Of(Normalize(section.Key), byNormalized.Keys);
        _unknown.Add(new(section.Path, near is null ? null : section.Path[..^section.Key.Length] + byNormalized[near]));
    }
}
