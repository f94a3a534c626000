using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>Shows a value's public data on one line, without using the serializers under test.</summary>
internal static class Description
{
    private const BindingFlags Public = BindingFlags.Public | BindingFlags.Instance;
    private const int MaxDepth = 8;

    public static string Of(object? value, int depth = 0) => value switch
    {
        null => "null",
        _ when depth > MaxDepth => "…",
        string text => JsonSerializer.Serialize(text),
        bool or int => $"{value}",
        DateTime or DateTimeOffset or DateOnly or TimeOnly => $"{value:O}",
        JToken token => $"JToken({token.ToString(Newtonsoft.Json.Formatting.None)})",
        JsonNode node => $"JsonNode({node.ToJsonString()})",
        JsonElement element => $"JsonElement({element.GetRawText()})",
        IMessage message => Guarded(() => $"{message}"),
        ReadOnlyMemory<byte> bytes => Of(bytes.ToArray(), depth),
        IFormattable simple => $"{value.GetType().Name}({simple.ToString(null, CultureInfo.InvariantCulture)})",
        Version or System.Text.StringBuilder => $"{value}",
        Delegate or Stream => value.GetType().Name,
        IEnumerable items => Guarded(() => $"[{string.Join(", ", items.Cast<object?>().Select(item => Of(item, depth + 1)))}]"),
        _ => $"{value.GetType().Name} {{ {string.Join(", ", MembersOf(value, depth + 1))} }}",
    };

    private static IEnumerable<string> MembersOf(object value, int depth)
    {
        foreach (PropertyInfo property in value.GetType().GetProperties(Public).Where(property => property.GetIndexParameters() is []))
            yield return $"{property.Name} = {Guarded(() => Of(property.GetValue(value), depth))}";
        foreach (FieldInfo field in value.GetType().GetFields(Public))
            yield return $"{field.Name} = {Of(field.GetValue(value), depth)}";
    }

    // A damaged value can throw when it is read.
    private static string Guarded(Func<string> describe)
    {
        try
        {
            return describe();
        }
        catch (Exception error)
        {
            return $"<throws {error.GetBaseException().GetType().Name}>";
        }
    }
}
