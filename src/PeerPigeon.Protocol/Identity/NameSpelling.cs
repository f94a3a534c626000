using System.Globalization;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// Detects and displays characters that make a network name look like another. Names are compared exactly, so a lookalike name is a different
/// network.
/// </summary>
internal static class NameSpelling
{
    /// <summary>Describes an invisible or unusually encoded character in the name; null if there is none.</summary>
    public static string? Pitfall(NetworkName name)
    {
        string text = name.Value;
        if (char.IsWhiteSpace(text[0]) || char.IsWhiteSpace(text[^1]))
            return "has leading or trailing white space";
        for (var i = 0; i < text.Length; i++)
        {
            if (IsInvisible(text, i))
                return "has an invisible character or unusual white space";
            if (IsRewritten(text, i))
                return "is not in Unicode normalization form C (NFC)";
        }

        return null;
    }

    /// <summary>The name with such characters escaped, as in <c>team\u{20}</c>.</summary>
    public static string Visible(NetworkName name)
    {
        string text = name.Value;
        StringBuilder? shown = null;
        for (var i = 0; i < text.Length; i++)
        {
            bool isAtEnd = (string.IsNullOrWhiteSpace(text[..(i + 1)]) || string.IsNullOrWhiteSpace(text[i..])) && char.IsWhiteSpace(text[i]);
            if (isAtEnd || IsInvisible(text, i) || IsRewritten(text, i))
                (shown ??= new(text, 0, i, text.Length + 8)).Append(CultureInfo.InvariantCulture, $"\\u{{{(int)text[i]:x}}}");
            else
                shown?.Append(text[i]);
        }

        return shown?.ToString() ?? text;
    }

    // Joiners and selectors inside a name are part of emoji and of several scripts.
    private static bool IsInvisible(string text, int place) => text[place] switch
    {
        ' ' => false,
        '\u200c' or '\u200d' => place == 0 || place == text.Length - 1,
        '\u115f' or '\u1160' or '\u2800' or '\u3164' or '\uffa0' => true,
        var other => CharUnicodeInfo.GetUnicodeCategory(other) is UnicodeCategory.Format
            or UnicodeCategory.SpaceSeparator or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator,
    };

    private static bool IsRewritten(string text, int place) => ComposedForm.Rewrites(place == 0 ? '\0' : text[place - 1], text[place]);
}
