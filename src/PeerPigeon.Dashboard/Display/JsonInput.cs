using System.Text.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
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

    /// <exception cref="MeshException">The text is not JSON. The message has the line, because a byte offset does not help in an editor.</exception>
    public static JToken Parse(string text)
    {
        try
        {
            return JsonText.Parse(text);
        }
        catch (FormatException fault)
        {
            throw new MeshException(
                MeshErrors.BadContent,
                Fault(text) is null ? "This is not valid JSON. If it is text, put it in quotes." : $"This is not valid JSON{PlaceOf(text)}: {fault.Message}.");
        }
    }

    private static string PlaceOf(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return "";
        }
        catch (JsonException fault)
        {
            return $" at line {fault.LineNumber + 1}";
        }
    }
}
