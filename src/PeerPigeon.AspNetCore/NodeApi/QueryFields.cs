using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

/// <summary>The query of a request as the fields of a command of JSON Lines, where the same options have the same names.</summary>
internal static class QueryFields
{
    private static readonly HashSet<string> Flags = new(StringComparer.Ordinal) { "owned", "homeOnly", "frozen", "watch", "current", "remove" };
    private static readonly HashSet<string> Numbers = new(StringComparer.Ordinal) { "ttl", "limit", "copies", "timeout", "amount", "wait" };

    /// <summary>Reads it. A flag may stand alone. What should be a number or a flag and is none stays a text, and is refused as one.</summary>
    /// <param name="request">The request.</param>
    /// <param name="skipsEmpty">Whether an empty text says nothing, as in a form that was not filled in.</param>
    public static CommandFields Of(HttpRequest request, bool skipsEmpty = false)
    {
        JObject fields = [];
        foreach ((string name, StringValues values) in request.Query)
        {
            string text = values.ToString();
            if (Flags.Contains(name))
                fields[name] = text switch { "true" or "" => true, "false" => false, _ => text };
            else if (Numbers.Contains(name) && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number))
                fields[name] = number;
            else if (text.Length > 0 || !skipsEmpty)
                fields[name] = text;
        }

        return CommandFields.Of(fields);
    }
}
