using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Carries or refuses the types that System.Text.Json would change silently. The application's converters take precedence.</summary>
internal sealed class SystemTextConverters : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) => ConverterOf(typeToConvert) is not null;

    public override JsonConverter? CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter?)Activator.CreateInstance(ConverterOf(typeToConvert)!, typeToConvert.IsEnum ? [options] : []);

    private static Type? ConverterOf(Type type) =>
        type == typeof(string) ? typeof(TextConverter)
        : type == typeof(BigInteger) ? typeof(BigIntegerConverter)
        : type.IsEnum && !type.IsDefined(typeof(JsonConverterAttribute), inherit: false) ? typeof(EnumConverter<>).MakeGenericType(type)
        : type.IsAssignableTo(typeof(JToken)) ? typeof(TokenConverter<>).MakeGenericType(type)
        : CollectionTypes.IsStack(type) ? typeof(TopFirstConverter<,>).MakeGenericType(type, type.GenericTypeArguments[0])
        : LossyValues.Refusal(type) is not null && !type.IsDefined(typeof(JsonConverterAttribute), inherit: false)
            ? typeof(Refusal<>).MakeGenericType(type)
        : null;

    private static RawJson ReadJson(ref Utf8JsonReader reader) =>
        PayloadReader.Parse(JsonMarshal.GetRawUtf8Value(JsonElement.ParseValue(ref reader)).ToArray());

    /// <summary>Refuses half a surrogate pair, which would be replaced by U+FFFD.</summary>
    private sealed class TextConverter : JsonConverter<string>
    {
        private const int SegmentLength = 1 << 16;

        private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
        {
            if (value.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF'))
                _ = Strict.GetByteCount(value);
            if (value.Length <= SegmentLength)
            {
                writer.WriteStringValue(value);
                return;
            }

            // The writer would reserve many times the size of a whole text, before the buffer can refuse it.
            for (var start = 0; start < value.Length; start += SegmentLength)
            {
                int length = Math.Min(SegmentLength, value.Length - start);
                writer.WriteStringValueSegment(value.AsSpan(start, length), isFinalSegment: start + length == value.Length);
            }
        }
    }

    /// <summary>Writes an enum as its name, and also reads its number.</summary>
    private sealed class EnumConverter<T>(JsonSerializerOptions given) : JsonConverter<T> where T : struct, Enum
    {
        private readonly JsonConverter<T> _names = (JsonConverter<T>)new JsonStringEnumConverter<T>().CreateConverter(typeof(T), given)!;

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Check(_names.Read(ref reader, typeToConvert, options));

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => _names.Write(writer, Check(value), options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _names.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            _names.WriteAsPropertyName(writer, value, options);

        private static T Check(T value) =>
            Enum.IsDefined(value) || EnumValues.IsAllowed(value) ? value : throw new JsonException(EnumValues.Refusal(value));
    }

    /// <summary>Writes all digits, and not the properties of the type.</summary>
    private sealed class BigIntegerConverter : JsonConverter<BigInteger>
    {
        public override BigInteger Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            PayloadSerializer.NewtonsoftJson.Deserialize<BigInteger>(ReadJson(ref reader).Utf8);

        public override void Write(Utf8JsonWriter writer, BigInteger value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Carries Newtonsoft.Json's trees.</summary>
    private sealed class TokenConverter<T> : JsonConverter<T> where T : JToken
    {
        public override bool HandleNull => true;

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (T?)JsonTreeConverter.ToToken(ReadJson(ref reader), typeToConvert);

        public override void Write(Utf8JsonWriter writer, T? value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value is null ? "null"u8 : JsonTreeConverter.ToJson(value).Utf8.Span);
    }

    /// <summary>Reads a stack, which is written from its top, without reversing it.</summary>
    private sealed class TopFirstConverter<TStack, T> : JsonConverter<TStack> where TStack : IEnumerable<T>
    {
        public override TStack? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (TStack?)CollectionTypes.ToStack(typeToConvert, JsonSerializer.Deserialize<List<T>>(ref reader, options));

        public override void Write(Utf8JsonWriter writer, TStack value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IEnumerable<T>>(writer, value, options);
    }

    /// <summary>Throws the reason why a type cannot be sent.</summary>
    private sealed class Refusal<T> : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new JsonException(LossyValues.Refusal(typeof(T)));

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            throw new JsonException(LossyValues.Refusal(typeof(T)));
    }
}
