using System.Text.Json.Nodes;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Newtonsoft.Json.Serialization;
using PeerPigeon.Protocol;
using Stj = System.Text.Json;

namespace PeerPigeon.Actors.Common;

/// <summary>A converter that leaves writing to Newtonsoft.Json. A contract names it, so it is never asked which types it converts.</summary>
internal abstract class ReadingConverter : JsonConverter
{
    public override bool CanWrite => false;

    public override bool CanConvert(Type objectType) => true;

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) => throw new NotSupportedException();
}

/// <summary>Carries the JSON trees of both libraries, with every digit of their numbers.</summary>
internal sealed class JsonTreeConverter : JsonConverter
{
    public static readonly JsonTreeConverter Instance = new();

    public override bool CanConvert(Type objectType)
    {
        bool isMutableTree = objectType.IsAssignableTo(typeof(JToken)) || objectType.IsAssignableTo(typeof(JsonNode));
        return isMutableTree || objectType == typeof(Stj.JsonElement) || objectType == typeof(Stj.JsonDocument);
    }

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
    {
        RawJson json = value is JToken token ? ToJson(token) : PayloadReader.Parse(Stj.JsonSerializer.SerializeToUtf8Bytes(value));
        if (writer is PayloadWriter own)
            own.WriteJson(json);
        else
            json.ToToken().WriteTo(writer);
    }

    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
    {
        RawJson json = PayloadReader.ReadJson(reader);
        return objectType.IsAssignableTo(typeof(JToken)) ? ToToken(json, objectType) : Stj.JsonSerializer.Deserialize(json.Utf8.Span, objectType);
    }

    public static RawJson ToJson(JToken token) =>
        token is JRaw { Value: string text } ? PayloadReader.Parse(System.Text.Encoding.UTF8.GetBytes(text)) : RawTokens.ToJson(token);

    public static JToken? ToToken(RawJson json, Type type)
    {
        if (type == typeof(JRaw))
            return new JRaw(json.ToString());

        JToken token = json.ToToken();
        if (type.IsInstanceOfType(token))
            return token;

        return json.Kind == RawJsonKind.Null
            ? null
            : throw new JsonSerializationException($"a JSON {json.Kind} is not a {type.Name}; declare it as a JToken");
    }
}

/// <summary>Carries a <see cref="Memory{T}"/> or a <see cref="ReadOnlyMemory{T}"/> like an array.</summary>
internal sealed class MemoryConverter<T> : ReadingConverter
{
    public override bool CanWrite => true;

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
    {
        if (value is ReadOnlyMemory<byte> bytes && writer is PayloadWriter own)
            own.WriteBytes(bytes.Span);
        else
            serializer.Serialize(writer, value is Memory<T> memory ? memory.ToArray() : ((ReadOnlyMemory<T>)value!).ToArray());
    }

    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
        serializer.Deserialize<T[]>(reader) is not { } items ? null
        : (Nullable.GetUnderlyingType(objectType) ?? objectType) == typeof(Memory<T>) ? new Memory<T>(items)
        : (object)new ReadOnlyMemory<T>(items);
}

/// <summary>Reads a stack, which is written from its top, without reversing it.</summary>
internal sealed class StackConverter<T> : ReadingConverter
{
    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
        CollectionTypes.ToStack(objectType, serializer.Deserialize<List<T>>(reader));
}

/// <summary>Reads a member of an abstract type as a new instance of the type that initializes it, if the fields are those of that type.</summary>
internal sealed class InitialTypeConverter : ReadingConverter
{
    public static readonly InitialTypeConverter Instance = new();

    // A member's converter hides that of the value's own type, even if it does not write.
    public override bool CanWrite => true;

    // The given serializer has the value on its stack, and would report a loop. The writer's depth limit ends a real one.
    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) =>
        new JsonSerializer { ContractResolver = serializer.ContractResolver, ReferenceResolver = serializer.ReferenceResolver }
            .Serialize(writer, value);

    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
    {
        if (existingValue is null || reader.TokenType != JsonToken.StartObject
            || serializer.ContractResolver.ResolveContract(existingValue.GetType()) is not JsonObjectContract { Converter: null } contract)
            return serializer.Deserialize(reader, objectType);
        RawJson json = PayloadReader.ReadJson(reader);
        if (JsonChildren.FieldsOf(json).Keys.FirstOrDefault(name => contract.Properties.GetClosestMatchProperty(name) is null) is { } other)
            throw new JsonSerializationException($"'{reader.Path}' has the field '{other}' of an unknown {objectType.Name}; declare that type");
        using var fields = new PayloadReader(json);
        return serializer.Deserialize(fields, contract.UnderlyingType);
    }
}

/// <summary>Refuses a type that would arrive without its content.</summary>
internal sealed class RefusingConverter(string reason, bool refusesWriting = true) : ReadingConverter
{
    public override bool CanWrite => refusesWriting;

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) => throw new JsonSerializationException(reason);

    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
        reader.TokenType == JsonToken.Null ? null : throw new JsonSerializationException(reason);
}
