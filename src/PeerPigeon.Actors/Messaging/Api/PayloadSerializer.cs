using System.Text.Json;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>
/// Converts the application's values to bytes and back. The receiver chooses the type. Implementations must be thread-safe.
/// </summary>
/// <remarks>Direct messages, records and documents are JSON, so they use <see cref="NewtonsoftJson"/> in place of another format.</remarks>
public abstract class PayloadSerializer
{
    /// <summary>Newtonsoft.Json, the default. It ignores <c>JsonConvert.DefaultSettings</c>.</summary>
    /// <remarks>
    /// A property of type <c>object</c> receives a <c>string</c>, <c>bool</c>, <c>JObject</c>, <c>JArray</c>, or the number type that holds the value
    /// exactly. A <c>JToken</c> is sent unchanged. To build one without losing digits, use <c>JToken.FromObject</c>, or a reader with
    /// <c>FloatParseHandling.Decimal</c> and <c>DateParseHandling.None</c>.
    /// </remarks>
    public static PayloadSerializer NewtonsoftJson { get; } = new NewtonsoftPayloadSerializer(new PayloadContracts());

    /// <summary>Sends a <c>byte[]</c> or <c>ReadOnlyMemory&lt;byte&gt;</c> unchanged, and a string as UTF-8.</summary>
    public static PayloadSerializer Raw { get; } = new RawPayloadSerializer();

    /// <summary>System.Text.Json with the given options, or with <see cref="JsonSerializerOptions.Web"/>.</summary>
    /// <remarks>A property of type <c>object</c> receives a <c>JsonElement</c>.</remarks>
    public static PayloadSerializer SystemTextJson(JsonSerializerOptions? options = null) =>
        SystemTextPayloadSerializer.Of(options ?? JsonSerializerOptions.Web);

    /// <summary>System.Text.Json with exactly the given options, or with <see cref="JsonSerializerOptions.Web"/>.</summary>
    /// <remarks>
    /// Unlike <see cref="SystemTextJson"/>, it restores and refuses only what <see cref="JsonSerializer"/> does, and does not obey Newtonsoft.Json's
    /// <c>[JsonIgnore]</c>. It also does not check that a Protobuf message arrives unchanged.
    /// </remarks>
    public static PayloadSerializer PlainSystemTextJson(JsonSerializerOptions? options = null) =>
        new PlainSystemTextPayloadSerializer(options ?? JsonSerializerOptions.Web);

    /// <summary>The JSON library behind a built-in serializer; otherwise null.</summary>
    internal virtual JsonLibrary? Library => null;

    /// <summary>Serializes a value. The mesh keeps the returned memory, so it must not be reused.</summary>
    public abstract ReadOnlyMemory<byte> Serialize(object? value);

    /// <summary>Serializes a value. A built-in serializer gives up soon after the limit, so the caller must still check the size.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.TooLarge"/>.</exception>
    internal virtual ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes) => Serialize(value);

    /// <summary>Deserializes untrusted bytes. Any exception rejects the message.</summary>
    public abstract T Deserialize<T>(ReadOnlyMemory<byte> payload);
}
