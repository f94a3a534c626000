namespace PeerPigeon.AspNetCore;

/// <summary>Patterns for the names of documents. They are those of topics, except that a slash also separates tokens.</summary>
internal static class DocumentPatterns
{
    private const string Separators = "./";

    /// <exception cref="ArgumentException">A wildcard is misplaced.</exception>
    public static string Check(string pattern)
    {
        ArgumentException.ThrowIfNullOrEmpty(pattern);
        foreach (Range range in pattern.AsSpan().SplitAny(Separators))
        {
            string token = pattern[range];
            bool isWildcard = token == "*" || (token == ">" && range.End.Value == pattern.Length);
            if (!isWildcard && token.AsSpan().ContainsAny('*', '>'))
            {
                throw new ArgumentException(
                    $"'{Printable.Brief(pattern)}' has a misplaced wildcard; '*' must be a whole token, and '>' the last one, as in 'menu/>'",
                    nameof(pattern));
            }
        }

        return pattern;
    }

    public static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> name)
    {
        foreach (char expected in pattern)
        {
            if (name.IsEmpty)
                return false;
            if (expected == '>')
                return true;
            if (expected == '*')
                name = name[LengthOfToken(name)..];
            else if (expected == name[0])
                name = name[1..];
            else
                return false;
        }

        return name.IsEmpty;
    }

    private static int LengthOfToken(ReadOnlySpan<char> name) => name.IndexOfAny(Separators) is >= 0 and var end ? end : name.Length;
}
