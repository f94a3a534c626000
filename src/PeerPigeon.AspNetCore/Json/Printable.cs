using System.Globalization;
using System.Text;

namespace PeerPigeon.AspNetCore;

/// <summary>Escapes and truncates untrusted text, so that it is safe to print on a terminal.</summary>
internal static class Printable
{
    /// <summary>The maximum number of characters shown; longer text is truncated.</summary>
    public const int MaxLength = 4000;

    /// <summary>Escapes control characters and bidirectional formatting characters.</summary>
    public static string Of(string text)
    {
        string clipped = text.Length <= MaxLength ? text : string.Concat(text.AsSpan(0, MaxLength), "…");
        if (!clipped.Any(IsUnsafe))
            return clipped;

        StringBuilder safe = new(clipped.Length + 16);
        foreach (char c in clipped)
        {
            if (IsUnsafe(c))
                safe.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else
                safe.Append(c);
        }

        return safe.ToString();
    }

    /// <summary>Escapes a value for an error message, and truncates it to sixty characters.</summary>
    public static string Brief(string text) => Of(text.Length <= 60 ? text : string.Concat(text.AsSpan(0, 60), "…"));

    /// <summary>Like <see cref="Brief"/> for a URL that a user typed, with any user name, password or access token removed.</summary>
    public static string Address(string text)
    {
        if (text.IndexOf("access_token=", StringComparison.OrdinalIgnoreCase) is >= 0 and var token)
            text = $"{text[..token]}access_token=…";
        int at = text.LastIndexOf('@');
        if (at < 0)
            return Brief(text);
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        return Brief(string.Concat(scheme >= 0 && scheme < at ? text.AsSpan(0, scheme + "://".Length) : "", "…", text.AsSpan(at)));
    }

    /// <summary>User input for an error message: <see cref="Address"/> if it may contain credentials, otherwise <see cref="Brief"/>.</summary>
    public static string Input(string text) =>
        (text.LastIndexOf('@') is > 0 and var at && text.AsSpan(0, at).Contains(':')) || text.Contains('?', StringComparison.Ordinal)
            ? Address(text)
            : Brief(text);

    /// <summary>Whether the text needs no escaping.</summary>
    public static bool Is(string text) => !text.Any(IsUnsafe);

    /// <summary>Whether a terminal would interpret the character, or change the text direction for it.</summary>
    public static bool IsUnsafe(char c) =>
        char.IsControl(c) || c is '\u061c' or '\u200e' or '\u200f' or (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
