using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// The syntax of topics, which is that of NATS subjects: tokens separated by dots. In a pattern, <c>*</c> matches one token, and a final
/// <c>&gt;</c> matches one or more.
/// </summary>
/// <remarks>Topics are compared in normalized form, but travel as the application spelt them.</remarks>
internal static class Topics
{
    public const int MaxBytes = 256;

    // A run of messages passes the same string, which is then validated once. It has no wildcards.
    [ThreadStatic]
    private static string? _lastValid;

    /// <summary>Compares topics or patterns by their normalized form.</summary>
    public static IEqualityComparer<string?> Comparer => ComposedForm.Comparer;

    /// <summary>The form in which topics are compared: Unicode NFC. An ASCII topic is returned as it is.</summary>
    public static string Normalize(string topic) => ComposedForm.Normalize(topic);

    /// <summary>Validates a topic from the application. It also refuses the wildcards of MQTT and AMQP, which would match only themselves.</summary>
    public static string? ValidateInput(string? topic, bool allowsWildcards) =>
        Validate(topic, allowsWildcards) ?? (allowsWildcards && HasForeignWildcard(topic!)
            ? $"topic {Labels.Quote(topic!)} uses '+' or '#' as a wildcard; separate tokens with dots, and write '*' for one token or a final '>' "
                + "for the rest, as in 'sensors.*.temperature' or 'sensors.>'"
            : null);

    /// <summary>Returns why the text is not a topic on the wire, or null if it is one.</summary>
    public static string? Validate(string? topic, bool allowsWildcards)
    {
        if (string.IsNullOrEmpty(topic))
            return "the topic is empty; use tokens separated by dots, such as 'orders.new'";
        if (ReferenceEquals(topic, _lastValid))
            return null;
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
                return $"topic {Labels.Quote(topic)} has a misplaced wildcard; '*' must be a whole token between dots, and '>' the whole last token";
        }

        if (!allowsWildcards)
            _lastValid = topic;
        return null;
    }

    public static bool HasWildcard(ReadOnlySpan<char> pattern) => pattern.ContainsAny('*', '>');

    public static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> topic)
    {
        pattern = ComposedForm.Normalize(pattern);
        topic = ComposedForm.Normalize(topic);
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
        one = ComposedForm.Normalize(one);
        other = ComposedForm.Normalize(other);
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

    /// <summary>Whether every topic that matches <paramref name="inner"/> also matches <paramref name="outer"/>.</summary>
    public static bool Covers(string outer, string inner) =>
        Matches(outer, inner) && (!inner.EndsWith('>') || outer.EndsWith('>'));

    /// <summary>Replaces all tokens after the first <paramref name="depth"/> with <c>&gt;</c>. The result matches a superset.</summary>
    public static string Widen(string pattern, int depth) =>
        pattern.Split('.') is var tokens && tokens.Length > depth ? string.Join('.', tokens.Take(depth).Append(">")) : pattern;

    // Only a whole level counts, so 'lang.c#' and 'phone.+4930' are literal. So is a final '+' without slashes, as in 'calc.+'.
    private static bool HasForeignWildcard(string pattern)
    {
        foreach (Range level in pattern.AsSpan().SplitAny('.', '/'))
        {
            if (pattern.AsSpan(level) is "#" || (pattern.AsSpan(level) is "+" && (level.End.Value < pattern.Length || pattern.Contains('/'))))
                return true;
        }

        return false;
    }
}
