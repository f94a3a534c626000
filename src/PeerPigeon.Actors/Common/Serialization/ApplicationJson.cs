using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Converts the values of direct messages, records and documents, which are always JSON. They use the mesh's serializer if it writes JSON, and
/// otherwise the default one.
/// </summary>
internal static class ApplicationJson
{
    private static readonly ConditionalWeakTable<PayloadSerializer, object> WritesJson = [];

    /// <summary>Converts a value to JSON.</summary>
    /// <param name="serializer">The mesh's serializer; null for the default one.</param>
    /// <exception cref="MeshException">The value cannot be represented as JSON.</exception>
    public static JToken ToToken(object? value, PayloadSerializer? serializer = null)
    {
        JToken token = ToRawToken(value, serializer);
        return token is JRaw { Value: RawJson json } ? json.ToToken() : token;
    }

    /// <summary>Like <see cref="ToToken"/>, but builds no tree. The result is only for <see cref="Write"/>.</summary>
    public static JToken ToRawToken(object? value, PayloadSerializer? serializer)
    {
        if (value is null or JToken)
            return value as JToken ?? JValue.CreateNull();
        try
        {
            MeshSerializer mesh = MeshSerializer.Of(serializer ?? MeshSerializer.Detached);
            RawJson json = WriteChosen(value, mesh) ?? WriteJson(value, mesh.Or(PayloadSerializer.NewtonsoftJson));

            // A custom serializer may reuse its buffer.
            return RawTokens.Of(mesh.Chosen.Library is null ? new(json.Utf8.ToArray()) : json);
        }
        catch (Exception error)
        {
            throw Payloads.Unserializable(value, error);
        }
    }

    /// <summary>Serializes a value on the caller's thread, so that later changes to it have no effect and an error reaches only the caller.</summary>
    /// <exception cref="MeshException">The value cannot be represented as JSON.</exception>
    public static RawJson Write(JToken content)
    {
        PayloadBuffer.CheckText(content, DocumentEntry.MaxDocumentBytes);
        try
        {
            return RawTokens.ToJson(content);
        }
        catch (ArgumentException error)
        {
            throw new MeshException(MeshErrors.BadContent, $"the value cannot be written: {error.Message}");
        }
    }

    /// <summary>Notes on a received value which serializer <see cref="Read"/> uses for it. The public records that hold it stay plain data.</summary>
    public static JToken Bind(JToken value, PayloadSerializer serializer)
    {
        if (value.Annotation<PayloadSerializer>() is null)
            value.AddAnnotation(serializer);
        return value;
    }

    /// <summary>Converts a received value to the application's type.</summary>
    /// <exception cref="JsonException">The value does not fit the type.</exception>
    public static T? Read<T>(JToken value)
    {
        if (typeof(T) == typeof(string) && value is JValue { Value: string text })
            return (T)(object)text;
        MeshSerializer serializer = MeshSerializer.Of(value.Annotation<PayloadSerializer>());
        PayloadSerializer chosen = serializer.Chosen;
        if (chosen.Library is null && !CanRead(chosen, value))
            serializer = serializer.Or(PayloadSerializer.NewtonsoftJson);
        try
        {
            return StoredValues.Read<T>(value is JRaw ? RawTokens.ToJson(value) : RawJson.From(value), serializer);
        }
        catch (Exception error) when (error is not JsonException)
        {
            throw new JsonSerializationException(Payloads.DescribeUnreadable(typeof(T), error), error);
        }
    }

    /// <summary>The value of a document or record that does not exist.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>: the type has no null, and its default would pass for a value.</exception>
    public static T? Missing<T>(string kind, string name) => default(T) is null ? default : throw new MeshException(
        MeshErrors.NotFound, $"the {kind} {Labels.Quote(name)} does not exist; to get null in that case, read it as {typeof(T).Name}?");

    private static bool CanRead(PayloadSerializer custom, JToken value) =>
        custom != PayloadSerializer.Raw && (value is JContainer or JRaw || IsJson(custom));

    // Binary output can look like a JSON number or string by chance, but not like an object or an array.
    private static RawJson? WriteChosen(object value, MeshSerializer serializer)
    {
        PayloadSerializer chosen = serializer.Chosen;
        if (chosen == PayloadSerializer.Raw)
            return null;
        if (IsJson(chosen))
            return WriteJson(value, serializer);
        if (TryWrite(chosen, value) is { Kind: RawJsonKind.Object or RawJsonKind.Array } json)
            return json;
        if (Type.GetTypeCode(value.GetType()) == TypeCode.Object)
            serializer.WarnNotJson(value.GetType());
        return null;
    }

    // No setting allows a larger direct message, record or document.
    private static RawJson WriteJson(object value, MeshSerializer serializer) =>
        PayloadReader.Parse(serializer.SerializeWithin(value, DocumentEntry.MaxDocumentBytes));

    private static bool IsJson(PayloadSerializer serializer) => serializer.Library is not null || (bool)WritesJson.GetValue(
        serializer, static custom => TryWrite(custom, new Dictionary<string, int> { ["probe"] = 1 })?.Kind == RawJsonKind.Object);

    private static RawJson? TryWrite(PayloadSerializer serializer, object value)
    {
        try
        {
            return PayloadReader.TryParse(serializer.Serialize(value));
        }
        catch (Exception)
        {
            return null;      // it supports only certain types
        }
    }
}
