using System.Collections.Frozen;
using System.Globalization;
using System.Numerics;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Reads a number, an enum or a boolean from its digits, and refuses one that does not fit. Newtonsoft.Json itself reads 2.6 as the
/// <c>long</c> 3, and 1e300 as an infinite <c>float</c>. An enum is written as its name.
/// </summary>
internal sealed class NumberConverter : ReadingConverter
{
    // Parsing digits into a BigInteger costs more than linear time.
    private const int MaxIntegerDigits = 1024;

    private static readonly StringEnumConverter EnumNames = new();
    private static readonly FrozenDictionary<Type, Parser> Parsers = new Dictionary<Type, Parser>
    {
        [typeof(sbyte)] = Integer<sbyte>,
        [typeof(byte)] = Integer<byte>,
        [typeof(short)] = Integer<short>,
        [typeof(ushort)] = Integer<ushort>,
        [typeof(int)] = Integer<int>,
        [typeof(uint)] = Integer<uint>,
        [typeof(long)] = Integer<long>,
        [typeof(ulong)] = Integer<ulong>,
        [typeof(BigInteger)] = static text => text.Length > MaxIntegerDigits || text.ContainsAny("eE"u8) ? null : Integer<BigInteger>(text),
        [typeof(float)] = Floating<float>,
        [typeof(double)] = Floating<double>,
        [typeof(decimal)] = static text => Decimal(text),
        [typeof(bool)] = static text => bool.TryParse(Encoding.UTF8.GetString(text), out bool value) ? value
            : Integer<byte>(text) is byte number and <= 1 ? number == 1
            : null,
    }.ToFrozenDictionary();

    private readonly Type _type;
    private readonly Parser _parse;
    private readonly bool _isEnum;

    private NumberConverter(Type type, Parser parse)
    {
        _type = type;
        _parse = parse;
        _isEnum = type.IsEnum;
    }

    /// <returns>The value, or null if the type cannot hold it.</returns>
    private delegate object? Parser(ReadOnlySpan<byte> text);

    public override bool CanWrite => _isEnum;

    /// <summary>The converter for a type that is not nullable; null if it is not a number.</summary>
    public static NumberConverter? For(Type type) =>
        Parsers.TryGetValue(type.IsEnum ? Enum.GetUnderlyingType(type) : type, out Parser? parse) ? new(type, parse) : null;

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) =>
        EnumNames.WriteJson(writer, CheckEnum(value), serializer);

    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
    {
        scoped ReadOnlySpan<byte> text;
        switch (reader.TokenType)
        {
            case JsonToken.Integer or JsonToken.Float when reader is PayloadReader own:
                text = own.Literal;
                break;
            case JsonToken.Boolean when _type == typeof(bool):
                return reader.Value;
            case JsonToken.Null or JsonToken.String when objectType != _type && reader.Value is null or "":
                return null;
            case JsonToken.String when _isEnum:
                return CheckEnum(EnumNames.ReadJson(reader, objectType, existingValue, serializer));
            case JsonToken.String:
                text = Encoding.UTF8.GetBytes((string)reader.Value!);
                break;
            default:
                text = PayloadReader.ReadJson(reader).Utf8.Span;
                break;
        }

        object value = _parse(text) ?? throw new JsonSerializationException(
            $"{_type.Name} cannot hold the value {Labels.Escape(Encoding.UTF8.GetString(text), 40)}"
            + $"{(reader.Path.Length > 0 ? $" of '{reader.Path}'" : "")}; declare a type that can");
        return _isEnum ? CheckEnum(Enum.ToObject(_type, value)) : value;
    }

    private static object? CheckEnum(object? value) =>
        value is Enum member && !EnumValues.IsAllowed(member) ? throw new JsonSerializationException(EnumValues.Refusal(member)) : value;

    private static object? Integer<T>(ReadOnlySpan<byte> text) where T : IBinaryInteger<T> =>
        T.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out T? value)
        || T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value)
            ? value
            : null;

    private static decimal? Decimal(ReadOnlySpan<byte> text)
    {
        const int SafeLength = 28;
        if (!decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal value))
            return null;

        bool isSurelyExact = text.Length <= SafeLength && !text.ContainsAny("eE"u8);
        return isSurelyExact || NumberLiteral.TryDecimal(text, out value) ? value : null;
    }

    // A fraction is rounded, because hardly any has an exact binary form. An overflow, an underflow or another integer is refused.
    private static object? Floating<T>(ReadOnlySpan<byte> text) where T : IBinaryFloatingPointIeee754<T>
    {
        const int SafeLength = 7;
        if (!T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out T? value))
            return null;
        if (!T.IsFinite(value))
            return text.ContainsAnyInRange((byte)'0', (byte)'9') ? null : value;
        if (T.IsZero(value))
            return NumberLiteral.Normalize(text) == "0" ? value : null;
        if (text.Length <= SafeLength || text.ContainsAny(".eE"u8))
            return value;
        string sent = NumberLiteral.Normalize(text);
        return Spells(value, "R") || Spells(value, "F0") || Spells(double.CreateChecked(value), "R") ? value : null;

        bool Spells(IFormattable number, string format) =>
            NumberLiteral.Normalize(Encoding.ASCII.GetBytes(number.ToString(format, CultureInfo.InvariantCulture))) == sent;
    }
}
