using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using JsonReader = Newtonsoft.Json.JsonReader;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Feeds validated UTF-8 to Newtonsoft.Json. A value is decoded only when it is asked for, so that converters see a number's digits, and text that
/// looks like a date stays text.
/// </summary>
internal sealed class PayloadReader(RawJson json) : JsonReader
{
    private static readonly SearchValues<byte> ScalarEnds = SearchValues.Create(",]} \t\r\n"u8);

    private int _start, _end;
    private bool _isEscaped, _isEncoded;

    /// <summary>The text of the current token.</summary>
    public ReadOnlySpan<byte> Literal => json.Utf8.Span[_start.._end];

    public override object? Value => _isEncoded ? Decode() : base.Value;

    public override Type? ValueType => Value?.GetType();

    /// <exception cref="JsonReaderException">The bytes are not one JSON value.</exception>
    public static RawJson Parse(ReadOnlyMemory<byte> payload) => TryParse(payload) ?? throw new JsonReaderException(
        payload.IsEmpty ? "the payload is empty" : $"it is not JSON in UTF-8, or is nested deeper than {ProtocolLimits.DeepestNesting} levels");

    /// <summary>Validates a value of any size, because each API has its own limit.</summary>
    /// <returns>Null if the bytes are not one JSON value.</returns>
    public static RawJson? TryParse(ReadOnlyMemory<byte> payload)
    {
        var scanner = new JsonScanner(payload.Span, ProtocolLimits.DeepestNesting);
        return Utf8.IsValid(payload.Span) && scanner.TryValue(depth: 0, out JsonSlice value) && scanner.AtEnd()
            ? new(payload.Slice(value.Start, value.Length))
            : null;
    }

    /// <summary>Consumes the value at which a reader stands. An application's converter may have passed a reader of another kind.</summary>
    public static RawJson ReadJson(JsonReader reader) => reader is PayloadReader own ? own.ReadJson() : RawJson.From(JToken.Load(reader));

    public override bool Read()
    {
        ReadOnlySpan<byte> utf8 = json.Utf8.Span;
        _isEncoded = false;
        _start = _end;
        while (_start < utf8.Length && utf8[_start] is <= (byte)' ' or (byte)',' or (byte)':')
            _start++;
        if (_start == utf8.Length)
        {
            SetToken(JsonToken.None);
            return false;
        }

        _end = _start + 1;
        switch (utf8[_start])
        {
            case (byte)'{': SetToken(JsonToken.StartObject); break;
            case (byte)'[': SetToken(JsonToken.StartArray); break;
            case (byte)'}': SetToken(JsonToken.EndObject); break;
            case (byte)']': SetToken(JsonToken.EndArray); break;
            case (byte)'"': ReadString(utf8); break;
            default: ReadScalar(utf8); break;
        }

        return true;
    }

    public override byte[]? ReadAsBytes() =>
        TryPeekString(out Utf8JsonReader next) && next.TryGetBytesFromBase64(out byte[]? bytes) ? Take(JsonToken.Bytes, bytes) : base.ReadAsBytes();

    public override DateTime? ReadAsDateTime() =>
        TryPeekString(out Utf8JsonReader next) && next.TryGetDateTime(out DateTime time) ? Take(JsonToken.Date, time) : base.ReadAsDateTime();

    public override DateTimeOffset? ReadAsDateTimeOffset() => TryPeekString(out Utf8JsonReader next) && next.TryGetDateTimeOffset(out var time)
        ? Take(JsonToken.Date, time)
        : base.ReadAsDateTimeOffset();

    public override string? ReadAsString()
    {
        if (!Read() || TokenType is JsonToken.Null or JsonToken.EndArray)
            return null;
        if (TokenType is JsonToken.StartObject or JsonToken.StartArray)
            throw new JsonReaderException($"'{Path}' is an object or an array, and not a string");
        string text = TokenType == JsonToken.String ? (string)Value! : System.Text.Encoding.ASCII.GetString(Literal);
        Replace(JsonToken.String, text);
        return text;
    }

    // The text is valid, so a string ends at the first quote that is not escaped.
    private void ReadString(ReadOnlySpan<byte> utf8)
    {
        _isEscaped = false;
        _end += utf8[_end..].IndexOfAny((byte)'"', (byte)'\\');
        while (utf8[_end] == '\\')
        {
            _isEscaped = true;
            _end += 2 + utf8[(_end + 2)..].IndexOfAny((byte)'"', (byte)'\\');
        }

        int next = ++_end;
        while (next < utf8.Length && utf8[next] <= ' ')
            next++;
        if (next < utf8.Length && utf8[next] == ':')
        {
            SetToken(JsonToken.PropertyName, JsonUnescaper.ToText(utf8[(_start + 1)..(_end - 1)], _isEscaped));
            return;
        }

        SetToken(JsonToken.String);
        _isEncoded = true;
    }

    private void ReadScalar(ReadOnlySpan<byte> utf8)
    {
        _end = utf8[_start..].IndexOfAny(ScalarEnds) is >= 0 and var length ? _start + length : utf8.Length;
        RawJsonKind kind = JsonScanner.KindOf(utf8[_start]);
        switch (kind)
        {
            case RawJsonKind.Number:
                SetToken(utf8[_start.._end].ContainsAny(".eE"u8) ? JsonToken.Float : JsonToken.Integer);
                _isEncoded = true;
                break;
            case RawJsonKind.Null:
                SetToken(JsonToken.Null);
                break;
            default:
                SetToken(JsonToken.Boolean, kind == RawJsonKind.True);
                break;
        }
    }

    private RawJson ReadJson()
    {
        int start = _start;
        Skip();
        return new(json.Utf8[start.._end]);
    }

    private object Decode()
    {
        object value = TokenType == JsonToken.String ? JsonUnescaper.ToText(Literal[1..^1], _isEscaped) : DecodeNumber();
        Replace(TokenType, value);
        return value;
    }

    // A number without a declared type becomes the type that holds it exactly.
    private object DecodeNumber()
    {
        if (Literal.EndsWith(".0"u8) && NumberLiteral.FitsDouble(Literal))
            return JsonNumber.ToDouble(Literal);
        JValue number = NumberTokens.Read(Literal);
        return NumberTokens.LiteralOf(number) is null ? number.Value! : throw new JsonReaderException(
            $"no .NET number holds '{Path}' exactly; declare it as a JToken, a JsonElement or a double");
    }

    // System.Text.Json decodes dates and base64 from UTF-8, without an intermediate string.
    private bool TryPeekString(out Utf8JsonReader next)
    {
        ReadOnlySpan<byte> rest = json.Utf8.Span[_end..].TrimStart(" \t\r\n,:"u8);
        next = new(rest);
        return rest is [(byte)'"', ..] && next.Read();
    }

    private T Take<T>(JsonToken token, T value)
    {
        Read();
        Replace(token, value);
        return value;
    }

    private void Replace(JsonToken token, object? value)
    {
        _isEncoded = false;
        SetToken(token, value, updateIndex: false);
    }
}
