using System.Globalization;
using System.Numerics;
using System.Text;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Protocol;

/// <summary>Converts between <see cref="RawJson"/> and Newtonsoft.Json tokens. Recursion is bounded by the depth of a value.</summary>
internal static class JsonTokens
{
    private static readonly int MaxOwnDepth = ProtocolLimits.Default.MaxDepth - ProtocolLimits.EnvelopeDepth;

    public static JToken Read(RawJson value)
    {
        switch (value.Kind)
        {
            case RawJsonKind.Object:
            {
                var fields = new JObject();
                JsonScanner scanner = value.Scan('{');
                while (scanner.TryNextField(out JsonSlice name, out JsonSlice member))
                {
                    // Json.NET compares a repeated field's value with the former one, which overflows for a decimal and a huge double.
                    string key = JsonUnescaper.ToText(name.BodyOf(value.Utf8.Span), name.Escaped);
                    if (fields.ContainsKey(key))
                        fields[key] = null;
                    fields[key] = Read(value.At(member));
                }

                return fields;
            }

            case RawJsonKind.Array:
            {
                var elements = new JArray();
                JsonScanner scanner = value.Scan('[');
                while (scanner.TryNextElement(out JsonSlice element))
                    elements.Add(Read(value.At(element)));
                return elements;
            }

            case RawJsonKind.String:
                value.TryGetString(out string? text);
                return new JValue(text);
            case RawJsonKind.Number:
                return NumberTokens.Read(value.Utf8.Span);
            case RawJsonKind.True:
                return new JValue(true);
            case RawJsonKind.False:
                return new JValue(false);
            case RawJsonKind.Null:
                return JValue.CreateNull();
            default:
                return JValue.CreateUndefined();
        }
    }

    public static byte[] Write(JToken token, bool finiteOnly = false)
    {
        var output = new JsonOutput(256);
        try
        {
            Write(token, depth: 1, finiteOnly, ref output);
            return output.Written.ToArray();
        }
        finally
        {
            output.Dispose();
        }
    }

    private static void Write(JToken token, int depth, bool finiteOnly, ref JsonOutput output)
    {
        switch (token)
        {
            case JContainer when depth > MaxOwnDepth:
                throw new ArgumentException(
                    $"value is nested deeper than {MaxOwnDepth} levels, more than a frame carries; flatten it", nameof(token));
            case JObject fields:
                output.Open('{');
                foreach (JProperty member in fields.Properties())
                {
                    if (member.Value.Type is JTokenType.Undefined or JTokenType.Comment)
                        continue;
                    output.Name(member.Name);
                    Write(member.Value, depth + 1, finiteOnly, ref output);
                }

                output.Close('}');
                break;
            case JArray elements:
                output.Open('[');
                foreach (JToken element in elements)
                {
                    output.Separate();
                    Write(element, depth + 1, finiteOnly, ref output);
                }

                output.Close(']');
                break;
            case JValue value and not JRaw:
                WriteScalar(value, finiteOnly, ref output);
                break;
            default:
                throw new ArgumentException($"a token of type {token.Type} has no JSON form", nameof(token));
        }
    }

    private static void WriteScalar(JValue token, bool finiteOnly, ref JsonOutput output)
    {
        switch (token.Value)
        {
            case null:
                output.Raw("null"u8);
                break;
            case string text:
                output.Text(text);
                break;
            case bool value:
                output.Boolean(value);
                break;
            case double when NumberTokens.LiteralOf(token) is { } literal:
                output.Raw(Encoding.ASCII.GetBytes(literal));
                break;
            case double or float when finiteOnly && !double.IsFinite(Convert.ToDouble(token.Value, CultureInfo.InvariantCulture)):
                throw new ArgumentException(
                    $"{Convert.ToString(token.Value, CultureInfo.InvariantCulture)} is not a valid JSON number; send null or a string instead",
                    nameof(token));
            case double or float when !double.IsFinite(Convert.ToDouble(token.Value, CultureInfo.InvariantCulture)):
                output.Raw("null"u8);
                break;
            case double or float:
                output.Number(Convert.ToDouble(token.Value, CultureInfo.InvariantCulture));
                break;
            case decimal number:
                output.Raw(NumberTokens.Write(number));
                break;
            case sbyte or byte or short or ushort or int or uint or long or ulong or BigInteger:
                output.Raw(Encoding.ASCII.GetBytes(((IFormattable)token.Value).ToString(null, CultureInfo.InvariantCulture)));
                break;
            case DateTime time:
                output.Text(time.ToString(TimeFormat(time.Ticks, zone: "K"), CultureInfo.InvariantCulture));
                break;
            case DateTimeOffset time:
                output.Text(time.ToString(TimeFormat(time.Ticks, time.Offset == TimeSpan.Zero ? "'Z'" : "zzz"), CultureInfo.InvariantCulture));
                break;
            case Uri uri:
                output.Text(uri.OriginalString);
                break;
            case byte[] bytes:
                output.Text(Convert.ToBase64String(bytes));
                break;
            default:
                output.Text(Convert.ToString(token.Value, CultureInfo.InvariantCulture) ?? "");      // Guid, TimeSpan
                break;
        }
    }

    // Whole milliseconds have three digits, as in Date.prototype.toISOString.
    private static string TimeFormat(long ticks, string zone) =>
        $"yyyy-MM-dd'T'HH:mm:ss.{(ticks % TimeSpan.TicksPerMillisecond == 0 ? "fff" : "fffffff")}{zone}";
}
