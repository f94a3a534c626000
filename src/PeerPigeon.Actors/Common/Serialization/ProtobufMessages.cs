using System.Reflection;

namespace PeerPigeon.Actors.Common;

/// <summary>Refuses a generated Protobuf message that JSON would change. The types are recognized by name, so that we need no reference.</summary>
/// <remarks>
/// JSON sets every alternative of a <c>oneof</c> and every <c>optional</c> field, and cannot create a <c>ByteString</c>. Whether that harms a message
/// depends on its values, so each message of such a type is read back. Generated constructors have no side effects.
/// </remarks>
internal static class ProtobufMessages
{
    private const string Namespace = "Google.Protobuf";

    private static readonly MethodInfo ReadMethod = typeof(PayloadSerializer).GetMethod(nameof(PayloadSerializer.Deserialize))!;

    [ThreadStatic]
    private static bool _isChecking;

    /// <summary>Returns a check that throws if a serializer would change a message; null for other types, and for plain messages.</summary>
    public static Action<object, PayloadSerializer>? CheckFor(Type type)
    {
        if (type.GetInterface($"{Namespace}.IMessage")?.GetMethod("CalculateSize") is not { } sizeOf || FindRisk(type) is not { } risk)
            return null;
        return (message, serializer) =>
        {
            if (!_isChecking && !ArrivesIntact(message, serializer, sizeOf))
            {
                throw new NotSupportedException(
                    $"JSON would change this Protobuf message {type.Name}, which has {risk}; send it as the whole value, with the "
                    + "ProtobufSerializer of docs/build/serialization.md#protobuf");
            }
        };
    }

    private static string? FindRisk(Type type)
    {
        const string OneofSuffix = "OneofCase";
        PropertyInfo[] properties = type.GetProperties(BindingFlags.Instance | BindingFlags.Public);
        if (Array.Find(properties, property => property.PropertyType.Name.EndsWith(OneofSuffix, StringComparison.Ordinal)) is { } oneof)
            return $"the oneof {oneof.PropertyType.Name[..^OneofSuffix.Length]}";
        if (Array.Find(properties, property => type.GetProperty($"Has{property.Name}") is { CanWrite: false }) is { } optional)
            return $"the optional field {optional.Name}";
        if (Array.Find(properties, property => HoldsBytes(property.PropertyType)) is { } bytes)
            return $"the bytes field {bytes.Name}";
        return type.GetInterface($"{Namespace}.IExtendableMessage`1") is null ? null : "extensions";
    }

    private static bool HoldsBytes(Type type) => type.GenericTypeArguments.Append(type).Any(part => part.FullName == $"{Namespace}.ByteString");

    private static bool ArrivesIntact(object message, PayloadSerializer serializer, MethodInfo sizeOf)
    {
        _isChecking = true;
        try
        {
            object? copy = ReadMethod.MakeGenericMethod(message.GetType()).Invoke(serializer, [serializer.Serialize(message)]);

            // Equals compares the values of optional fields, and only the size shows whether they are set.
            return message.Equals(copy) && Equals(sizeOf.Invoke(message, null), sizeOf.Invoke(copy, null));
        }
        catch (Exception)
        {
            return false;      // the receiver would fail in the same way
        }
        finally
        {
            _isChecking = false;
        }
    }
}
