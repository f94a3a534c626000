using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Passes an object or an array through an API that takes a <see cref="JToken"/>, as one token that holds its bytes.</summary>
internal static class RawTokens
{
    /// <summary>The default serializer, except that it reads a <see cref="JToken"/> as such a token.</summary>
    public static PayloadSerializer Serializer { get; } = new RawTokenSerializer();

    public static JToken Of(RawJson json) => JsonChildren.IsContainer(json) ? new JRaw(json) : json.ToToken();

    /// <summary>Like <see cref="Of"/>, for an object or an array that <see cref="JsonNormalizer"/> would not change.</summary>
    public static JToken OfNormal(RawJson json) => new NormalToken(json);

    /// <summary>Like <see cref="RawJson.FromFinite"/>, but also for the result of <see cref="Of"/>.</summary>
    public static RawJson ToJson(JToken token) => token switch
    {
        NormalToken { Value: RawJson normal } => normal,
        JRaw { Value: RawJson json } => JsonNormalizer.Normalize(json),
        _ => RawJson.FromFinite(token),
    };

    private sealed class NormalToken(RawJson json) : JRaw(json);

    private sealed class RawTokenSerializer : PayloadSerializer
    {
        public override ReadOnlyMemory<byte> Serialize(object? value) => NewtonsoftJson.Serialize(value);

        public override T Deserialize<T>(ReadOnlyMemory<byte> payload) =>
            typeof(T) == typeof(JToken) ? (T)(object)Of(PayloadReader.Parse(payload.ToArray())) : NewtonsoftJson.Deserialize<T>(payload);
    }
}
