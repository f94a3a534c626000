using System.Collections.Concurrent;
using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>A property of an <see cref="IBody"/>, as a field of JSON.</summary>
internal sealed record BodyField(PropertyInfo Property, bool IsOptional)
{
    private static readonly ConcurrentDictionary<Type, BodyField[]> ByBody = [];

    private readonly LimitsAttribute? _limits = Property.GetCustomAttribute<LimitsAttribute>();

    public string Name { get; } = JsonNamingPolicy.CamelCase.ConvertName(Property.Name);

    /// <summary>The type of its values other than null.</summary>
    public Type ValueType { get; } = Nullable.GetUnderlyingType(Property.PropertyType) ?? Property.PropertyType;

    public bool IsNullable { get; } = new NullabilityInfoContext().Create(Property).ReadState == NullabilityState.Nullable;

    /// <inheritdoc cref="PresentWithAttribute" />
    public PropertyInfo? Companion { get; } =
        Property.GetCustomAttribute<PresentWithAttribute>() is { } with ? Property.DeclaringType!.GetProperty(with.Other) : null;

    public string Description => Property.GetCustomAttribute<DescriptionAttribute>()?.Description ?? "";

    /// <summary>Its type as a parameter of a query.</summary>
    public string ParameterType => Type.GetTypeCode(ValueType) switch
    {
        TypeCode.Boolean => "boolean",
        TypeCode.Int32 or TypeCode.Int64 => "integer",
        _ => "string",
    };

    /// <summary>The fields of a body in their order, beginning with the parameters of its constructor.</summary>
    public static BodyField[] AllOf(Type body) => ByBody.GetOrAdd(body, Find);

    /// <summary>Reads it from a request.</summary>
    /// <returns>Null for the default.</returns>
    public object? Read(CommandFields fields) => IsOptional && !fields.Has(Name) ? null : ValueType switch
    {
        _ when ValueType == typeof(string) => fields.Text(Name),
        _ when ValueType == typeof(PeerId) => fields.Peer(Name),
        _ when ValueType == typeof(bool) => fields.Flag(Name),
        _ when ValueType == typeof(int) => (int)fields.Number(Name, _limits!.Min, _limits.Max),
        _ when ValueType == typeof(long) => fields.Number(Name, _limits!.Min, _limits.Max),
        _ when ValueType == typeof(string[]) => fields.Texts(Name),
        _ when ValueType == typeof(Dictionary<string, string>) => fields.OptionalTextMap(Name),
        _ when ValueType == typeof(AnyJson) => new AnyJson(fields.Content(Name)),
        _ when ValueType == typeof(AnyJson[]) => fields.Contents(Name).Select(content => new AnyJson(content)).ToArray(),
        _ => throw new NotSupportedException($"a request cannot have a field of the type {ValueType}"),
    };

    private static BodyField[] Find(Type body)
    {
        string?[] required = [.. body.GetConstructors().Single().GetParameters().Where(one => !one.HasDefaultValue).Select(one => one.Name)];
        IEnumerable<PropertyInfo> properties = body.GetProperties(BindingFlags.Public | BindingFlags.Instance).OrderBy(one => one.MetadataToken);
        return [.. properties.Select(property => new BodyField(property, IsOptional: !required.Contains(property.Name)))];
    }
}
