namespace PeerPigeon.Hocon;

/// <summary>Suggests the name that a misspelt one was meant to be.</summary>
internal static class NearName
{
    private const int MaxLength = 64;

    /// <summary>The nearest of <paramref name="names"/>, or null when none is near: two letters may differ, or a third of them.</summary>
    public static string? Of(string typed, IEnumerable<string> names) => names
        .Where(name => typed.Length > 2)
        .Select(name => (Name: name, Distance: Distance(typed, name)))
        .Where(near => near.Distance <= Math.Max(2, Math.Max(typed.Length, near.Name.Length) / 3))
        .OrderBy(near => near.Distance)
        .ThenBy(near => near.Name, StringComparer.Ordinal)
        .Select(near => near.Name)
        .FirstOrDefault();

    /// <summary>Levenshtein distance: letters to insert, delete or change.</summary>
    /// <returns>The distance; <see cref="int.MaxValue"/> if it exceeds <paramref name="limit"/>, which is much faster to find out.</returns>
    internal static int Distance(ReadOnlySpan<char> a, ReadOnlySpan<char> b, int limit = MaxLength)
    {
        if (a.Length > MaxLength || b.Length > MaxLength || Math.Abs(a.Length - b.Length) > limit)
            return int.MaxValue;
        int shared = a.CommonPrefixLength(b);
        a = a[shared..];
        b = b[shared..];
        int[] row = [.. Enumerable.Range(0, b.Length + 1)];
        for (var i = 1; i <= a.Length; i++)
        {
            int diagonal = row[0];
            int least = row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                int change = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(change, 1 + Math.Min(row[j], row[j - 1]));
                least = Math.Min(least, row[j]);
            }

            if (least > limit)
                return int.MaxValue;
        }

        return row[b.Length] <= limit ? row[b.Length] : int.MaxValue;
    }
}
