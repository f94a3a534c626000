using System.Text.Json;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors.Common;

/// <summary>Calls System.Text.Json with the application's options. A <see cref="JToken"/> is already JSON, and the HTTP API passes those.</summary>
internal sealed class PlainSystemTextPayloadSerializer(JsonSerializerOptions options) : PayloadSerializer
{
    internal override JsonLibrary Library => JsonLibrary.PlainSystemText;

    public override ReadOnlyMemory<byte> Serialize(object? value) => SerializeWithin(value, int.MaxValue);

    internal override ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes) =>
        value is JToken ? NewtonsoftJson.Serialize(value) : PayloadBuffer.Serialize(value, options, maxBytes);

    public override T Deserialize<T>(ReadOnlyMemory<byte> payload) =>
        typeof(T).IsAssignableTo(typeof(JToken)) ? NewtonsoftJson.Deserialize<T>(payload) : JsonSerializer.Deserialize<T>(payload.Span, options)!;
}
