using System.Buffers;
using System.Globalization;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// Writes and applies the <c>numbers</c> field of a frame or record, which preserves exact numbers (docs/internals/protocol.md, "Exact numbers").
/// </summary>
/// <remarks>
/// A legacy peer parses what it forwards and writes it again, which rounds every number to a double. It leaves strings alone, so the numbers
/// that it would change are repeated in a string: <c>0:1.10,3:9007199254740993</c>. A position counts the numbers and nulls of the value
/// in canonical order, which no forwarder changes. Nulls count because JavaScript writes one for a number beyond the range of a double.
/// </remarks>
internal static class ExactNumbers
{
    private static readonly SearchValues<byte> TokenStarts = SearchValues.Create("\"-0123456789"u8);
    private static readonly SearchValues<byte> NumberBytes = SearchValues.Create("+-.0123456789eE"u8);

    /// <summary>The numbers that a legacy peer would write differently; null if there are none.</summary>
    public static string? List(RawJson value) => Join(value, static text => NumberLiteral.IsStable(text) ? null : Encoding.ASCII.GetString(text));

    /// <summary>What the canonical form of a value omits: the numbers that a double does not hold, normalized; null if there are none.</summary>
    public static string? BeyondDouble(RawJson value) =>
        Join(value, static text => NumberLiteral.IsStable(text) || NumberLiteral.FitsDouble(text) ? null : NumberLiteral.Normalize(text));

    /// <summary>Puts the listed numbers back. An entry applies only where the value has the same double, so a list cannot change more.</summary>
    /// <param name="value">As received.</param>
    /// <param name="list">The <c>numbers</c> field. If it is absent or malformed, the value is unchanged.</param>
    public static RawJson Restore(RawJson value, RawJson list)
    {
        if (list.Kind != RawJsonKind.String)
            return value;
        ReadOnlySpan<byte> utf8 = value.Utf8.Span, entries = list.Utf8.Span[1..^1];
        List<JsonSlice> positions = Positions(value);
        List<(JsonSlice Place, byte[] Text)> changes = [];
        int last = -1;
        foreach (Range range in entries.Split((byte)','))
        {
            if (!TryReadEntry(entries[range], out int index, out ReadOnlySpan<byte> literal) || index <= last || index >= positions.Count)
                return value;
            last = index;
            JsonSlice place = positions[index];
            if (!place.Of(utf8).SequenceEqual(literal) && IsRounding(place.Of(utf8), literal))
                changes.Add((place, literal.ToArray()));
        }

        if (changes.Count == 0)
            return value;
        var output = new ArrayBufferWriter<byte>(utf8.Length + entries.Length);
        var copied = 0;
        foreach ((JsonSlice place, byte[] text) in changes.OrderBy(change => change.Place.Start))
        {
            output.Write(utf8[copied..place.Start]);
            output.Write(text);
            copied = place.End;
        }

        output.Write(utf8[copied..]);
        return new(output.WrittenMemory);
    }

    private static string? Join(RawJson value, Func<ReadOnlySpan<byte>, string?> entryOf)
    {
        if (!HasUnstableNumber(value.Utf8.Span))
            return null;
        List<JsonSlice> positions = Positions(value);
        var list = new StringBuilder();
        for (var i = 0; i < positions.Count; i++)
        {
            if (positions[i].Kind == RawJsonKind.Number && entryOf(positions[i].Of(value.Utf8.Span)) is { } entry)
                list.Append(CultureInfo.InvariantCulture, $"{(list.Length == 0 ? "" : ",")}{i}:{entry}");
        }

        return list.Length == 0 ? null : list.ToString();
    }

    // Runs for every message that is sent, so it neither sorts nor allocates.
    private static bool HasUnstableNumber(ReadOnlySpan<byte> json)
    {
        while (json.IndexOfAny(TokenStarts) is var start and >= 0)
        {
            json = json[start..];
            if (json[0] == '"')
            {
                int end = 1;
                while (json[end += json[end..].IndexOfAny((byte)'"', (byte)'\\')] == '\\')
                    end += 2;
                json = json[(end + 1)..];
                continue;
            }

            int length = json.IndexOfAnyExcept(NumberBytes) is var next and >= 0 ? next : json.Length;
            if (!NumberLiteral.IsStable(json[..length]))
                return true;
            json = json[length..];
        }

        return false;
    }

    private static List<JsonSlice> Positions(RawJson value)
    {
        List<JsonSlice> positions = [];
        Collect(value, new(0, value.Utf8.Length, value.Kind, Escaped: false), positions);
        return positions;
    }

    // Recursion is bounded by the depth of a value.
    private static void Collect(RawJson root, JsonSlice slice, List<JsonSlice> positions)
    {
        RawJson value = root.At(slice);
        if (slice.Kind is RawJsonKind.Number or RawJsonKind.Null)
        {
            positions.Add(slice);
        }
        else if (slice.Kind == RawJsonKind.Array)
        {
            JsonScanner scanner = value.Scan('[');
            while (scanner.TryNextElement(out JsonSlice element))
                Collect(root, element with { Start = slice.Start + element.Start }, positions);
        }
        else if (slice.Kind == RawJsonKind.Object)
        {
            SortedDictionary<string, JsonSlice> fields = new(StringComparer.Ordinal);
            JsonScanner scanner = value.Scan('{');
            while (scanner.TryNextField(out JsonSlice name, out JsonSlice member))
                fields[JsonUnescaper.ToText(name.BodyOf(value.Utf8.Span), name.Escaped)] = member with { Start = slice.Start + member.Start };
            foreach (JsonSlice member in fields.Values)
                Collect(root, member, positions);
        }
    }

    private static bool TryReadEntry(ReadOnlySpan<byte> entry, out int index, out ReadOnlySpan<byte> literal)
    {
        int colon = entry.IndexOf((byte)':');
        literal = entry[(colon + 1)..];
        var scanner = new JsonScanner(literal, 1);
        return int.TryParse(entry[..Math.Max(colon, 0)], NumberStyles.None, CultureInfo.InvariantCulture, out index)
            && scanner.TryValue(depth: 0, out JsonSlice number) && number.Kind == RawJsonKind.Number && number.Length == literal.Length;
    }

    private static bool IsRounding(ReadOnlySpan<byte> received, ReadOnlySpan<byte> literal) =>
        received[0] == 'n' ? double.IsInfinity(JsonNumber.ToDouble(literal)) : JsonNumber.ToDouble(received).Equals(JsonNumber.ToDouble(literal));
}
