using System.Collections.Concurrent;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>The default serializer. It does not use <see cref="JsonConvert.DefaultSettings"/>, which any library in the process can change.</summary>
/// <param name="contracts">The contracts of the types.</param>
/// <param name="configure">Changes the settings.</param>
internal sealed class NewtonsoftPayloadSerializer(PayloadContracts contracts, Action<JsonSerializer>? configure = null) : PayloadSerializer
{
    private readonly ConcurrentDictionary<Type, JsonSerializer> _readers = [];
    private readonly JsonSerializer _json = Create(contracts, configure);

    internal override JsonLibrary Library => JsonLibrary.Newtonsoft;

    public override ReadOnlyMemory<byte> Serialize(object? value) => SerializeWithin(value, int.MaxValue);

    internal override ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes)
    {
        switch (value)
        {
            case string text: return RawJson.FromString(text).Utf8;
            case JToken token: return JsonTreeConverter.ToJson(token).Utf8;
            case System.Collections.ICollection: contracts.Lossy.CheckFor(value.GetType())?.Invoke(value); break;
        }

        using var buffer = new PayloadBuffer(maxBytes);
        using var writer = new PayloadWriter(buffer);
        _json.Serialize(writer, value);
        return buffer.ToArray();
    }

    public override T Deserialize<T>(ReadOnlyMemory<byte> payload)
    {
        RawJson json = PayloadReader.Parse(payload);
        if (typeof(T) == typeof(string) && json.TryGetString(out string? text))
            return (T)(object)text;
        JsonSerializer serializer = _readers.GetOrAdd(typeof(T), static (type, self) => self.ReaderOf(type), this);
        return CollectionOwnership.Read((serializer, json), static state =>
        {
            using var reader = new PayloadReader(state.json);
            return state.serializer.Deserialize<T>(reader)!;
        });
    }

    private static JsonSerializer Create(PayloadContracts contracts, Action<JsonSerializer>? configure)
    {
        var json = new JsonSerializer { ContractResolver = contracts, MetadataPropertyHandling = MetadataPropertyHandling.Ignore };
        configure?.Invoke(json);
        return json;
    }

    // $type and $ref are ordinary field names, unless an attribute of the receiver's type gives them a meaning.
    private JsonSerializer ReaderOf(Type type)
    {
        List<Type> declared = TypeGraph.From(type);
        if (!DeclaredTypeBinder.UsesMetadata(declared))
            return _json;
        JsonSerializer json = Create(contracts, configure);
        json.MetadataPropertyHandling = MetadataPropertyHandling.Default;
        json.SerializationBinder = new DeclaredTypeBinder(declared);
        return json;
    }
}
