using PeerPigeon.AspNetCore;

namespace PeerPigeon.Dashboard.Display;

/// <summary>Distinguishes plain text from malformed JSON, so that input with a missing bracket is not silently stored as a string.</summary>
internal static class JsonInput
{
    /// <summary>The parse error of text whose first or last character suggests JSON; null for valid JSON and for plain text.</summary>
    public static string? Fault(string text)
    {
        string bare = text.Trim();
        if (bare.Length == 0 || !(bare[0] is '{' or '[' or '"' || bare[^1] is '}' or ']'))
            return null;
        try
        {
            _ = JsonText.Parse(text);
            return null;
        }
        catch (FormatException fault)
        {
            return fault.Message;
        }
    }
}
