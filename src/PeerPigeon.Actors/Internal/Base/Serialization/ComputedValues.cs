using System.Reflection;

namespace PeerPigeon.Actors;

/// <summary>Refuses to send an object if a computed property would change, because a private field is not sent.</summary>
/// <remarks>
/// It reads the object back, and then gives the copy the private fields. Only a property that is wrong before and right afterwards is refused, so
/// caches and properties that depend on the time are not.
/// </remarks>
internal sealed class ComputedValues(Type type, PropertyInfo[] properties, FieldInfo[] fields)
{
    private const double RoundingError = 1e-6;

    [ThreadStatic]
    private static bool _isChecking;

    private readonly MethodInfo _read = new Func<PayloadSerializer, ReadOnlyMemory<byte>, object?>(Read<object>).Method
        .GetGenericMethodDefinition().MakeGenericMethod(type);

    /// <param name="type">The type.</param>
    /// <param name="written">The members that the serializer writes.</param>
    /// <returns>Null unless the type has both computed properties and private data.</returns>
    public static ComputedValues? For(Type type, IEnumerable<MemberInfo> written)
    {
        // The finalizer of a copy could release what the original still uses.
        if (MemberSetters.IsFramework(type) || TypeGraph.IsOwn(type) || type.Assembly.IsDynamic
            || (type.GetMethod("Finalize", MemberSetters.Instance, []) is { } finalizer && finalizer.DeclaringType != typeof(object)))
            return null;
        PropertyInfo[] computed = [.. written.OfType<PropertyInfo>().Where(one => !one.CanWrite && !MemberSetters.HasField(one))];
        return computed.Length > 0 && HiddenFields.All(type).ToArray() is [_, ..] hidden ? new(type, computed, hidden) : null;
    }

    /// <exception cref="NotSupportedException">A property would change.</exception>
    public void Check(object value)
    {
        if (_isChecking || MeshSerializer.Current?.Chosen is not { Library: not null } serializer
            || FindChanged(value, serializer) is not { } changed)
            return;
        throw new NotSupportedException(
            $"{type.Name}.{changed.Name} would arrive changed, because it is computed from private data that is not sent "
            + $"({string.Join(", ", fields.Select(one => one.Name))}); give it a setter, or mark the field with [JsonIgnore] to accept that");
    }

    private static object? Read<T>(PayloadSerializer serializer, ReadOnlyMemory<byte> json) => serializer.Deserialize<T>(json);

    // A setter that converts units restores its field only approximately.
    private static bool IsRounded(object? one, object? other) => (one, other) switch
    {
        (double a, double b) => Math.Abs(a - b) <= Math.Abs(a) * RoundingError,
        (float a, float b) => Math.Abs(a - b) <= Math.Abs(a) * RoundingError,
        _ => false,
    };

    private PropertyInfo? FindChanged(object value, PayloadSerializer serializer)
    {
        _isChecking = true;
        try
        {
            object copy = _read.Invoke(null, [serializer, serializer.Serialize(value)])!;
            (PropertyInfo Property, object? Sent)[] changed =
                [.. properties.Select(one => (Property: one, Sent: one.GetValue(value))).Where(one => !Has(copy, one.Property, one.Sent))];
            if (changed.Length == 0)
                return null;
            foreach (FieldInfo field in fields.Where(one => !IsRounded(one.GetValue(value), one.GetValue(copy))))
                field.SetValue(copy, field.GetValue(value));
            return Array.Find(changed, one => Has(copy, one.Property, one.Sent)).Property;
        }
        catch (Exception)
        {
            return null;      // a receiver reads it as another type, or gets this exception instead of a wrong value
        }
        finally
        {
            _isChecking = false;
        }

        bool Has(object target, PropertyInfo property, object? expected) => property.GetValue(target) is var actual
            && (Equals(actual, expected) || serializer.Serialize(actual).Span.SequenceEqual(serializer.Serialize(expected).Span));
    }
}
