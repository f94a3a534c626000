using System.Globalization;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Serializes JSON values to text that is safe for a terminal, and parses them, without losing precision.</summary>
internal static class JsonText
{
    // Callers limit the length of the text.
    private static readonly ProtocolLimits Limits =
        ProtocolLimits.Default with { MaxDepth = ProtocolLimits.DeepestNesting, MaxMessageBytes = int.MaxValue };

    /// <summary>JSON with every digit of its numbers, compact by default.</summary>
    public static string Of(JToken value, Formatting formatting = Formatting.None)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        using var writer = new JsonTextWriter(text) { Formatting = formatting };
        Write(value, writer);
        return Escape(text.ToString());
    }

    /// <summary>
    /// Makes Json.NET's output safe to print. It escapes unpaired surrogates, which UTF-8 cannot encode, and characters that a terminal would
    /// interpret: Json.NET escapes only the first 32 control characters, and some terminals treat U+009B as the start of a command.
    /// </summary>
    public static string Escape(string text)
    {
        int at = IndexOfSpecial(text, 0);
        if (at < 0)
            return text;

        StringBuilder escaped = new(text.Length + 32);
        int copied = 0;
        for (; at >= 0; at = IndexOfSpecial(text, at + 1))
        {
            escaped.Append(text, copied, at - copied).Append(CultureInfo.InvariantCulture, $"\\u{(int)text[at]:x4}");
            copied = at + 1;
        }

        return escaped.Append(text, copied, text.Length - copied).ToString();
    }

    /// <summary>Parses one value as the frame codec does: dates stay strings, and big integers and unpaired surrogates are preserved.</summary>
    /// <exception cref="FormatException">It is not JSON, nests too deeply, or holds a number beyond
    /// what a double holds; the message says what to do.</exception>
    public static JToken Parse(string json) => Validate(Encoding.UTF8.GetBytes(json)).ToToken();

    /// <summary>Like <see cref="Parse"/>, but keeps the bytes.</summary>
    public static RawJson Validate(ReadOnlyMemory<byte> utf8)
    {
        if (!RawJson.TryParse(utf8, Limits, out RawJson json, out Rejection rejection))
            throw new FormatException($"{rejection.Detail}; {Remedy(rejection.Reason)}");
        return JsonChildren.Any(json, static (_, value) => IsInfinite(value))
            ? throw new FormatException("a number is outside ±1.8e308; write it as text")
            : json;
    }

    /// <summary>Parses user input as JSON if possible, and otherwise as a string, so that users need not type quotes.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/>: JSON that nests too deeply or is too long;
    /// kept as a text it would come back as another value.</exception>
    public static JToken Typed(string text)
    {
        if (!RawJson.TryParse(Encoding.UTF8.GetBytes(text), Limits, out _, out Rejection rejection)
            && rejection.Reason is RejectReason.TooDeep or RejectReason.TooLarge)
            throw new MeshException(
                MeshErrors.BadContent, $"the value cannot be stored: {rejection.Detail}; {Remedy(rejection.Reason)}, or put it in quotes as text");
        try
        {
            return Parse(text);
        }
        catch (FormatException)
        {
            return new JValue(text);
        }
    }

    private static void Write(JToken token, JsonWriter writer)
    {
        switch (token)
        {
            case JObject fields:
                writer.WriteStartObject();
                foreach (JProperty field in fields.Properties())
                {
                    writer.WritePropertyName(field.Name);
                    Write(field.Value, writer);
                }

                writer.WriteEndObject();
                break;
            case JArray elements:
                writer.WriteStartArray();
                foreach (JToken element in elements)
                    Write(element, writer);
                writer.WriteEndArray();
                break;
            case JRaw { Value: RawJson json }:
                Write(json, writer);
                break;
            case JValue { Value: double } number when number.Annotations<object>().Any():      // it has more digits than a double
                writer.WriteRawValue(RawJson.From(number).ToString());
                break;
            default:
                token.WriteTo(writer);
                break;
        }
    }

    private static void Write(RawJson json, JsonWriter writer)
    {
        if (!JsonChildren.IsContainer(json))
        {
            Write(json.ToToken(), writer);
            return;
        }

        writer.WriteToken(json.Kind == RawJsonKind.Object ? JsonToken.StartObject : JsonToken.StartArray);
        for (JsonChildren children = new(json); children.MoveNext();)
        {
            if (children.Name is { } name)
                writer.WritePropertyName(name);
            Write(children.Value, writer);
        }

        writer.WriteEnd();
    }

    private static string Remedy(RejectReason reason) => reason switch
    {
        RejectReason.TooDeep => "flatten it",
        RejectReason.TooLarge => "split it",
        _ => "give one JSON value in UTF-8",
    };

    private static bool IsInfinite(RawJson value) =>
        value.Kind == RawJsonKind.Number && value.ToToken() is JValue { Value: double number } && !double.IsFinite(number);

    private static int IndexOfSpecial(string text, int from)
    {
        for (int i = from; i < text.Length; i++)
        {
            // Below it is ASCII, or white space between values.
            if (text[i] < '\u007f')
                continue;
            if (!char.IsSurrogate(text[i]))
            {
                if (Printable.IsUnsafe(text[i]))
                    return i;
                continue;
            }

            if (char.IsHighSurrogate(text[i]) && i + 1 < text.Length && char.IsLowSurrogate(text[i + 1]))
                i++;
            else
                return i;
        }

        return -1;
    }
}
