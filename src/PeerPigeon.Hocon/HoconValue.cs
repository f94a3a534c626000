using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>One value of a configuration: an object, an array, a string (including numbers and booleans), or null. Immutable.</summary>
public sealed class HoconValue
{
    private readonly object? _content;   // HoconObject, HoconValue[], string or null

    private HoconValue(object? content, int depth, long length)
    {
        _content = content;
        Depth = depth;
        Length = length;
    }

    /// <summary>Parses <paramref name="text"/> and resolves its substitutions from the text itself or from environment variables.</summary>
    /// <returns>The root object.</returns>
    /// <exception cref="HoconParserException">The text is not HOCON, or goes over a limit; the message names line and column.</exception>
    public static HoconValue Parse(string text) => HoconParser.Parse(text);

    /// <summary>Parses a file with LF, CRLF or CR line endings.</summary>
    /// <exception cref="HoconParserException">The file is not HOCON, or not in UTF-8; the message names line and column.</exception>
    internal static HoconValue ParseFile(string path)
    {
        // A multi-line string, such as a shell command, must not depend on the line ends with which the file was saved.
        string text = TextFile.Read(path).Replace("\r\n", "\n", StringComparison.Ordinal);
        return Parse(text.Replace('\r', '\n'));
    }

    internal static HoconValue Null { get; } = new(null, depth: 0, length: 1);

    internal static HoconValue EmptyObject { get; } = Of(HoconObject.Empty);

    /// <summary>The unquoted boolean <c>yes</c>, as distinct from the quoted string.</summary>
    internal static HoconValue Yes { get; } = Of("yes");

    /// <summary><c>no</c> without quotes.</summary>
    internal static HoconValue No { get; } = Of("no");

    /// <summary>Levels below this value; bounded by <see cref="HoconLimits.MaxDepth"/>.</summary>
    internal int Depth { get; }

    /// <summary>UTF-16 units of the keys and texts in this value, plus one per value.</summary>
    internal long Length { get; }

    internal static HoconValue Of(string text) => new(text, depth: 0, text.Length + 1L);

    internal static HoconValue Of(HoconValue[] elements)
    {
        var (depth, length) = (0, 1L);
        foreach (var element in elements)
        {
            depth = Math.Max(depth, element.Depth + 1);
            length = length + element.Length;
        }

        return new(elements, depth, length);
    }

    internal static HoconValue Of(HoconObject items)
    {
        var (depth, length) = (0, 1L);
        foreach (var (key, value) in items.Items)
        {
            depth = Math.Max(depth, value.Depth + 1);
            length = length + key.Length + value.Length;
        }

        return new(items, depth, length);
    }

    /// <summary>True for an object without keys.</summary>
    public bool IsEmpty => _content is HoconObject { Items.Count: 0 };

    /// <summary>True where the value is written with braces.</summary>
    public bool IsObject() => _content is HoconObject;

    /// <summary>True where the value is written with brackets, also for an empty array.</summary>
    public bool IsArray() => _content is HoconValue[];

    /// <summary>True for a text, a number, a boolean and null.</summary>
    public bool IsString() => _content is null or string;

    /// <summary>The object, or null if the value is not an object.</summary>
    public HoconObject? GetObject() => _content as HoconObject;

    /// <summary>The elements; an empty list if the value is not an array.</summary>
    public IList<HoconValue> GetArray() => _content as HoconValue[] ?? [];

    /// <summary>The value of one key of this object; null where it is missing or this is not an object.</summary>
    public HoconValue? GetChildObject(string key) => GetObject()?.GetKey(key);

    /// <summary>The text; null where the value is null, an object or an array.</summary>
    public string? GetString() => _content as string;

    /// <summary>This object as Akka.NET's configuration.</summary>
    /// <exception cref="InvalidOperationException">The value is not an object.</exception>
    public Config ToConfig() =>
        IsObject() ? new(new(AkkaValues.Of(this))) : throw new InvalidOperationException("only an object can be converted to a configuration");

    /// <summary>HOCON text that parses to this value again.</summary>
    public override string ToString() => HoconWriter.Write(this);

    internal HoconValue MergeWith(HoconValue winner) =>
        GetObject() is { } under && winner.GetObject() is { } over ? Of(under.MergeWith(over)) : winner;
}
