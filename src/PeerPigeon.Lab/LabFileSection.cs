using System.Collections.Immutable;
using System.Globalization;
using Akka.Configuration;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>Reads and validates the fields of one HOCON object in a lab file. Errors name the file, the field, its value and its bounds.</summary>
/// <param name="file">The file name, for error messages.</param>
/// <param name="path">The object's path in the file.</param>
internal sealed class LabFileSection(string file, string path, HoconValue value)
{
    private readonly HoconObject _object = value.GetObject() ?? throw Fault(file, path, "is not an object; write it with braces");

    public IEnumerable<string> Names => _object.Items.Keys;

    public IEnumerable<(string Name, LabFileSection Fields)> Objects(string name) => At(name) is not { } all ? [] :
        new LabFileSection(file, PathOf(name), all)._object.Items.Select(
            item => (item.Key, new LabFileSection(file, $"{PathOf(name)}.{item.Key}", item.Value)));

    public IEnumerable<LabFileSection> List(string name) => At(name) is not { } all ? []
        : all.IsArray() ? all.GetArray().Select((item, index) => new LabFileSection(file, $"{PathOf(name)}[{index + 1}]", item))
        : throw Fault(name, "is not a list; write it with brackets");

    public bool Has(string name) => At(name) is not null;

    /// <summary>Rejects unknown fields, which are usually typos.</summary>
    public void RejectUnknown(params IEnumerable<string> known)
    {
        if (Names.FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal)) is { } unknown)
            throw Unknown(unknown, known);
    }

    public CliException Unknown(string name, IEnumerable<string> known) => Fault(name, $"is unknown; {Suggest(name, known)}");

    /// <summary>The error for a field whose value is not one of the known values.</summary>
    public CliException UnknownValue(string name, string value, IEnumerable<string> known) =>
        Fault(name, $"'{Printable.Input(value)}' is unknown; {Suggest(value, known)}");

    public string Text(string name) => At(name)?.GetString() is { Length: > 0 } text ? text : throw Fault(name, "is missing, empty or not a string");

    public string? OptionalText(string name) => Has(name) ? Text(name) : null;

    /// <summary>Reads a shell command.</summary>
    public string Command(string name) =>
        At(name)?.GetString() is not { } text || string.IsNullOrWhiteSpace(text) || text.Contains('\0', StringComparison.Ordinal)
            ? throw Fault(name, "must be a shell command in quotes, such as \"dotnet Shop.dll\"")
        : OperatingSystem.IsWindows() && text.Trim().Contains('\n', StringComparison.Ordinal)
            ? throw Fault(name, "has several lines, and cmd.exe runs only the first; join them with &&, or move them to a script")
        : text.Trim();

    public LabFileSection? Section(string name) => At(name) is { } found ? new(file, PathOf(name), found) : null;

    /// <summary>Reads all fields as environment variables. A shell would drop a variable whose name is not an identifier.</summary>
    public IEnumerable<KeyValuePair<string, string>> Variables() => Names.Select(name =>
        name is [] or [>= '0' and <= '9', ..] || !name.All(character => char.IsAsciiLetterOrDigit(character) || character == '_')
            ? throw Fault(name, "is not the name of a variable: use letters, digits and _, and __ between the parts of a configuration key")
        : At(name)?.GetString() is { } text && !text.Contains('\0', StringComparison.Ordinal) ? KeyValuePair.Create(name, text)
        : throw Fault(name, $"must be a single value without NUL; write a nested key as {name}__KEY"));

    /// <summary>The value that a required field selects by name.</summary>
    public T Choice<T>(string name, ImmutableArray<(string Name, T Value)> choices)
    {
        string[] known = [.. choices.Select(choice => choice.Name)];
        if (At(name)?.GetString() is not { } given)
            throw Fault(name, $"{(Has(name) ? "is not a single value" : "is missing")}; write one of {string.Join(", ", known)}");
        return Array.IndexOf(known, given) is >= 0 and var index
            ? choices[index].Value
            : throw Fault(name, $"'{Printable.Input(given)}' is unknown; write one of {string.Join(", ", known)}");
    }

    /// <summary>Reads a string or a list of strings.</summary>
    public ImmutableArray<string> Texts(string name)
    {
        HoconValue? found = At(name);
        string?[] texts = found is null ? [] : found.IsArray() ? [.. found.GetArray().Select(item => item.GetString())] : [found.GetString()];
        return texts.Length > 0 && texts.All(text => !string.IsNullOrEmpty(text))
            ? [.. texts!]
            : throw Fault(name, "must be a name, or a list of names");
    }

    public NetworkName Network(string name, NetworkName whenAbsent)
    {
        if (!Has(name))
            return whenAbsent;
        return NetworkName.TryParse(Text(name), out NetworkName network, out string? error) ? network : throw Fault(name, error);
    }

    public bool Flag(string name) => Read(fields => fields.GetBoolean(name));

    public int Number(string name, int whenAbsent, int least, int most) => !Has(name) ? whenAbsent
        : int.TryParse(Format(name), NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= least && number <= most ? number
        : throw Fault(name, $"'{Printable.Input(Format(name))}' must be a whole number from {least} to {most}");

    public TimeSpan Time(string name, TimeSpan whenAbsent, TimeSpan least, TimeSpan most)
    {
        // HOCON would take a bare number for milliseconds.
        if (decimal.TryParse(Format(name), NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) && number != 0)
            throw Fault(name, $"'{Printable.Input(Format(name))}' has no unit; write it with one, such as ms, s or minutes");
        TimeSpan time = Read(fields => fields.GetTimeSpan(name, whenAbsent, allowInfinite: false));
        return time >= least && time <= most
            ? time
            : throw Fault(name, $"'{Printable.Input(Format(name))}' must be from {Format(least)} to {Format(most)}");
    }

    /// <summary>A share, 0 to 1, written as <c>1 %</c>.</summary>
    public double Percent(string name)
    {
        string text = Has(name) ? Format(name) : "0 %";
        return text.EndsWith('%')
            && double.TryParse(text[..^1].Trim(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double share)
            && share is >= 0 and <= 100
            ? share / 100
            : throw Fault(name, $"'{Printable.Input(text)}' must be from 0 % to 100 %, including the % sign");
    }

    public HoconValue? Settings(string name) => At(name) is not { } found ? null
        : found.IsObject() ? found : throw Fault(name, "is not an object; write settings with braces");

    /// <summary>A field's value as one line of text. An object shows only its names, because its values may be secrets.</summary>
    public string Format(string name) => At(name) is { } found && found.IsArray()
        ? string.Join(", ", found.GetArray().Select(item => item.GetString()))
        : At(name)?.GetObject() is { } fields ? string.Join(", ", fields.Items.Keys)
        : At(name)?.GetString() ?? "";

    public CliException Fault(string what) => Fault(file, path, what);

    public CliException Fault(string name, string what) => Fault(file, PathOf(name), what);

    public static CliException Fault(string file, string path, string what) =>
        new(
            ExitCodes.UsageError,
            Printable.Of($"pigeon lab: {Printable.Input(file)}: {path}{(path.Length > 0 ? " " : "")}{what} (see pigeon lab --help)"));

    private static string Suggest(string name, IEnumerable<string> known) =>
        NearName.Of(name, known) is { } near ? $"did you mean {near}?" : $"use one of {string.Join(", ", known)}";

    private static string Format(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###} s");

    private HoconValue? At(string name) => _object.GetKey(name);

    private string PathOf(string name) => $"{path}.{name}";

    private T Read<T>(Func<HoconSettings, T> read)
    {
        try
        {
            return read(new(value));
        }
        catch (ConfigurationException refused)
        {
            throw Fault(refused.Message);
        }
    }
}
