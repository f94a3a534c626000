using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>The record of a request or a response. It is the schema in the OpenAPI document, and what HTTP, JSON Lines and the tool use.</summary>
/// <remarks>Its fields are written in their order. An optional one, which has a default or is no parameter, is omitted while null or false.</remarks>
internal interface IBody;

/// <summary>The request of an operation that takes no fields.</summary>
internal sealed record NoFields : IBody;

/// <summary>Makes an optional field null instead of absent, while another one is present.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class PresentWithAttribute(string other) : Attribute
{
    public string Other => other;
}

/// <summary>The range of a number in a request.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class LimitsAttribute(long min, long max) : Attribute
{
    public long Min => min;

    public long Max => max;
}

/// <summary>Converts between JSON and an <see cref="IBody"/>. A serializer would copy the application's values, and round their numbers.</summary>
internal static class BodyJson
{
    // Activator searches for the constructor at each call, which costs more than reading the fields.
    private static readonly ConcurrentDictionary<Type, ConstructorInfo> Constructors = [];

    public static JObject ToJson(this IBody body)
    {
        JObject json = [];
        foreach ((string name, object? value) in FieldsOf(body))
            json.Add(name, Of(value));
        return json;
    }

    /// <summary>Like <see cref="Of"/>, for a response that is only written. It builds no tree, which costs more than a list's query.</summary>
    public static JToken ToOutput(object? response) => new JRaw((JsonWriter writer) => Write(response, writer));

    /// <exception cref="MeshException">A field is missing or invalid.</exception>
    public static T Read<T>(this CommandFields fields)
        where T : IBody => (T)Create(typeof(T), Array.ConvertAll(BodyField.AllOf(typeof(T)), field => field.Read(fields)));

    /// <param name="values">One for each of its fields.</param>
    public static IBody Create(Type type, object?[] values)
    {
        ConstructorInfo constructor = Constructors.GetOrAdd(type, static type => type.GetConstructors().Single());
        int parameters = constructor.GetParameters().Length;
        var body = (IBody)constructor.Invoke(values[..parameters]);
        BodyField[] fields = BodyField.AllOf(type);
        for (int i = parameters; i < fields.Length; i++)
            fields[i].Property.SetValue(body, values[i]);
        return body;
    }

    /// <summary>The fields that are written, in their order.</summary>
    public static IEnumerable<(string Name, object? Value)> FieldsOf(IBody body)
    {
        foreach (BodyField field in BodyField.AllOf(body.GetType()))
        {
            object? value = field.Property.GetValue(body);
            bool isUnset = value is null || (value is false && field.Property.PropertyType == typeof(bool));
            if (!isUnset || !field.IsOptional || field.Companion?.GetValue(body) is not null)
                yield return (field.Name, value);
        }
    }

    /// <summary>The fields of a request as parameters of a query.</summary>
    public static IEnumerable<(string Name, string Type, string Meaning)> ParametersOf(Type request) =>
        BodyField.AllOf(request).Select(field => (field.Name, field.ParameterType, field.Description));

    /// <param name="value">A body, a list of them, or the value of a field.</param>
    public static JToken Of(object? value) => value switch
    {
        null => JValue.CreateNull(),
        IBody body => body.ToJson(),
        AnyJson any => any.Token,
        int number => new JValue(number),
        PeerId id => new JValue(id.ToString()),
        IDictionary map => new JObject(map.Keys.Cast<string>().Select(key => new JProperty(key, Of(map[key])))),
        Array items => new JArray(items.Cast<object?>().Select(Of)),
        _ => new JValue(value),
    };

    /// <summary>Tags or headers, in the order in which they are written.</summary>
    public static Dictionary<string, string> Sorted(IEnumerable<KeyValuePair<string, string>> pairs) =>
        new(pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal), StringComparer.Ordinal);

    public static string[] Texts<T>(IEnumerable<T> values)
        where T : struct => [.. values.Select(value => value.ToString()!)];

    public static string NameOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static void Write(object? value, JsonWriter writer)
    {
        switch (value)
        {
            case IBody body:
                writer.WriteStartObject();
                foreach ((string name, object? field) in FieldsOf(body))
                {
                    writer.WritePropertyName(name);
                    Write(field, writer);
                }

                writer.WriteEndObject();
                break;
            case Array items:
                writer.WriteStartArray();
                foreach (object? item in items)
                    Write(item, writer);
                writer.WriteEndArray();
                break;
            case null or string or bool or int or long:
                writer.WriteValue(value);
                break;
            default:
                JsonText.Write(Of(value), writer);
                break;
        }
    }
}
