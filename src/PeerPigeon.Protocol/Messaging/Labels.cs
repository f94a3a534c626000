using System.Globalization;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>The syntax of member names and tags. They are shown in logs and terminals, so they contain only printable characters.</summary>
/// <remarks>Like <see cref="Topics"/>, they are compared in normalized form, and announced as the application spelt them.</remarks>
internal static class Labels
{
    public const int MaxNameLength = 64, MaxTags = 32, MaxTagBytes = 768;

    /// <summary>Compares member names by their normalized form.</summary>
    public static IEqualityComparer<string?> NameComparer => ComposedForm.Comparer;

    /// <summary>The form in which names are compared: Unicode NFC.</summary>
    public static string NormalizeName(string name) => ComposedForm.Normalize(name);

    /// <summary>Whether a tag is among a member's tags.</summary>
    /// <remarks>
    /// Tags often come from configuration, where keys ignore case, a JSON boolean becomes <c>True</c>, and a batch file leaves a space after a
    /// value. None of that makes a different tag.
    /// </remarks>
    public static bool HasTag(IReadOnlyDictionary<string, string> tags, string key, string value) =>
        tags.GetValueOrDefault(key) == value
        || tags.Any(tag => IsSameTagKey(tag.Key, key) && NormalizeTagValue(tag.Value) == NormalizeTagValue(value));

    public static bool IsSameTagKey(string one, string other) =>
        ComposedForm.Normalize(one).Equals(ComposedForm.Normalize(other), StringComparison.OrdinalIgnoreCase);

    /// <summary>The form in which the values of tags are compared.</summary>
    public static string NormalizeTagValue(string value) =>
        bool.TryParse(value, out bool flag) ? (flag ? "true" : "false") : ComposedForm.Normalize(value.Trim());

    /// <summary>Returns why the text is not a member name, or null if it is one.</summary>
    public static string? ValidateName(string? name) =>
        string.IsNullOrEmpty(name) ? $"the member name is empty; use 1 to {MaxNameLength} characters, such as 'edge-1'"
        : name.Length > MaxNameLength ? $"member name {Quote(name)} has {name.Length} characters, and the limit is {MaxNameLength}; shorten it"
        : !IsPrintable(name, allowsSpaces: false) ? $"member name {Quote(name)} contains white space or an invisible character; use '-' instead"
        : PeerId.TryParse(name, out _) ? $"member name {Quote(name)} would be mistaken for a peer id; choose another name"
        : null;

    /// <summary>Returns why the tags cannot be announced, or null if they can.</summary>
    public static string? ValidateTags(IReadOnlyCollection<KeyValuePair<string, string>> tags)
    {
        if (tags.Count > MaxTags)
            return $"there are {tags.Count} tags, and the limit is {MaxTags}; remove some";
        var bytes = 0;
        foreach ((string key, string? value) in tags)
        {
            if (string.IsNullOrEmpty(key) || key.Contains('=') || !IsPrintable(key, allowsSpaces: false))
                return $"tag key {Quote(key ?? "")} is empty, or contains '=', white space or an invisible character; use a key such as 'role'";
            if (value is null || !IsPrintable(value, allowsSpaces: true))
                return $"the value of tag {Quote(key)} is missing or contains an invisible character; use printable text";
            bytes += RawJson.FromString($"{key}={value}").Utf8.Length;
        }

        return bytes > MaxTagBytes ? $"the tags have {bytes} bytes, and the limit is {MaxTagBytes}; keep larger values in a document" : null;
    }

    public static bool IsPrintable(string text, bool allowsSpaces)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange('!', '~'))
            return true;
        foreach (Rune rune in text.EnumerateRunes())
        {
            if (!IsPrintable(rune) && !(allowsSpaces && rune.Value == ' '))
                return false;
        }

        return true;
    }

    /// <summary>Quotes untrusted text for an error message.</summary>
    public static string Quote(string text) => $"'{Escape(text, MaxNameLength)}'";

    /// <summary>Shortens untrusted text, and escapes the characters that could alter a log or a terminal.</summary>
    public static string Escape(string text, int maxLength)
    {
        var escaped = new StringBuilder();
        foreach (Rune rune in text.EnumerateRunes())
        {
            if (escaped.Length >= maxLength)
                return escaped.Append('…').ToString();
            escaped.Append(IsPrintable(rune) || rune.Value == ' ' ? rune.ToString() : $"\\u{rune.Value:x4}");
        }

        return escaped.ToString();
    }

    private static bool IsPrintable(Rune rune) => !Rune.IsWhiteSpace(rune) && rune != Rune.ReplacementChar
        && Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format);
}
