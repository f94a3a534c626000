using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// The syntax of topics, which is that of NATS subjects: tokens separated by dots. In a pattern, <c>*</c> matches one token, and a final
/// <c>&gt;</c> matches one or more.
/// </summary>
internal static class Topics
{
    public const int MaxBytes = 256;

    /// <summary>Returns why the text is not a topic, or null if it is one.</summary>
    public static string? Validate(string? topic, bool allowsWildcards)
    {
        if (string.IsNullOrEmpty(topic))
            return "the topic is empty; use tokens separated by dots, such as 'orders.new'";
        if (Encoding.UTF8.GetByteCount(topic) is > MaxBytes and int bytes)
            return $"topic {Labels.Quote(topic)} has {bytes} bytes, and the limit is {MaxBytes}; shorten it";
        if (!Labels.IsPrintable(topic, allowsSpaces: false))
            return $"topic {Labels.Quote(topic)} contains white space or an invisible character; separate its tokens with dots";
        foreach (Range range in topic.AsSpan().Split('.'))
        {
            ReadOnlySpan<char> token = topic.AsSpan(range);
            if (token.IsEmpty)
                return $"topic {Labels.Quote(topic)} has an empty token; remove the extra dot";
            if (!HasWildcard(token))
                continue;
            if (!allowsWildcards)
                return $"topic {Labels.Quote(topic)} contains a wildcard, which only subscriptions and handlers may use; name one topic";
            if (token.Length > 1 || (token is ">" && range.End.Value != topic.Length))
                return $"topic {Labels.Quote(topic)} has a misplaced wildcard; '*' must be a whole token, and '>' the whole last token";
        }

        return null;
    }

    public static bool HasWildcard(ReadOnlySpan<char> pattern) => pattern.ContainsAny('*', '>');

    public static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> topic)
    {
        MemoryExtensions.SpanSplitEnumerator<char> tokens = topic.Split('.');
        foreach (Range range in pattern.Split('.'))
        {
            ReadOnlySpan<char> expected = pattern[range];
            if (!tokens.MoveNext())
                return false;
            if (expected is ">")
                return true;
            if (expected is not "*" && !expected.SequenceEqual(topic[tokens.Current]))
                return false;
        }

        return !tokens.MoveNext();
    }

    /// <summary>Whether some topic matches both patterns.</summary>
    public static bool Overlap(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        MemoryExtensions.SpanSplitEnumerator<char> tokens = other.Split('.');
        foreach (Range range in one.Split('.'))
        {
            if (!tokens.MoveNext())
                return false;
            ReadOnlySpan<char> left = one[range], right = other[tokens.Current];
            if (left is ">" || right is ">")
                return true;
            if (left is not "*" && right is not "*" && !left.SequenceEqual(right))
                return false;
        }

        return !tokens.MoveNext();
    }

    /// <summary>Replaces all tokens after the first <paramref name="depth"/> with <c>&gt;</c>. The result matches a superset.</summary>
    public static string Widen(string pattern, int depth) =>
        pattern.Split('.') is var tokens && tokens.Length > depth ? string.Join('.', tokens.Take(depth).Append(">")) : pattern;
}
