using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>A setting that nothing reads.</summary>
/// <param name="Path">Its path, as it was written.</param>
/// <param name="Suggestion">The setting that was probably meant; null if none is similar.</param>
internal sealed record UnknownSetting(string Path, string? Suggestion)
{
    /// <summary>How to correct it.</summary>
    public string Remedy => Suggestion is null ? "docs/reference/settings.md lists them all" : $"did you mean {Suggestion}?";

    /// <summary>The warning. It leaves the value out, which may be a secret.</summary>
    public override string ToString() => $"there is no setting {Path}, so it is ignored; {Remedy}";
}

/// <summary>The settings under <c>peerpigeon</c> that a <c>reference.conf</c> defines. Finds those of a configuration that it does not.</summary>
/// <param name="reference">The defaults.</param>
internal sealed class KnownSettings(Config reference)
{
    public const string Root = "peerpigeon";

    /// <summary>Set by a program that has reported unknown settings itself, with the name of their file.</summary>
    public const string ReportedSetting = "pigeon.unknown-settings-reported";

    private const int MaxTypos = 2;

    private readonly HoconObject _known = AkkaValues.From(reference, Root).GetChildObject(Root)!.GetObject()!;
    private (string Path, string Upper)[]? _paths;

    /// <summary>The unknown settings of a file that is meant for PeerPigeon. Sections that lack the root count as well.</summary>
    public IEnumerable<UnknownSetting> FindUnknown(HoconValue file) => file.GetObject()!.Items
        .SelectMany(item => item.Key == Root ? item.Value.GetObject() is { } settings ? Unknown(Root + ".", settings, _known) : []
            : IsLikeRoot(item.Key) || (IsSection(item.Key) && item.Value.IsObject()) ? Leaves(item.Key, item.Value)
            : [])
        .Select(path => new UnknownSetting(path, Suggest(path)));

    /// <summary>
    /// The unknown settings of an actor system. Its application may have a top-level section such as <c>storage</c>, so a path outside of the root
    /// counts only if it resembles a setting.
    /// </summary>
    public IEnumerable<UnknownSetting> FindUnknown(Config system) => system.HasPath(ReportedSetting)
        ? []
        : system.Root.GetObject().Items.Keys
            .Where(key => IsLikeRoot(key) || IsSection(key))
            .SelectMany(key => FindUnknown(AkkaValues.From(system, key)))
            .Where(unknown => unknown.Suggestion is not null || unknown.Path.StartsWith(Root + ".", StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// The error for a single value in place of a section, as in <c>relay = off</c>; null if there is none. Such a value hides the defaults
    /// of the section, so reading the settings fails at a key that the user never wrote.
    /// </summary>
    public string? FindValueInPlaceOfSection(HoconSettings settings) =>
        settings.GetValue(Root) is { } given ? ValueInPlaceOfSection(Root, given, _known) : null;

    // Only on and off are repeated, because another value may be a secret.
    private static string? ValueInPlaceOfSection(string path, HoconValue given, HoconObject known)
    {
        if (given.GetObject() is { } fields)
        {
            return fields.Items
                .Select(item => known.Items.TryGetValue(item.Key, out HoconValue? expected) && expected.GetObject() is { Items.Count: > 0 } section
                    ? ValueInPlaceOfSection($"{path}.{item.Key}", item.Value, section)
                    : null)
                .FirstOrDefault(error => error is not null);
        }

        return given.GetString() is ("on" or "off" or "true" or "false" or "yes" or "no") and var value && known.Items.ContainsKey("enabled")
            ? $"{path} is a section and cannot be '{value}'; write {path}.enabled = {value}"
            : $"{path} is a section and cannot be a single value; set its keys, such as {path}.{known.Items.Keys.First()} (see docs/reference/settings.md)";
    }

    private static bool IsLikeRoot(string key) => NearName.Distance(key.ToUpperInvariant(), Root.ToUpperInvariant(), MaxTypos) <= MaxTypos;

    // An object that is empty by default has keys that the operator chooses.
    private static IEnumerable<string> Unknown(string prefix, HoconObject given, HoconObject known) => given.Items.SelectMany(item =>
        !known.Items.TryGetValue(item.Key, out HoconValue? expected) ? Leaves($"{prefix}{item.Key}", item.Value)
        : item.Value.GetObject() is not { } fields ? []
        : expected.GetObject() is not { } expectedFields ? Leaves($"{prefix}{item.Key}", item.Value)
        : expectedFields.Items.Count == 0 ? []
        : Unknown($"{prefix}{item.Key}.", fields, expectedFields));

    private static IEnumerable<string> Leaves(string path, HoconValue value) =>
        value.GetObject() is { } fields ? fields.Items.SelectMany(item => Leaves($"{path}.{item.Key}", item.Value)) : [path];

    private bool IsSection(string key) => _known.Items.Any(item => item.Key.Equals(key, StringComparison.OrdinalIgnoreCase) && item.Value.IsObject());

    // The path may have typos or another letter case, and may lack "peerpigeon." or the "hub." after it. A host with a hub and a mesh gets here
    // for each of their defaults, since each knows only its own.
    private string? Suggest(string path)
    {
        string[] readings = [path, $"{Root}.{path}", $"{Root}.hub.{path[(path.IndexOf('.', StringComparison.Ordinal) + 1)..]}"];
        readings = Array.ConvertAll(readings, reading => reading.ToUpperInvariant());
        _paths ??= [.. _known.Items.SelectMany(item => Leaves($"{Root}.{item.Key}", item.Value)).Select(known => (known, known.ToUpperInvariant()))];
        return _paths
            .Select(known => (known.Path, Distance: readings.Min(reading => NearName.Distance(reading, known.Upper, MaxTypos))))
            .Where(known => known.Distance <= MaxTypos)
            .OrderBy(known => known.Distance)
            .Select(known => known.Path)
            .FirstOrDefault();
    }
}
