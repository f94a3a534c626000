using System.Collections.Concurrent;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The default serializer. It does not use <see cref="JsonConvert.DefaultSettings"/>, which any library in the process can change.</summary>
/// <param name="contracts">The contracts of the types.</param>
/// <param name="configure">Changes the settings.</param>
internal sealed class NewtonsoftPayloadSerializer(PayloadContracts contracts, Action<JsonSerializer>? configure = null) : PayloadSerializer
{
    private readonly ConcurrentDictionary<Type, JsonSerializer> _readers = [];
    private readonly JsonSerializer _json = Create(contracts, configure);
    private readonly KnownFields _knownFields = new(contracts);

    internal override JsonLibrary Library => JsonLibrary.Newtonsoft;

    public override ReadOnlyMemory<byte> Serialize(object? value) => SerializeWithin(value, int.MaxValue);

    internal override ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes)
    {
        PayloadBuffer.CheckText(value, maxBytes);
        switch (value)
        {
            case string text: return RawJson.FromString(text).Utf8;
            case JToken token: return JsonTreeConverter.ToJson(token).Utf8;
            case System.Collections.IEnumerable when contracts.Lossy.CheckFor(value.GetType()) is { } check: value = check(value); break;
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
        using ReadBack.Scope scope = ReadBack.Begin();
        T value = CollectionOwnership.Read((serializer, json), static state =>
        {
            using var reader = new PayloadReader(state.json);
            return state.serializer.Deserialize<T>(reader)!;
        });
        string? problem = ReadBack.FindProblem(this) ?? _knownFields.FindProblem(typeof(T), json.Utf8.Span);
        return problem is null ? value : throw new JsonSerializationException(problem);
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
