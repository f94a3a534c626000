using System.Reflection;
using System.Runtime.CompilerServices;

namespace PeerPigeon.Actors.Common;

/// <summary>Restores the properties of one type that have no setter, but a field of their name and type, such as <c>Total => _total</c>.</summary>
/// <remarks>
/// The getter could also be <c>_total + Tax</c>. So the field is set after all other members, and only if that gives the property the received value.
/// </remarks>
internal sealed class NamedFields(Type owner)
{
    private static readonly object Unavailable = new();

    private readonly ConditionalWeakTable<object, List<(PropertyInfo, FieldInfo, object?)>> _received = [];

    /// <summary>Whether the type has such a property.</summary>
    public bool HasAny { get; private set; }

    /// <summary>Creates a setter that keeps its value for <see cref="Restore"/>; null if the member has no such field.</summary>
    public Action<object, object?>? AddSetter(MemberInfo member)
    {
        if (member is not PropertyInfo property || owner.IsAbstract || MemberSetters.IsFramework(member.DeclaringType!))
            return null;
        if (Find(property) is not { } field || !IsReadable(property, field))
            return null;
        HasAny = true;
        return (target, value) => _received.GetOrCreateValue(target).Add((property, field, value));
    }

    /// <summary>Sets the fields of a value whose other members have been read.</summary>
    public void Restore(object target)
    {
        if (!_received.Remove(target, out List<(PropertyInfo, FieldInfo, object?)>? received))
            return;
        foreach ((PropertyInfo property, FieldInfo field, object? value) in received)
        {
            if (Equals(Get(property, target), value))
                continue;
            object? initial = field.GetValue(target);
            field.SetValue(target, value);
            if (!Equals(Get(property, target), value))
                field.SetValue(target, initial);
        }
    }

    /// <summary>The field that has the name and the type of a property.</summary>
    public static FieldInfo? Find(PropertyInfo property)
    {
        // The last three are the compilers' names for the field keyword, a primary constructor's parameter, and an F# property.
        string name = property.Name;
        string[] names = [$"_{name}", name, $"m_{name}", $"<{name}>k__BackingField", $"<{name}>P", $"{name}@"];
        return Array.Find(
            property.DeclaringType!.GetFields(MemberSetters.Instance),
            field => field.FieldType == property.PropertyType && names.Contains(field.Name, StringComparer.OrdinalIgnoreCase));
    }

    private static object? Get(PropertyInfo property, object target)
    {
        try
        {
            return property.GetValue(target);
        }
        catch (TargetInvocationException)
        {
            return Unavailable;
        }
    }

    private static bool HasCustomConverter(MemberInfo member)
    {
        Type?[] converters =
        [
            member.GetCustomAttribute<Newtonsoft.Json.JsonConverterAttribute>()?.ConverterType,
            member.GetCustomAttribute<System.Text.Json.Serialization.JsonConverterAttribute>()?.ConverterType,
        ];
        return converters.OfType<Type>().Any(type => !MemberSetters.IsFramework(type) && type.Namespace != "Newtonsoft.Json.Converters");
    }

    // A struct that keeps all its data private is refused when it is read.
    private static bool IsReadableStruct(Type type)
    {
        bool exposesData = type.GetFields(BindingFlags.Instance | BindingFlags.Public).Length > 0
            || type.GetProperties().Any(property => property.CanWrite || Find(property) is not null);
        return exposesData || MemberSetters.IsFramework(type) || HasCustomConverter(type);
    }

    // A cache such as Pattern => _pattern ??= new(Text) must stay unread, because JSON may be unable to create its type.
    private bool IsReadable(PropertyInfo property, FieldInfo field)
    {
        Type type = field.FieldType;
        if (HasCustomConverter(property))
            return false;      // it may only write
        if (JsonTreeConverter.Instance.CanConvert(type))
            return true;
        if (LossyValues.Refusal(type) is not null || type.IsAbstract)
            return false;
        if (type.IsValueType)
            return IsReadableStruct(Nullable.GetUnderlyingType(type) ?? type);
        object blank = BlankInstances.Create(owner);
        if (Get(property, blank) is not null)
            return false;
        object sample = type == typeof(string) ? property.Name : BlankInstances.Create(type);
        field.SetValue(blank, sample);
        return ReferenceEquals(Get(property, blank), sample);
    }
}
