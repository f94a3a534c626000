using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Reads and writes a <see cref="JToken"/> as plain JSON in System.Text.Json, which does not support that type.</summary>
internal sealed class ContentConverter : JsonConverter<JToken>
{
    public override bool HandleNull => true;

    public override JToken Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using JsonDocument document = JsonDocument.ParseValue(ref reader);
        return RawJson.TryParse(
            Encoding.UTF8.GetBytes(document.RootElement.GetRawText()), ProtocolLimits.Default, out RawJson value, out Rejection rejection)
            ? value.ToToken()
            : throw new JsonException(rejection.Detail);
    }

    public override void Write(Utf8JsonWriter writer, JToken value, JsonSerializerOptions options)
    {
        if (value is null or { Type: JTokenType.Undefined })
            writer.WriteNullValue();
        else
            writer.WriteRawValue(RawJson.From(value).Utf8.Span);
    }
}

/// <summary>Reads and writes bytes as base64 in Newtonsoft.Json, matching the default of System.Text.Json.</summary>
internal sealed class BytesConverter : Newtonsoft.Json.JsonConverter<ReadOnlyMemory<byte>>
{
    public override ReadOnlyMemory<byte> ReadJson(
        Newtonsoft.Json.JsonReader reader, Type objectType, ReadOnlyMemory<byte> existingValue, bool hasExistingValue,
        Newtonsoft.Json.JsonSerializer serializer) =>
        reader.Value is string text
            ? Convert.FromBase64String(text)
            : throw new Newtonsoft.Json.JsonSerializationException("bytes must be a base64 string");

    public override void WriteJson(Newtonsoft.Json.JsonWriter writer, ReadOnlyMemory<byte> value, Newtonsoft.Json.JsonSerializer serializer) =>
        writer.WriteValue(Convert.ToBase64String(value.Span));
}
