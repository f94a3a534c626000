using System.Text.Json;
using System.Text.Json.Serialization;

namespace PeerPigeon.Protocol;

/// <summary>The base System.Text.Json converter for values written as strings, also as property names.</summary>
internal abstract class TextConverter<T> : JsonConverter<T>
    where T : struct
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.String ? Of(reader.GetString()!) : throw new JsonException($"a {typeof(T).Name} must be a JSON string");

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());

    public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Of(reader.GetString()!);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value.ToString()!);

    protected abstract T Parse(string text);

    private T Of(string text)
    {
        try
        {
            return Parse(text);
        }
        catch (FormatException refused)
        {
            throw new JsonException(refused.Message, refused);
        }
    }
}

/// <summary>Converts a network name to and from a JSON string. The empty string is the global network.</summary>
internal sealed class NetworkNameConverter : TextConverter<NetworkName>
{
    protected override NetworkName Parse(string text) => NetworkName.Parse(text);
}

/// <summary>Converts a peer id to and from its 40-character JSON string.</summary>
internal sealed class PeerIdConverter : TextConverter<PeerId>
{
    protected override PeerId Parse(string text) => PeerId.Parse(text);
}

/// <summary>The Newtonsoft.Json converter that writes peer ids and network names as strings.</summary>
internal sealed class IdentityTextConverter : Newtonsoft.Json.JsonConverter
{
    public override bool CanConvert(Type objectType) => objectType == typeof(PeerId) || objectType == typeof(NetworkName);

    public override object? ReadJson(
        Newtonsoft.Json.JsonReader reader, Type objectType, object? existingValue, Newtonsoft.Json.JsonSerializer serializer)
    {
        bool isId = (Nullable.GetUnderlyingType(objectType) ?? objectType) == typeof(PeerId);
        if (reader.TokenType == Newtonsoft.Json.JsonToken.Null && objectType != typeof(PeerId) && objectType != typeof(NetworkName))
            return null;
        if (reader.Value is not string text)
            throw new Newtonsoft.Json.JsonSerializationException($"a {(isId ? nameof(PeerId) : nameof(NetworkName))} must be a JSON string");
        try
        {
            return isId ? PeerId.Parse(text) : NetworkName.Parse(text);
        }
        catch (FormatException refused)
        {
            throw new Newtonsoft.Json.JsonSerializationException(refused.Message, refused);
        }
    }

    public override void WriteJson(Newtonsoft.Json.JsonWriter writer, object? value, Newtonsoft.Json.JsonSerializer serializer) =>
        writer.WriteValue(value?.ToString());
}
