using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Walks the fields of an object or the elements of an array without copying them. A repeated field appears each time.</summary>
internal ref struct JsonChildren(RawJson json)
{
    private JsonScanner _scanner = json.Scan(json.Kind == RawJsonKind.Object ? '{' : '[');
    private bool _hasEnded;

    /// <summary>The current field's name as a JSON string; absent in an array.</summary>
    public RawJson RawName { get; private set; }

    /// <summary>The current field's name; null in an array.</summary>
    public readonly string? Name => RawName.TryGetString(out string? name) ? name : null;

    public RawJson Value { get; private set; }

    public static bool IsContainer(RawJson json) => json.Kind is RawJsonKind.Object or RawJsonKind.Array;

    /// <summary>Indexes the fields of an object. A repeated field keeps its first position and its last value.</summary>
    public static OrderedDictionary<string, RawJson> FieldsOf(RawJson json)
    {
        OrderedDictionary<string, RawJson> fields = new(StringComparer.Ordinal);
        JsonScanner scanner = json.Scan('{');
        while (scanner.TryNextField(out JsonSlice name, out JsonSlice value))
            fields[JsonUnescaper.ToText(name.BodyOf(json.Utf8.Span), name.Escaped)] = json.At(value);
        return fields;
    }

    public bool MoveNext()
    {
        if (_hasEnded)
            return false;
        JsonSlice name = default;
        _hasEnded = !(json.Kind == RawJsonKind.Object ? _scanner.TryNextField(out name, out JsonSlice value) : _scanner.TryNextElement(out value));
        RawName = json.At(name);
        Value = json.At(value);
        return !_hasEnded;
    }
}
