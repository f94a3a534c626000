using System.Reflection;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace PeerPigeon.Actors.Common;

/// <summary>Gives a constructor's parameter its declared default if the payload lacks it, and decides which parameters are required.</summary>
internal static class ParameterDefaults
{
    // Newtonsoft.Json passes null for a missing argument, so a received null needs another representation.
    private static readonly object ReceivedNull = new();

    /// <summary>Adjusts a contract whose parameters have a <see cref="Source"/>.</summary>
    public static void Apply(JsonObjectContract contract)
    {
        bool[] hasDefault = [.. contract.CreatorParameters.Select(parameter => Prepare(contract, parameter))];
        if (!hasDefault.Contains(true))
            return;
        var constructor = (ConstructorInfo)((Source)contract.CreatorParameters[0].AttributeProvider!).Parameter.Member;
        contract.OverrideCreator = arguments =>
        {
            for (var i = 0; i < arguments.Length; i++)
            {
                if (hasDefault[i])
                    arguments[i] = ReferenceEquals(arguments[i], ReceivedNull) ? null : arguments[i] ?? Type.Missing;
            }

            return constructor.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
        };
    }

    /// <summary>Whether a payload must have the argument: it has no default, and is not nullable.</summary>
    public static bool IsRequired(ParameterInfo? parameter) =>
        parameter is { IsOptional: false } && new NullabilityInfoContext().Create(parameter).WriteState == NullabilityState.NotNull;

    /// <summary>Whether the declaration of a member, or of its parameter, says what it is without a value.</summary>
    public static bool IsOptional(MemberInfo member, ParameterInfo? parameter)
    {
        NullabilityInfoContext context = new();
        NullabilityInfo nullability = member is PropertyInfo property ? context.Create(property) : context.Create((FieldInfo)member);
        return parameter is null ? nullability.ReadState != NullabilityState.NotNull : !IsRequired(parameter);
    }

    /// <summary>The parameter that stands for a member of a struct. Both libraries create a record struct without its constructor.</summary>
    public static ParameterInfo? OfStruct(MemberInfo member) =>
        member.DeclaringType is { IsValueType: true } type && type.GetConstructors() is [var constructor]
            ? Array.Find(constructor.GetParameters(), one => IsSameName(one.Name, member.Name) && one.ParameterType == MemberSetters.TypeOf(member))
            : null;

    /// <summary>The argument that Newtonsoft.Json reads for a property, which an attribute may have renamed.</summary>
    public static JsonProperty? ArgumentOf(JsonObjectContract contract, JsonProperty property) =>
        contract.CreatorParameters.GetClosestMatchProperty(property.PropertyName!)
        ?? contract.CreatorParameters.FirstOrDefault(one => IsSameName(one.PropertyName, property.UnderlyingName));

    /// <summary>Returns an action that gives a member of a struct its default, or null.</summary>
    public static Action<object>? InitializerOf(MemberInfo member)
    {
        if (OfStruct(member) is not { HasDefaultValue: true, DefaultValue: { } declared })
            return null;
        if (member is not PropertyInfo property || MemberSetters.BackingField(property) is not { } field)
            return null;
        Type valueType = Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType;
        object value = valueType.IsEnum ? Enum.ToObject(valueType, declared) : declared;
        return valueType.IsInstanceOfType(value) ? target => field.SetValue(target, value) : null;
    }

    /// <summary>Whether the sender may leave out a null or a zero, which must then not turn into the default.</summary>
    public static bool OmitsEmptyValue(JsonObjectContract contract, JsonProperty property)
    {
        bool omitsNull = (property.NullValueHandling ?? contract.ItemNullValueHandling) == NullValueHandling.Ignore && IsNullable(property);
        bool omitsZero = property.DefaultValueHandling?.HasFlag(DefaultValueHandling.Ignore) == true && property.DefaultValue is null;
        bool isConditional = property.DeclaringType!.GetMethod($"ShouldSerialize{property.UnderlyingName}", Type.EmptyTypes) is not null
            || property.GetIsSpecified is not null;
        return omitsNull || omitsZero || isConditional;
    }

    // Returns whether the parameter's default applies.
    private static bool Prepare(JsonObjectContract contract, JsonProperty parameter)
    {
        if (parameter.AttributeProvider is not Source { Parameter: { HasDefaultValue: true, DefaultValue: not null } })
            return false;
        JsonProperty? namesake = contract.Properties.GetClosestMatchProperty(parameter.PropertyName!);
        JsonProperty? property = namesake ?? contract.Properties.FirstOrDefault(one => IsSameName(one.UnderlyingName, parameter.PropertyName));
        if (property is not null && OmitsEmptyValue(contract, property))
            return false;
        bool refusesNull = (property?.IsRequiredSpecified == true ? property.Required : contract.ItemRequired)
            is Required.Always or Required.DisallowNull;
        if (!IsNullable(parameter) || parameter.Ignored || refusesNull)
            return true;
        parameter.Converter = new NullConverter(parameter.Converter);

        // The argument for a renamed property is read with that property's converter.
        if (namesake is null && property is not null)
            property.Converter = new NullConverter(property.Converter);
        return true;
    }

    private static bool IsSameName(string? one, string? other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    private static bool IsNullable(JsonProperty property) =>
        !property.PropertyType!.IsValueType || Nullable.GetUnderlyingType(property.PropertyType) is not null;

    /// <summary>Keeps the parameter, which Newtonsoft.Json's contract does not expose.</summary>
    internal sealed class Source(ParameterInfo parameter) : ReflectionAttributeProvider(parameter)
    {
        public ParameterInfo Parameter { get; } = parameter;
    }

    /// <summary>Reads null as <see cref="ReceivedNull"/>.</summary>
    private sealed class NullConverter(JsonConverter? inner) : ReadingConverter
    {
        public override bool CanWrite => true;

        public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
        {
            if (inner is { CanWrite: true })
                inner.WriteJson(writer, value, serializer);
            else
                serializer.Serialize(writer, value);
        }

        public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
        {
            if (inner is { CanRead: true })
                return inner.ReadJson(reader, objectType, existingValue, serializer) ?? ReceivedNull;
            if (objectType == typeof(string) && reader.TokenType is JsonToken.Integer or JsonToken.Float or JsonToken.Boolean)
                return PayloadReader.ReadJson(reader).ToString();      // keeps the spelling, as for any other string
            return serializer.Deserialize(reader, objectType) ?? ReceivedNull;
        }
    }
}
