using System.Reflection;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>Checks that a value arrives as it was sent: reads its JSON as its own type, writes that copy, and compares the two.</summary>
internal static class ReadBack
{
    /// <summary>The copies of a larger value could exhaust a small heap.</summary>
    public const int MaxBytes = 256 << 10;

    private const int MaxTextLength = 300;

    private static readonly MethodInfo ReadMethod = new Func<ReadOnlyMemory<byte>, PayloadSerializer, object?>(Read<object>)
        .Method.GetGenericMethodDefinition();

    /// <summary>Describes the failure or the first difference; null if there is none.</summary>
    public static string? FindProblem(Type type, ReadOnlyMemory<byte> json, PayloadSerializer serializer)
    {
        if (Type.GetTypeCode(type) != TypeCode.Object || TypeGraph.IsOwn(type) || JsonTreeConverter.Instance.CanConvert(type))
            return null;
        try
        {
            RawJson sent = PayloadReader.Parse(json);
            RawJson copy = PayloadReader.Parse(serializer.Serialize(Read(ReceivedAs(type, sent), json, serializer)));
            return FindDifference(sent, copy) is { } path ? $"${Labels.Escape(path, MaxTextLength)} has another value after reading" : null;
        }
        catch (Exception error)
        {
            return $"it cannot be read ({Labels.Escape(error.Message, MaxTextLength)})";
        }
    }

    /// <summary>Deserializes a type that is known only at run time.</summary>
    public static object? Read(Type type, ReadOnlyMemory<byte> json, PayloadSerializer serializer) =>
        ReadMethod.MakeGenericMethod(type).Invoke(null, BindingFlags.DoNotWrapExceptions, binder: null, [json, serializer], culture: null);

    private static object? Read<T>(ReadOnlyMemory<byte> json, PayloadSerializer serializer) => serializer.Deserialize<T>(json);

    // No receiver declares the run-time type of a proxy, a query or a collection expression.
    private static Type ReceivedAs(Type type, RawJson sent)
    {
        if (type.Assembly.IsDynamic)
            return type.BaseType!;
        bool isCreatable = type.IsArray || type.GetConstructor(Type.EmptyTypes) is not null;
        if (isCreatable || CollectionTypes.ArgumentOf(type, typeof(IEnumerable<>)) is not { } item)
            return type;
        if (sent.Kind == RawJsonKind.Array)
            return typeof(List<>).MakeGenericType(item);
        return type.IsAssignableTo(typeof(System.Collections.IDictionary)) ? typeof(Dictionary<,>).MakeGenericType(item.GenericTypeArguments) : type;
    }

    private static string? FindDifference(RawJson sent, RawJson copy)
    {
        if (sent == copy)
            return null;
        if (sent.Kind != copy.Kind)
            return "";
        if (!JsonChildren.IsContainer(sent))
            return CanonicalJson.AreEqual(sent, copy) ? null : "";
        OrderedDictionary<string, RawJson> before = ChildrenOf(sent);
        OrderedDictionary<string, RawJson> after = ChildrenOf(copy);
        foreach (string step in before.Keys.Union(after.Keys, StringComparer.Ordinal))
        {
            if (FindDifference(before.GetValueOrDefault(step), after.GetValueOrDefault(step)) is { } rest)
                return step + rest;
        }

        return null;
    }

    private static OrderedDictionary<string, RawJson> ChildrenOf(RawJson json)
    {
        OrderedDictionary<string, RawJson> found = new(StringComparer.Ordinal);
        for (JsonChildren children = new(json); children.MoveNext();)
            found[children.Name is { } name ? $".{name}" : $"[{found.Count}]"] = children.Value;
        return found;
    }
}
