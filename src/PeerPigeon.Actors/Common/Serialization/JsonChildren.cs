using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Walks the fields of an object or the elements of an array without copying them. As in a token tree, a repeated field keeps its first position
/// and its last value.
/// </summary>
internal ref struct JsonChildren
{
    private const int UsualFields = 32;

    private readonly RawJson _json;
    private readonly OrderedDictionary<string, RawJson>? _distinct;
    private JsonScanner _scanner;
    private int _next;
    private bool _hasEnded;

    public JsonChildren(RawJson json)
    {
        _json = json;
        _scanner = json.Scan(json.Kind == RawJsonKind.Object ? '{' : '[');
        _distinct = MayRepeatName(json) ? FieldsOf(json) : null;
    }

    /// <summary>The current field's name as a JSON string; absent in an array.</summary>
    public RawJson RawName { get; private set; }

    /// <summary>The current field's name; null in an array.</summary>
    public readonly string? Name => RawName.TryGetString(out string? name) ? name : null;

    public RawJson Value { get; private set; }

    public static bool IsContainer(RawJson json) => json.Kind is RawJsonKind.Object or RawJsonKind.Array;

    /// <summary>Indexes the fields of an object.</summary>
    public static OrderedDictionary<string, RawJson> FieldsOf(RawJson json)
    {
        OrderedDictionary<string, RawJson> fields = new(StringComparer.Ordinal);
        JsonScanner scanner = json.Scan('{');
        while (scanner.TryNextField(out JsonSlice name, out JsonSlice value))
            fields[JsonUnescaper.ToText(name.BodyOf(json.Utf8.Span), name.Escaped)] = json.At(value);
        return fields;
    }

    /// <summary>Whether a value or any value inside it matches. The condition gets the name of its field, if it has one, and the value.</summary>
    public static bool Any(RawJson json, Func<RawJson, RawJson, bool> matches, RawJson name = default)
    {
        if (matches(name, json))
            return true;
        if (!IsContainer(json))
            return false;
        for (JsonChildren children = new(json); children.MoveNext();)
        {
            if (Any(children.Value, matches, children.RawName))
                return true;
        }

        return false;
    }

    /// <summary>Whether two names of an object have the same hash. The names themselves would take ten times the memory.</summary>
    public static bool MayRepeatName(RawJson json)
    {
        if (json.Kind != RawJsonKind.Object)
            return false;
        Span<ulong> hashes = stackalloc ulong[UsualFields];
        var count = 0;
        JsonScanner scanner = json.Scan('{');
        while (scanner.TryNextField(out JsonSlice name, out _))
        {
            if (count == hashes.Length)
            {
                var larger = new ulong[2 * count];
                hashes.CopyTo(larger);
                hashes = larger;
            }

            hashes[count++] = HashOf(name.BodyOf(json.Utf8.Span), name.Escaped);
        }

        hashes[..count].Sort();
        for (var i = 1; i < count; i++)
        {
            if (hashes[i] == hashes[i - 1])
                return true;
        }

        return false;
    }

    public bool MoveNext()
    {
        if (_hasEnded)
            return false;
        if (_distinct is not null)
        {
            if (_next == _distinct.Count)
                return false;
            KeyValuePair<string, RawJson> next = _distinct.GetAt(_next++);
            RawName = RawJson.FromString(next.Key);
            Value = next.Value;
            return true;
        }

        JsonSlice name = default;
        _hasEnded = !(_json.Kind == RawJsonKind.Object ? _scanner.TryNextField(out name, out JsonSlice value) : _scanner.TryNextElement(out value));
        RawName = _json.At(name);
        Value = _json.At(value);
        return !_hasEnded;
    }

    // FNV-1a
    private static ulong HashOf(ReadOnlySpan<byte> name, bool isEscaped)
    {
        if (isEscaped)
        {
            var plain = new byte[name.Length];
            name = plain.AsSpan(0, JsonUnescaper.Unescape(name, plain));
        }

        ulong hash = 14695981039346656037;
        foreach (byte next in name)
            hash = unchecked((hash ^ next) * 1099511628211);
        return hash;
    }
}
