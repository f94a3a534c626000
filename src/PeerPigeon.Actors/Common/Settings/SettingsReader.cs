using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors.Common;

/// <summary>Reads <c>peerpigeon.*</c>; a value that cannot be used is an error that names path, value and bound.</summary>
internal sealed class SettingsReader
{
    private const string Section = "peerpigeon";
    private const string Root = Section + ".";

    // Every mesh of a process reads the same configuration, and a simulated world has hundreds.
    private static readonly ConditionalWeakTable<Config, SettingsReader> Known = [];

    private readonly HoconSettings _settings;

    private SettingsReader(Config root) =>
        _settings = HoconSettings.Of(ReferenceEquals(root, MeshSettings.Reference) ? root : root.WithFallback(MeshSettings.Reference), Section);

    /// <summary>The settings of a configuration; missing values come from <see cref="MeshSettings.Reference"/>.</summary>
    public static SettingsReader Of(Config root) => Known.GetValue(root, static config => new(config));

    /// <summary>Runs a parser. If it fails while a section is set to a single value, the error names that section.</summary>
    public T Parse<T>(Func<SettingsReader, T> parse)
    {
        try
        {
            return parse(this);
        }
        catch (ConfigurationException symptom) when (UnknownSettings.Known.FindValueInPlaceOfSection(_settings) is { } cause)
        {
            throw new ConfigurationException(cause, symptom);
        }
    }

    public TimeSpan Time(string path)
    {
        TimeSpan value = _settings.GetTimeSpan(Root + path);
        return value > TimeSpan.Zero && value <= TimeSpan.FromDays(7)
            ? value
            : throw new ConfigurationException($"{Root}{path} ({_settings.GetString(Root + path)}) must be more than 0 and at most 7 days");
    }

    public TimeSpan Days(string path, int min, int max)
    {
        TimeSpan value = _settings.GetTimeSpan(Root + path);
        return value >= TimeSpan.FromDays(min) && value <= TimeSpan.FromDays(max)
            ? value
            : throw new ConfigurationException($"{Root}{path} ({_settings.GetString(Root + path)}) must be from {min} to {max} days");
    }

    public TimeSpan TimeOrZero(string path)
    {
        TimeSpan value = _settings.GetTimeSpan(Root + path);
        return value >= TimeSpan.Zero && value <= TimeSpan.FromDays(7)
            ? value
            : throw new ConfigurationException($"{Root}{path} ({_settings.GetString(Root + path)}) must be from 0 to 7 days");
    }

    public int Count(string path, int min, int max)
    {
        int value = _settings.GetInt(Root + path);
        return value >= min && value <= max
            ? value
            : throw new ConfigurationException($"{Root}{path} ({value}) must be from {min} to {max}");
    }

    public double Number(string path, double min, double max)
    {
        double value = _settings.GetDouble(Root + path);
        return value >= min && value <= max
            ? value
            : throw new ConfigurationException($"{Root}{path} ({_settings.GetString(Root + path)}) must be from {min} to {max}");
    }

    public long Size(string path, long min, long max)
    {
        long value = _settings.GetByteSize(Root + path) ?? 0;
        return value >= min && value <= max
            ? value
            : throw new ConfigurationException($"{Root}{path} ({_settings.GetString(Root + path)}) must be from {min} to {max} bytes");
    }

    /// <summary>Parses a size from <see cref="Entries"/>.</summary>
    public static long SizeOf(string path, string text, long min, long max) =>
        HoconUnits.ByteSize(HoconValue.Of(text), Root + path) is { } value && value >= min && value <= max
            ? value
            : throw new ConfigurationException($"{Root}{path} ({text}) must be from {min} to {max} bytes");

    public ImmutableArray<Uri> Urls(string path) =>
    [
        .. _settings.GetStringList(Root + path).Select(text => Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            ? url
            : throw new ConfigurationException($"{Root}{path} holds '{text}', which is not an absolute URL")),
    ];

    public string Text(string path) => _settings.GetString(Root + path) ?? "";

    public ImmutableArray<string> Texts(string path) => [.. _settings.GetStringList(Root + path)];

    /// <summary>One of the names of an enumeration, in lower case.</summary>
    public T OneOf<T>(string path) where T : struct, Enum
    {
        string value = _settings.GetString(Root + path) ?? "";
        return Array.Find(Enum.GetNames<T>(), name => name.Equals(value, StringComparison.OrdinalIgnoreCase)) is { } found
            ? Enum.Parse<T>(found)
            : throw new ConfigurationException(
                $"{Root}{path} ({value}) must be one of {string.Join(", ", Enum.GetNames<T>().Select(name => name.ToLowerInvariant()))}");
    }

    /// <summary>The fields of an object whose keys are chosen by the operator.</summary>
    public IEnumerable<(string Name, string Value)> Entries(string path) =>
        _settings.GetValue(Root + path)?.GetObject()?.Items.Select(entry => (entry.Key, entry.Value.GetString() ?? "")) ?? [];

    public bool Switch(string path) => _settings.GetBoolean(Root + path);

    public static void AtLeast(string path, TimeSpan value, string boundName, TimeSpan bound)
    {
        if (value < bound)
            throw new ConfigurationException($"{Root}{path} ({value}) must be at least {boundName} ({bound})");
    }
}
