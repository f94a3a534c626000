using System.Buffers.Binary;
using System.Reflection;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>Finds properties that are computed from a private field which the receiver cannot restore.</summary>
/// <remarks>It reads the code of accessors without following their calls, so its result is good for a warning, but not for a refusal.</remarks>
internal static class HiddenFields
{
    private const byte LoadField = 0x7B, LoadFieldAddress = 0x7C, StoreField = 0x7D;

    /// <summary>The first such property of a type, and its field; null if it has none.</summary>
    public static (string Property, string Field)? Find(Type type)
    {
        if (MemberSetters.IsFramework(type) || TypeGraph.IsOwn(type) || CollectionTypes.IsCollection(type) || IsAnnotated(type))
            return null;
        PropertyInfo[] properties = type.GetProperties();
        HashSet<string?> parameters = new(
            type.GetConstructors().SelectMany(constructor => constructor.GetParameters(), (_, one) => one.Name), StringComparer.OrdinalIgnoreCase);
        bool restoresArguments = parameters.IsSubsetOf(properties.Select(property => property.Name));
        foreach (FieldInfo field in type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic))
        {
            // The receiver's constructor gives such a field the same value.
            if (IsAnnotated(field) || (field.IsInitOnly && restoresArguments && !CollectionTypes.IsCollection(field.FieldType)))
                continue;
            PropertyInfo[] readers =
                Array.FindAll(properties, one => Uses(one.GetMethod, LoadField, field) || Uses(one.GetMethod, LoadFieldAddress, field));

            // A getter that writes the field uses it as a cache.
            bool isRestored = Array.Exists(readers, one =>
                one.CanWrite || MemberSetters.HasField(one) || parameters.Contains(one.Name) || Uses(one.GetMethod, StoreField, field));
            if (!isRestored && Array.Find(readers, one => !IsAnnotated(one)) is { } computed
                && !Array.Exists(properties, one => Uses(one.SetMethod, StoreField, field)))
                return (computed.Name, field.Name);
        }

        return null;
    }

    private static bool IsAnnotated(MemberInfo member) => member.CustomAttributes.Any(data => data.AttributeType.Name switch
    {
        "JsonIgnoreAttribute" or "JsonConverterAttribute" or "JsonObjectAttribute" or "DataContractAttribute" => true,
        "JsonPropertyAttribute" or "JsonIncludeAttribute" => member is FieldInfo,
        _ => false,
    });

    private static bool Uses(MethodInfo? accessor, byte opCode, FieldInfo field)
    {
        Span<byte> instruction = [opCode, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(instruction[1..], field.MetadataToken);
        return accessor?.Module == field.Module && accessor.GetMethodBody()?.GetILAsByteArray() is { } code
            && code.AsSpan().IndexOf(instruction) >= 0;
    }
}
