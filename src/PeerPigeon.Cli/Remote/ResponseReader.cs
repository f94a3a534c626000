using System.Collections;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads a response into its record, and ignores the fields that a later version has added.</summary>
/// <remarks>A serializer would round the numbers in the application's values, and refuse a member's text with an unpaired surrogate.</remarks>
internal static class ResponseReader
{
    /// <typeparam name="T">An <see cref="IBody"/>, or an array of them.</typeparam>
    /// <exception cref="FormatException">The response has another shape. The message is "no field PATH" or "no list".</exception>
    public static T Read<T>(JToken response) =>
        (T)(ReadValue(response, typeof(T), path: "") ?? throw new FormatException("no list"));

    private static FormatException NoField(string path) => new($"no field {path}");

    /// <returns>Null if the JSON has another type.</returns>
    private static object? ReadValue(JToken json, Type type, string path) => json switch
    {
        _ when type == typeof(AnyJson) => new AnyJson(json),
        _ when type.IsAssignableTo(typeof(IBody)) => ReadBody(json as JObject ?? [], type, path),
        JArray items when type.IsArray => ReadArray(items, type.GetElementType()!, path),
        JObject map when type.IsAssignableTo(typeof(IDictionary)) => ReadMap(map, type, path),
        JValue { Value: long number and >= int.MinValue and <= int.MaxValue } when type == typeof(int) => (int)number,
        JValue { Type: JTokenType.Integer or JTokenType.Float } when type == typeof(double) => (double)json,
        JValue { Value: { } value } when value.GetType() == type => value,
        _ => null,
    };

    private static object ReadBody(JObject json, Type type, string path)
    {
        BodyField[] fields = BodyField.AllOf(type);
        object?[] values = Array.ConvertAll(fields, field => ReadField(json, field, path.Length == 0 ? field.Name : $"{path}.{field.Name}"));
        int parameters = type.GetConstructors()[0].GetParameters().Length;
        object body = Activator.CreateInstance(type, values[..parameters])!;
        for (int i = parameters; i < fields.Length; i++)
            fields[i].Property.SetValue(body, values[i]);
        return body;
    }

    private static object? ReadField(JObject body, BodyField field, string path) => body[field.Name] switch
    {
        null => field.IsOptional ? null : throw NoField(path),
        { Type: JTokenType.Null } when field.ValueType != typeof(AnyJson) => field.IsNullable ? null : throw NoField(path),
        var value => ReadValue(value, field.ValueType, path) ?? throw NoField(path),
    };

    private static Array ReadArray(JArray items, Type itemType, string path)
    {
        var array = Array.CreateInstance(itemType, items.Count);
        for (var i = 0; i < items.Count; i++)
            array.SetValue(ReadValue(items[i], itemType, path) ?? throw NoField(path), i);
        return array;
    }

    private static IDictionary ReadMap(JObject json, Type type, string path)
    {
        var map = (IDictionary)Activator.CreateInstance(type)!;
        foreach (JProperty entry in json.Properties())
            map[entry.Name] = ReadValue(entry.Value, type.GenericTypeArguments[1], path) ?? throw NoField(path);
        return map;
    }
}
