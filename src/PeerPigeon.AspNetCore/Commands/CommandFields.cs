using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Typed access to the fields of a JSON command. A missing or invalid field throws an error that names it.</summary>
internal sealed class CommandFields
{
    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = 64, AllowDuplicateProperties = false };

    private readonly OrderedDictionary<string, RawJson> _object;
    private readonly IPeerPigeonMesh? _mesh;

    private CommandFields(OrderedDictionary<string, RawJson> json, IPeerPigeonMesh? mesh = null)
    {
        _object = json;
        _mesh = mesh;
    }

    /// <summary>The names of all fields.</summary>
    public IEnumerable<string> Names => _object.Keys;

    /// <summary>The same fields, accepting the name of a member of the mesh in place of its id.</summary>
    public CommandFields WithNamesOf(IPeerPigeonMesh mesh) => new(_object, mesh);

    public void Set(string name, string value) => _object[name] = RawJson.FromString(value);

    /// <summary>Whether the field is present and not null.</summary>
    public bool Has(string name) => _object.TryGetValue(name, out RawJson value) && value.Kind != RawJsonKind.Null;

    /// <summary>The raw JSON text of a field; null when absent.</summary>
    public string? RawText(string name) => _object.TryGetValue(name, out RawJson value) ? value.ToString() : null;

    /// <summary>Wraps an already parsed object.</summary>
    public static CommandFields Of(JObject fields) => Read(Encoding.UTF8.GetBytes(JsonText.Of(fields)), "command");

    /// <summary>Reads an object.</summary>
    /// <param name="utf8">The JSON text.</param>
    /// <param name="what">Its name in error messages: line, body.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static CommandFields Read(ReadOnlyMemory<byte> utf8, string what)
    {
        if (!Utf8.IsValid(utf8.Span))
            throw Bad($"the {what} is not UTF-8; send one JSON object in UTF-8");
        RawJson? json = PayloadReader.TryParse(utf8);
        if (json is { Kind: RawJsonKind.Object } plain && !JsonChildren.Any(plain, MayHaveBadName))
            return new(JsonChildren.FieldsOf(plain));
        try
        {
            // A document takes several times the size of its text, so it only decides doubtful cases and words the errors.
            using JsonDocument document = JsonDocument.Parse(utf8, Strict);
            return json is { Kind: RawJsonKind.Object } valid
                ? new(JsonChildren.FieldsOf(valid))
                : throw Bad($"the {what} is {Article(document.RootElement.ValueKind)}; send one JSON object");
        }
        catch (JsonException refused)
        {
            throw Bad($"the {what} is not JSON: {Printable.Of(Brief(refused))}; send one JSON object");
        }
        catch (InvalidOperationException)
        {
            throw Bad($"the {what} has a name with an unpaired surrogate; send one JSON object whose names are text");
        }
    }

    /// <summary>A required string.</summary>
    public string Text(string name) => OptionalText(name) ?? throw Missing(name, "a string");

    /// <summary>A string, or null when the field is absent or null.</summary>
    public string? OptionalText(string name)
    {
        if (!TryGet(name, out JToken? value))
            return null;
        return value.Type == JTokenType.String ? (string?)value : throw Wrong(name, value, "a string");
    }

    /// <summary>A required boolean.</summary>
    public bool Flag(string name)
    {
        if (!TryGet(name, out JToken? value))
            throw Missing(name, "true or false");
        return value.Type == JTokenType.Boolean ? (bool)value : throw Wrong(name, value, "true or false");
    }

    /// <summary>True or false; false when the field is absent or null.</summary>
    public bool OptionalFlag(string name) => TryGet(name, out _) && Flag(name);

    /// <summary>A required whole number within bounds.</summary>
    public long Number(string name, long min, long max) =>
        OptionalNumber(name, min, max) ?? throw Missing(name, $"a whole number from {min} to {max}");

    /// <summary>A whole number within bounds, or null when the field is absent or null.</summary>
    public long? OptionalNumber(string name, long min, long max)
    {
        if (!TryGet(name, out JToken? value))
            return null;
        return value.Type == JTokenType.Integer && long.TryParse(JsonText.Of(value), System.Globalization.NumberStyles.AllowLeadingSign,
            System.Globalization.CultureInfo.InvariantCulture, out long number) && number >= min && number <= max
            ? number
            : throw Wrong(name, value, $"a whole number from {min} to {max}");
    }

    /// <summary>A required list of strings.</summary>
    public string[] Texts(string name) => OptionalTexts(name) ?? throw Missing(name, "a list of strings, which may be empty");

    /// <summary>An array of strings, or one comma-separated string; null when the field is absent or null.</summary>
    public string[]? OptionalTexts(string name)
    {
        if (!TryGet(name, out JToken? value))
            return null;
        if (value.Type == JTokenType.String)
            return ((string)value!).Split(',', StringSplitOptions.TrimEntries);
        return value is JArray array && array.All(item => item.Type == JTokenType.String)
            ? [.. array.Select(item => (string)item!)]
            : throw Wrong(name, value, "an array of strings, or one comma-separated string");
    }

    /// <summary>An object whose values are strings; null when the field is absent or null.</summary>
    public Dictionary<string, string>? OptionalTextMap(string name)
    {
        if (!TryGet(name, out JToken? value))
            return null;
        return value is JObject map && map.PropertyValues().All(item => item.Type == JTokenType.String)
            ? map.Properties().ToDictionary(entry => entry.Name, entry => (string)entry.Value!, StringComparer.Ordinal)
            : throw Wrong(name, value, "an object with a string for each name");
    }

    /// <summary>A required JSON value of any type, including null.</summary>
    public JToken Value(string name) => Find(name)?.ToToken() ?? throw Missing(name, "a JSON value");

    /// <summary>Like <see cref="Value"/>, for an application's value that is only passed to the mesh. It builds no tree.</summary>
    public JToken Content(string name) => RawTokens.Of(Find(name) ?? throw Missing(name, "a JSON value"));

    /// <summary>A required peer id or member name.</summary>
    public PeerId Peer(string name)
    {
        string text = Text(name);
        return FindPeer(text)
            ?? throw new MeshException(MeshErrors.BadPeerId, $"{BadPeer(text).Message}, or the name of a current member of the home network");
    }

    /// <summary>Resolves a peer id or member name, or returns null.</summary>
    public PeerId? FindPeer(string text) => PeerId.TryParse(text, out PeerId id) ? id : _mesh?.FindPeer(text);

    /// <summary>A peer id, or null when the field is absent or null.</summary>
    public PeerId? OptionalPeer(string name) => OptionalText(name) is null ? null : Peer(name);

    /// <summary>Required bytes, in base64.</summary>
    public byte[] Bytes(string name)
    {
        string text = Text(name);
        Span<byte> buffer = new byte[(text.Length / 4 * 3) + 3];
        return Convert.TryFromBase64String(text, buffer, out int length)
            ? buffer[..length].ToArray()
            : throw Bad($"'{name}' of {text.Length} characters is not base64");
    }

    internal static MeshException BadPeer(string text) => new(
        MeshErrors.BadPeerId, $"peer id '{Printable.Brief(text)}' of {text.Length} characters must be {PeerId.TextLength} hexadecimal characters");

    private static MeshException Bad(string message) => new(MeshErrors.BadCommand, message);

    public static MeshException Missing(string name, string wanted) => Bad($"'{name}' is missing; it must be {wanted}");

    private static MeshException Wrong(string name, JToken value, string wanted) =>
        Bad($"'{name}' is {Printable.Brief(JsonText.Of(value))}; it must be {wanted}");

    private static string Article(JsonValueKind kind) => kind switch
    {
        JsonValueKind.Array => "an array",
        JsonValueKind.String => "a string",
        JsonValueKind.Number => "a number",
        JsonValueKind.True or JsonValueKind.False => "a boolean",
        _ => "null",
    };

    // Keep the parser's first sentence and the byte position. The line number is always 0.
    private static string Brief(JsonException refused) =>
        $"{refused.Message.Split(". ", 2)[0].TrimEnd('.')}, at byte {refused.BytePositionInLine ?? 0}";

    private bool TryGet(string name, [NotNullWhen(true)] out JToken? value)
    {
        value = Find(name)?.ToToken();
        return value is { Type: not JTokenType.Null };
    }

    // A name may be repeated, or have an unpaired surrogate.
    private static bool MayHaveBadName(RawJson name, RawJson value) =>
        JsonChildren.MayRepeatName(value) || name.Utf8.Span.IndexOf("\\ud"u8) >= 0 || name.Utf8.Span.IndexOf("\\uD"u8) >= 0;

    private RawJson? Find(string name)
    {
        if (!_object.TryGetValue(name, out RawJson value))
            return null;
        try
        {
            return value.Kind == RawJsonKind.String ? value : JsonText.Validate(value.Utf8);
        }
        catch (FormatException refused)
        {
            throw new MeshException(MeshErrors.BadContent, $"'{name}' cannot be used: {refused.Message}");
        }
    }
}
