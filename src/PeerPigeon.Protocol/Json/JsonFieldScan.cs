namespace PeerPigeon.Protocol;

/// <summary>Scans a JSON object once and records the location of each known field's value.</summary>
internal static class JsonFieldScan
{
    /// <summary>Reads a whole text, which must be one object and is known to be UTF-8.</summary>
    /// <param name="slots">Receives one location per name; absent if the field is missing.</param>
    /// <param name="maxDepth">The maximum nesting depth, including this object.</param>
    /// <param name="maxMembers">The maximum number of fields, including unknown ones.</param>
    /// <param name="unknown">The number of unknown fields.</param>
    /// <param name="rejection">The first grammar fault if there is one, else the first duplicate or excess.</param>
    public static bool TryRun(
        ReadOnlySpan<byte> utf8, JsonFieldNames names, Span<JsonSlice> slots, int maxDepth, int maxMembers, out int unknown, out Rejection rejection)
    {
        unknown = 0;
        slots.Clear();
        var scanner = new JsonScanner(utf8, maxDepth);
        if (!scanner.TryOpen((byte)'{'))
        {
            rejection = NotAnObject(utf8, maxDepth);
            return false;
        }

        int fields = 0, duplicate = -1, next = 0;
        while (scanner.TryNextField(out JsonSlice name, out JsonSlice value))
        {
            fields++;
            int index = names.Find(utf8, name, next);
            if (index < 0)
            {
                unknown++;
                continue;
            }

            if (!slots[index].IsAbsent && duplicate < 0)
                duplicate = index;
            slots[index] = value;
            next = index + 1;
        }

        if (scanner.Fault != RejectReason.None || !scanner.AtEnd())
            rejection = JsonFaults.Describe(scanner, maxDepth);
        else if (fields > maxMembers)
            rejection = new(RejectReason.TooManyMembers, $"{fields} fields exceed {maxMembers}");
        else if (duplicate >= 0)
            rejection = new(RejectReason.DuplicateMember, $"field {names[duplicate]} occurs twice");
        else
            rejection = default;
        return rejection.Reason == RejectReason.None;
    }

    private static Rejection NotAnObject(ReadOnlySpan<byte> utf8, int maxDepth)
    {
        var scanner = new JsonScanner(utf8, maxDepth);
        return scanner.TryValue(depth: 0, out JsonSlice value) && scanner.AtEnd()
            ? new(RejectReason.NotAnObject, $"expected an object, found a JSON {value.Kind}")
            : JsonFaults.Describe(scanner, maxDepth);
    }
}
