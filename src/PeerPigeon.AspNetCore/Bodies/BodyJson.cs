using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The record of a request or a response. It is the schema in the OpenAPI document, and what HTTP, JSON Lines and the tool use.</summary>
/// <remarks>Its fields are written in their order. An optional one, which has a default or is no parameter, is omitted while null or false.</remarks>
internal interface IBody;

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
    private static readonly ConcurrentDictionary<Type, Field[]> Fields = [];

    public static JObject ToJson(this IBody body)
    {
        JObject json = [];
        foreach (Field field in Fields.GetOrAdd(body.GetType(), FieldsOf))
        {
            object? value = field.Property.GetValue(body);
            bool isUnset = value is null || (value is false && field.Property.PropertyType == typeof(bool));
            if (!isUnset || !field.IsOptional || field.Companion?.GetValue(body) is not null)
                json.Add(field.Name, Of(value));
        }

        return json;
    }

    /// <exception cref="MeshException">A field is missing or invalid.</exception>
    public static T Read<T>(this CommandFields fields)
        where T : IBody => (T)Activator.CreateInstance(typeof(T), [.. Fields.GetOrAdd(typeof(T), FieldsOf).Select(field => field.Read(fields))])!;

    /// <param name="value">A body, a list of them, or the value of a field.</param>
    public static JToken Of(object? value) => value switch
    {
        null => JValue.CreateNull(),
        IBody body => body.ToJson(),
        AnyJson any => any.Token,
        int number => new JValue(number),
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

    private static Field[] FieldsOf(Type body)
    {
        string?[] required = [.. body.GetConstructors().Single().GetParameters().Where(one => !one.HasDefaultValue).Select(one => one.Name)];
        IEnumerable<PropertyInfo> properties = body.GetProperties(BindingFlags.Public | BindingFlags.Instance).OrderBy(one => one.MetadataToken);
        return [.. properties.Select(property => new Field(property, IsOptional: !required.Contains(property.Name)))];
    }

    private sealed record Field(PropertyInfo Property, bool IsOptional)
    {
        public string Name { get; } = JsonNamingPolicy.CamelCase.ConvertName(Property.Name);

        public PropertyInfo? Companion { get; } =
            Property.GetCustomAttribute<PresentWithAttribute>() is { } with ? Property.DeclaringType!.GetProperty(with.Other) : null;

        private LimitsAttribute? Limits { get; } = Property.GetCustomAttribute<LimitsAttribute>();

        private Type Type { get; } = Nullable.GetUnderlyingType(Property.PropertyType) ?? Property.PropertyType;

        /// <returns>Null for the default.</returns>
        public object? Read(CommandFields fields) => IsOptional && !fields.Has(Name) ? null : Type switch
        {
            _ when Type == typeof(string) => fields.Text(Name),
            _ when Type == typeof(bool) => fields.Flag(Name),
            _ when Type == typeof(int) => (int)fields.Number(Name, Limits!.Min, Limits.Max),
            _ when Type == typeof(long) => fields.Number(Name, Limits!.Min, Limits.Max),
            _ when Type == typeof(string[]) => fields.Texts(Name),
            _ when Type == typeof(Dictionary<string, string>) => fields.OptionalTextMap(Name),
            _ when Type == typeof(AnyJson) => new AnyJson(fields.Content(Name)),
            _ => throw new NotSupportedException($"a request cannot have a field of the type {Type}"),
        };
    }
}
