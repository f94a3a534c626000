using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

/// <summary>Converts a query string to <see cref="CommandFields"/>, because JSON Lines commands use the same option names.</summary>
internal static class QueryFields
{
    private static readonly HashSet<string> Flags = new(StringComparer.Ordinal)
    {
        "all", "owned", "homeOnly", "frozen", "watch", "current", "remove", "monitor", "default", "dryRun", "unreadable", "dropped", "entries",
        "inGlobal", "anyWorker", "poll", "history", "content", "subscribers",
    };

    private static readonly HashSet<string> Numbers =
        new(StringComparer.Ordinal) { "ttl", "limit", "copies", "timeout", "amount", "wait", "olderThan", "asOf" };

    /// <summary>Parses the query. A flag without a value is true. An invalid number or flag stays a string, and is refused when it is read.</summary>
    /// <param name="skipsEmpty">Whether to ignore empty values, such as blank form fields.</param>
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
