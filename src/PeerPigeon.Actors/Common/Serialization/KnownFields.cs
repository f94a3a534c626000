using System.Collections.Concurrent;
using System.Text.Json;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Refuses a payload in which an object has none of the fields of its type. Both libraries would read that as an empty value.</summary>
/// <remarks>A type with a required field needs no such check, so the payload of a typical record is not scanned.</remarks>
internal sealed class KnownFields(IJsonContracts contracts)
{
    // The library has already accepted the payload, perhaps with lenient options.
    private static readonly JsonReaderOptions Lenient =
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = int.MaxValue };

    private readonly ConcurrentDictionary<Type, JsonShape?> _shapes = [];
    private readonly ConcurrentDictionary<Type, Rule?> _rules = [];
    private Type? _lastUnchecked;      // saves the lookup in a run of messages of one type

    /// <summary>Describes the first such object; null if there is none.</summary>
    public string? FindProblem(Type type, ReadOnlySpan<byte> payload)
    {
        if (type == _lastUnchecked)
            return null;
        if (RuleOf(type) is { } rule)
            return rule.IsLeaf && payload.StartsWith(rule.UsualStart) ? null : Scan(payload, rule);
        _lastUnchecked = type;
        return null;
    }

    private static bool NeedsField(JsonShape shape) =>
        !shape.HasExtensionData && shape.Fields.Select(field => field.Need).DefaultIfEmpty().Max() is FieldNeed.Optional or FieldNeed.Expected;

    // An object with these is a reference, or has the fields of another type.
    private static bool IsMetadata(string name) => name is "$id" or "$ref" or "$type";

    private static void SkipRest(ref Utf8JsonReader reader, int depth)
    {
        // Nothing follows the root.
        while (depth > 0 && reader.CurrentDepth > depth)
            reader.Read();
    }

    private string? Scan(ReadOnlySpan<byte> payload, Rule rule)
    {
        Utf8JsonReader reader = new(payload, Lenient);
        reader.Read();
        return Visit(ref reader, rule);
    }

    private string? Visit(ref Utf8JsonReader reader, Rule? rule)
    {
        if (rule is not null && reader.TokenType == JsonTokenType.StartObject)
            return VisitObject(ref reader, rule);
        if (rule?.Shape.Item is null || reader.TokenType != JsonTokenType.StartArray)
        {
            reader.Skip();
            return null;
        }

        Rule? item = RuleOf(rule.Shape.Item);
        string? problem = null;
        while (problem is null && reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            problem = Visit(ref reader, item);
        return problem;
    }

    private string? VisitObject(ref Utf8JsonReader reader, Rule rule)
    {
        int depth = reader.CurrentDepth;
        string? unknown = null;
        var hasKnown = false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            bool isKnown = rule.Fields.TryGetValue(name, out Type? type);
            if (isKnown ? rule.IsLeaf : IsMetadata(name))
            {
                SkipRest(ref reader, depth);
                return null;
            }

            hasKnown |= isKnown;
            unknown ??= isKnown ? null : name;
            reader.Read();
            if (Visit(ref reader, RuleOf(type ?? rule.Shape.Item)) is { } problem)
                return problem;
        }

        bool isAccepted = hasKnown || !rule.NeedsField || (unknown is null && rule.MayBeEmpty);
        return isAccepted ? null : rule.Describe(unknown);
    }

    /// <returns>Null if neither the type nor any type inside it needs the check.</returns>
    private Rule? RuleOf(Type? type) => type is null ? null
        : _rules.TryGetValue(type, out Rule? rule) ? rule
        : _rules.GetOrAdd(type, CreateRule(type));

    private Rule? CreateRule(Type type)
    {
        if (ShapeOf(type) is not { } shape)
            return null;
        bool isLeaf = !ShapesInside(shape).Any(NeedsField);
        return isLeaf && !NeedsField(shape) ? null : new Rule(type, shape, isLeaf);
    }

    private IEnumerable<JsonShape> ShapesInside(JsonShape root)
    {
        HashSet<Type> seen = [];
        Queue<JsonShape> pending = new([root]);
        while (seen.Count < TypeGraph.MaxTypes && pending.TryDequeue(out JsonShape? shape))
        {
            foreach (Type part in shape.Fields.Select(field => field.Type).Append(shape.Item).OfType<Type>())
            {
                if (!seen.Add(part) || ShapeOf(part) is not { } inner)
                    continue;
                pending.Enqueue(inner);
                yield return inner;
            }
        }
    }

    private JsonShape? ShapeOf(Type type) => _shapes.GetOrAdd(type, TryDescribe);

    private JsonShape? TryDescribe(Type type)
    {
        try
        {
            return contracts.ShapeOf(type);
        }
        catch (Exception)
        {
            return null;      // the library fails in the same way if a payload has a value of this type
        }
    }

    /// <summary>The check of one type.</summary>
    private sealed class Rule(Type type, JsonShape shape, bool isLeaf)
    {
        public JsonShape Shape => shape;

        /// <summary>Whether none of its members needs the check.</summary>
        public bool IsLeaf => isLeaf;

        /// <summary>How a payload begins if a sender of the same type has written it.</summary>
        public byte[] UsualStart { get; } = [(byte)'{', .. RawJson.FromString(shape.Fields.FirstOrDefault()?.Name ?? "").Utf8.Span];

        public bool NeedsField { get; } = KnownFields.NeedsField(shape);

        public bool MayBeEmpty { get; } = shape.Fields.All(one => one.Need != FieldNeed.Expected);

        public Dictionary<string, Type?> Fields { get; } = Index(shape);

        public string Describe(string? unknown)
        {
            string expected = shape.Fields.MaxBy(one => one.Need)!.Name;
            string received = unknown is null ? "an empty object" : $"an object with '{Labels.Escape(unknown, 40)}'";
            return $"{received} has none of the fields of {type.Name}, such as '{expected}'; send those names, or read it as another type";
        }

        private static Dictionary<string, Type?> Index(JsonShape shape)
        {
            Dictionary<string, Type?> types = new(shape.IgnoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);

            // Names that differ only in case leave the type open.
            foreach (JsonField one in shape.Fields)
                types[one.Name] = types.ContainsKey(one.Name) ? null : one.Type;
            return types;
        }
    }
}
