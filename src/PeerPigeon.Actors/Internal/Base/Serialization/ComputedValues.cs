using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace PeerPigeon.Actors;

/// <summary>Refuses an object that has been read if one of its <see cref="HiddenFields"/> is missing, so that a property has changed.</summary>
/// <remarks>Only the receiver can tell: another type, or a token, reads the same JSON correctly.</remarks>
internal sealed class ComputedValues
{
    private readonly ConditionalWeakTable<object, object?> _received = [];
    private readonly PropertyInfo _property;
    private readonly FieldInfo[] _fields;

    private ComputedValues(PropertyInfo property, FieldInfo[] fields) => (_property, _fields) = (property, fields);

    /// <summary>The checks of a type, by the name of their property.</summary>
    /// <remarks>A struct has no identity under which a value could be noted, and only simple values can be compared.</remarks>
    public static Dictionary<string, ComputedValues> Of(Type type) => HiddenFields.Find(type)
        .Where(found => type.IsClass && IsSimple(Nullable.GetUnderlyingType(found.Property.PropertyType) ?? found.Property.PropertyType))
        .GroupBy(found => found.Property.Name, StringComparer.Ordinal)
        .ToDictionary(
            group => group.Key, group => new ComputedValues(group.First().Property, [.. group.Select(found => found.Field)]), StringComparer.Ordinal);

    /// <summary>Takes the place of the property's setter.</summary>
    public void Note(object target, object? value) => _received.AddOrUpdate(target, value);

    /// <summary>Call it once all members are set.</summary>
    /// <exception cref="NotSupportedException">The property has another value than the sender's.</exception>
    public void Verify(object target)
    {
        // If the fields have values, something has restored them, and a difference has another cause, such as the time of day.
        if (_received.Remove(target, out object? sent) && Array.Find(_fields, field => IsUnset(field.GetValue(target), field.FieldType)) is { } lost
            && HasChanged(target, sent))
        {
            throw new NotSupportedException(
                $"{_property.DeclaringType!.Name}.{_property.Name} would change, because it is computed from the private field {lost.Name}; "
                + "give it a setter, or mark it with [JsonIgnore]");
        }
    }

    private static bool IsSimple(Type type) => Type.GetTypeCode(type) != TypeCode.Object
        || type == typeof(DateTimeOffset) || type == typeof(TimeSpan) || type == typeof(DateOnly) || type == typeof(TimeOnly) || type == typeof(Guid);

    private static bool IsUnset(object? value, Type type) => type.IsValueType
        ? Equals(value, Array.CreateInstance(type, 1).GetValue(0))
        : value is null or "" or ICollection { Count: 0 };

    private bool HasChanged(object target, object? sent)
    {
        try
        {
            return !Equals(sent, _property.GetValue(target));
        }
        catch (TargetInvocationException)
        {
            return false;      // the application gets that exception if it uses the property, and never a wrong value
        }
    }
}
