using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

/// <summary>Converts a query string to <see cref="CommandFields"/>, because JSON Lines commands use the same option names.</summary>
internal static class QueryFields
{
    /// <summary>Parses the query. A flag without a value is true. An invalid number or flag stays a string, and is refused when it is read.</summary>
    /// <param name="skipsEmpty">Whether to ignore empty values, such as blank form fields.</param>
    public static CommandFields Of(HttpRequest request, bool skipsEmpty = false)
    {
        ApiRoute route = request.HttpContext.Features.GetRequiredFeature<ApiRoute>();
        JObject fields = [];
        foreach ((string name, StringValues values) in request.Query)
        {
            string text = values.ToString();
            string? type = route.Query.FirstOrDefault(parameter => parameter.Name == name).Type;
            if (type == "boolean")
                fields[name] = text switch { "true" or "" => true, "false" => false, _ => text };
            else if (type == "integer" && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number))
                fields[name] = number;
            else if (text.Length > 0 || !skipsEmpty)
                fields[name] = text;
        }

        return CommandFields.Of(fields);
    }
}
