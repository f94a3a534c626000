using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors.Hosting;

/// <summary>A section of .NET configuration, split into <see cref="MeshOptions"/> and the settings that are otherwise HOCON.</summary>
internal sealed class MeshConfiguration
{
    private static readonly string[] OptionNames =
    [
        .. typeof(MeshOptions).GetProperties().Select(option => option.Name)
            .Where(name => name is not (nameof(MeshOptions.HubTokenProvider) or nameof(MeshOptions.Serializer))),
    ];

    private readonly IConfigurationSection _section;
    private readonly IEnumerable<IConfigurationProvider> _sources;

    /// <exception cref="ValidationException">The section is missing.</exception>
    public MeshConfiguration(IConfiguration configuration)
    {
        _section = ConfigurationSettings.SectionOf(configuration);
        _sources = (configuration as IConfigurationRoot)?.Providers ?? [];
        Settings = new(
            _section.GetChildren().Where(child => !IsOption(child) && !ConfigurationSettings.IsHub(child)), MeshSettings.Reference,
            OptionNames.Except([nameof(MeshOptions.NodeType)]));      // it is a setting too, and so is suggested already
    }

    public ConfigurationSettings Settings { get; }

    public static bool IsOption(IConfigurationSection child) => OptionNames.Contains(child.Key, StringComparer.OrdinalIgnoreCase);

    /// <exception cref="ValidationException">A value has the wrong type.</exception>
    public void Bind(MeshOptions options)
    {
        try
        {
            // The binder skips an object where it expects a text, and a key that is skipped would leave the network open.
            if (_section.GetChildren().FirstOrDefault(child => IsOption(child) && !IsCollection(child) && child.GetChildren().Any()) is { } nested)
                throw new ValidationException($"{nested.Path} has keys of its own; give it a single value");
            // Settings may be written with hyphens, but the binder would skip an option in that spelling.
            foreach (IConfigurationSection child in _section.GetChildren().Where(child => !IsOption(child)))
            {
                string letters = string.Concat(child.Key.Where(char.IsLetter));
                if (Array.Find(OptionNames, name => name.Equals(letters, StringComparison.OrdinalIgnoreCase)) is { } option)
                    throw new ValidationException($"{child.Path} is not an option; write {option}");
            }

            IConfigurationSection tags = _section.GetSection(nameof(options.Tags));
            if (!string.IsNullOrEmpty(tags.Value) || tags.GetChildren().Any(tag => tag.Value is null || tag.Key == "0"))
                throw new ValidationException($"{tags.Path} must be an object with a string for each key, such as {{ \"role\": \"edge\" }}");
            // The binder would also accept a number or a list of names.
            IConfigurationSection type = _section.GetSection(nameof(options.NodeType));
            if (!string.IsNullOrEmpty(type.Value) && !Enum.GetNames<NodeType>().Contains(type.Value, StringComparer.OrdinalIgnoreCase))
                throw new ValidationException($"{type.Path} ({type.Value}) must be Member, Server or Leaf");
            _section.Bind(options);
            options.Change(bound => bound with { Section = _section });
            RestoreTags(tags, options.Tags);

            // An empty list has no children, and the binder would take it for a missing one.
            if (_section.GetChildren().FirstOrDefault(child => Is(child, nameof(options.Buckets))) is { } buckets)
                options.Buckets = [.. ConfigurationSettings.ItemsOf(buckets).SelectMany(item => item.Split(',', StringSplitOptions.TrimEntries))];
            if (_section.GetChildren().FirstOrDefault(child => Is(child, nameof(options.SignalingUrls))) is { } hubs)
                options.SignalingUrls = [.. ConfigurationSettings.ItemsOf(hubs).Select(url => new Uri(url, UriKind.RelativeOrAbsolute))];
        }
        catch (Exception error) when (error is InvalidOperationException or UriFormatException)
        {
            throw new ValidationException($"{_section.Path}: {error.Message}", error);
        }
    }

    // Configuration returns a key in the case of any source that has it, and a JSON boolean as "True". An environment variable in capitals
    // overrides the value of a tag, but another source still spells its key.
    private void RestoreTags(IConfigurationSection section, IDictionary<string, string> tags)
    {
        string[] spellings = [.. _sources.SelectMany(source => source.GetChildKeys([], section.Path)).Where(key => key.Any(char.IsLower))];
        foreach (IConfigurationSection tag in section.GetChildren())
        {
            tags.Remove(tag.Key);
            tags[Array.Find(spellings, key => key.Equals(tag.Key, StringComparison.OrdinalIgnoreCase)) ?? tag.Key] =
                tag.Value switch { "True" => "true", "False" => "false", var text => text! };
        }
    }

    private static bool IsCollection(IConfigurationSection child) =>
        Is(child, nameof(MeshOptions.SignalingUrls)) || Is(child, nameof(MeshOptions.Tags)) || Is(child, nameof(MeshOptions.Buckets));

    private static bool Is(IConfigurationSection child, string option) => child.Key.Equals(option, StringComparison.OrdinalIgnoreCase);
}
