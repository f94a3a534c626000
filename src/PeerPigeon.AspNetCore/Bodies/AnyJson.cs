using System.Text.Json;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

/// <summary>A field that takes any JSON value. Its converter makes the OpenAPI generator describe it so, and not as a list of tokens.</summary>
[JsonConverter(typeof(Converter))]
internal sealed class AnyJson(JToken? token)
{
    public JToken Token => token ?? JValue.CreateNull();

    private sealed class Converter : JsonConverter<AnyJson>
    {
        public override AnyJson Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonText.Parse(JsonElement.ParseValue(ref reader).GetRawText()));

        public override void Write(Utf8JsonWriter writer, AnyJson value, JsonSerializerOptions options) =>
            writer.WriteRawValue(JsonText.Of(value.Token));
    }
}
