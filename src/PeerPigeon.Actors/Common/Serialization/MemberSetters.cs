using System.Buffers.Binary;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Restores the members that both JSON libraries write and then skip on reading: private setters, read-only fields, and properties that only return
/// a field or a collection.
/// </summary>
internal static class MemberSetters
{
    public const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Creates the setter of a member.</summary>
    /// <param name="member">A property or a field.</param>
    /// <param name="get">The library's getter.</param>
    /// <param name="set">The library's setter, if it has one.</param>
    /// <param name="carriers">The members of the same type that are restored in any case.</param>
    /// <returns>Null for a property that is computed from other members.</returns>
    public static Action<object, object?>? For(MemberInfo member, Func<object, object?> get, Action<object, object?>? set, CarryingMembers carriers)
    {
        bool isCollection = CollectionTypes.IsCollection(TypeOf(member));
        bool mayHavePrivateSetter = set is null && member is PropertyInfo && !IsFramework(member.DeclaringType!);

        // Only the declaring type sees a private setter.
        if (mayHavePrivateSetter && member.DeclaringType!.GetProperty(member.Name, Instance | BindingFlags.DeclaredOnly) is { CanWrite: true } own)
            set = own.SetValue;
        FieldInfo? field = FieldOf(member, isCollection);
        if (set is not null)
            return isCollection && field is not null ? (target, items) => set(target, CollectionTypes.Like(field.GetValue(target), items)) : set;
        if (!isCollection)
            return field?.FieldType == TypeOf(member) ? field.SetValue : null;
        if (field is null && IsFramework(member.DeclaringType!) && CollectionTypes.ArgumentOf(TypeOf(member), typeof(ICollection<>)) is null)
            return null;
        if (field is null)
            return ThroughGetter(get, carriers);
        return IsWholeField(member) ? ThroughField(field) : ThroughView(field, carriers);
    }

    /// <summary>The field of an auto-property; null for any other property.</summary>
    public static FieldInfo? BackingField(PropertyInfo property) => property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true
        ? property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Instance)
        : null;

    /// <summary>The field that a member is or returns, or of which a collection is a view.</summary>
    public static FieldInfo? FieldOf(MemberInfo member, bool isCollection)
    {
        if (member is not PropertyInfo property)
            return (FieldInfo)member;
        if (IsFramework(property.DeclaringType!))
            return null;
        return BackingField(property) ?? ReturnedField(property) ?? (isCollection ? NamedCollection(property) : null);
    }

    /// <summary>Whether a member is backed by a field, and is not computed.</summary>
    public static bool HasField(MemberInfo member) => FieldOf(member, isCollection: true) is not null;

    /// <summary>Whether a member is a field, or returns one unchanged.</summary>
    public static bool IsWholeField(MemberInfo member) => FieldOf(member, isCollection: false) is not null;

    /// <summary>Whether a type belongs to .NET, whose private members are not set.</summary>
    public static bool IsFramework(Type type) =>
        type.Namespace is "System" || type.Namespace?.StartsWith("System.", StringComparison.Ordinal) == true;

    public static Type TypeOf(MemberInfo member) => member is PropertyInfo property ? property.PropertyType : ((FieldInfo)member).FieldType;

    private static Action<object, object?> ThroughGetter(Func<object, object?> get, CarryingMembers carriers)
    {
        CollectionOwnership ownership = new();
        return (target, items) => CollectionTypes.TryRefill(ownership.FindOwn(target, get, carriers), items);
    }

    // A view may filter its field, so it must not replace what another member restores.
    private static Action<object, object?> ThroughView(FieldInfo field, CarryingMembers carriers)
    {
        Action<object, object?> set = ThroughField(field);
        return (target, items) =>
        {
            if (!carriers.Restore(target, field.GetValue(target)))
                set(target, items);
        };
    }

    // Filling a collection in place keeps the views and event handlers that the constructor has attached to it.
    private static Action<object, object?> ThroughField(FieldInfo field)
    {
        CollectionOwnership ownership = new();
        return (target, items) =>
        {
            object? initial = field.GetValue(target);
            if (CollectionTypes.IsMutable(initial) && !ownership.IsOwnField(initial!))
                items = CollectionTypes.Like(initial, items);
            else if (CollectionTypes.TryRefill(initial, items))
                return;
            field.SetValue(target, items is null || field.FieldType.IsInstanceOfType(items) ? items : Convert(items, field.FieldType));
        };
    }

    // Lines => _lines.AsReadOnly() is found by its name, as Entity Framework finds it.
    private static FieldInfo? NamedCollection(PropertyInfo property) => property.DeclaringType!.GetFields(Instance).FirstOrDefault(field =>
        field.Name.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase)
        && CollectionTypes.ArgumentOf(field.FieldType, typeof(IEnumerable<>)) is { } item
        && item == CollectionTypes.ArgumentOf(property.PropertyType, typeof(IEnumerable<>)));

    // Released versions restore Total => _sum, which no name reveals. Code coverage rewrites IL, so no other rule may depend on it.
    // The getter's code is "ldarg.0, ldfld, ret", to which a debug build may add a local variable.
    private static FieldInfo? ReturnedField(PropertyInfo property)
    {
        ReadOnlySpan<byte> code = property.GetMethod?.GetMethodBody()?.GetILAsByteArray();
        code = code.TrimStart((byte)0);
        return code is [0x02, 0x7B, _, _, _, _, 0x2A] or [0x02, 0x7B, _, _, _, _, 0x0A, 0x2B, 0x00, 0x06, 0x2A]
            ? property.Module.ResolveField(BinaryPrimitives.ReadInt32LittleEndian(code[2..]), property.DeclaringType!.GenericTypeArguments, null)
            : null;
    }

    private static object Convert(object items, Type type)
    {
        if (!type.IsArray)
            return Activator.CreateInstance(type, items)!;
        object?[] all = [.. ((System.Collections.IEnumerable)items).Cast<object?>()];
        var array = Array.CreateInstanceFromArrayType(type, all.Length);
        all.CopyTo(array, 0);
        return array;
    }
}
