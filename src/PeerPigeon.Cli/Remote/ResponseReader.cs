using System.Collections;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads a response into its record, and ignores the fields that a later version has added.</summary>
/// <remarks>A serializer would round the numbers in the application's values, and refuse a member's text with an unpaired surrogate.</remarks>
internal static class ResponseReader
{
    /// <typeparam name="T">An <see cref="IBody"/>, or an array of them.</typeparam>
    /// <exception cref="FormatException">The response has another shape. The message is "no field PATH" or "no list".</exception>
    public static T Read<T>(RawJson response) =>
        (T)(ReadValue(response, typeof(T), path: "") ?? throw new FormatException("no list"));

    private static FormatException NoField(string path) => new($"no field {path}");

    /// <returns>Null if the JSON has another type.</returns>
    private static object? ReadValue(RawJson json, Type type, string path) => json.Kind switch
    {
        RawJsonKind.String when type == typeof(string) => json.TryGetString(out string? text) ? text : null,
        _ when type == typeof(AnyJson) => new AnyJson(json.ToToken()),
        _ when type.IsAssignableTo(typeof(IBody)) => ReadBody(json, type, path),
        RawJsonKind.Array => type.IsArray ? ReadArray(json, type.GetElementType()!, path) : null,
        RawJsonKind.Object => type.IsAssignableTo(typeof(IDictionary)) ? ReadMap(json, type, path) : null,
        _ => ReadScalar((JValue)json.ToToken(), type),
    };

    private static object? ReadScalar(JValue json, Type type) => json switch
    {
        { Value: long number and >= int.MinValue and <= int.MaxValue } when type == typeof(int) => (int)number,
        { Type: JTokenType.Integer or JTokenType.Float } when type == typeof(double) => (double)json,
        { Value: { } value } when value.GetType() == type => value,
        _ => null,
    };

    private static object ReadBody(RawJson json, Type type, string path)
    {
        OrderedDictionary<string, RawJson> given = json.Kind == RawJsonKind.Object ? JsonChildren.FieldsOf(json) : [];
        object?[] values = Array.ConvertAll(
            BodyField.AllOf(type),
            field => ReadField(given.GetValueOrDefault(field.Name), field, path.Length == 0 ? field.Name : $"{path}.{field.Name}"));
        return BodyJson.Create(type, values);
    }

    private static object? ReadField(RawJson json, BodyField field, string path) => json.Kind switch
    {
        RawJsonKind.Absent => field.IsOptional ? null : throw NoField(path),
        RawJsonKind.Null when field.ValueType != typeof(AnyJson) => field.IsNullable ? null : throw NoField(path),
        _ => ReadValue(json, field.ValueType, path) ?? throw NoField(path),
    };

    private static Array ReadArray(RawJson json, Type itemType, string path)
    {
        ArrayList items = [];
        for (JsonChildren item = new(json); item.MoveNext();)
            items.Add(ReadValue(item.Value, itemType, path) ?? throw NoField(path));
        return items.ToArray(itemType);
    }

    private static IDictionary ReadMap(RawJson json, Type type, string path)
    {
        var map = (IDictionary)Activator.CreateInstance(type)!;
        foreach ((string name, RawJson value) in JsonChildren.FieldsOf(json))
            map[name] = ReadValue(value, type.GenericTypeArguments[1], path) ?? throw NoField(path);
        return map;
    }
}
