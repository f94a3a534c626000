using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Checks the query and the body of a request against the description of its route.</summary>
internal static class RequestFields
{
    /// <summary>The route's handler, behind the refusal of unknown query parameters and of a body that it would not read.</summary>
    public static RequestDelegate Checked(ApiRoute route)
    {
        // Probes and scrapers add parameters of their own.
        if (!route.Path.Contains("/api/", StringComparison.Ordinal))
            return route.Serve;
        string[] parameters = route.QueryNames;
        return async http =>
        {
            // The endpoint of a HEAD request does not name the route that serves it.
            http.Features.Set(route);

            // The application's authentication may read a bearer token from the query (RFC 6750), because EventSource cannot set headers.
            KnownFields.Require(http.Request.Query.Keys.Where(name => name != "access_token"), parameters, "query parameter");
            if (route.Body is null && http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false)
                await RequireNoBodyAsync(http, parameters);
            await route.Serve(http);
        };
    }

    /// <summary>Reads the fields of the body. An empty body counts as an empty object.</summary>
    public static async Task<CommandFields> BodyAsync(HttpContext http)
    {
        CommandFields fields = CommandFields.Read(await RequestGuard.ReadBodyAsync(http) is { Length: > 0 } body ? body : "{}"u8.ToArray(), "body");
        KnownFields.Require(fields.Names, http.Features.GetRequiredFeature<ApiRoute>().BodyFields!);
        return fields;
    }

    private static async Task RequireNoBodyAsync(HttpContext http, string[] parameters)
    {
        string body = Encoding.UTF8.GetString(await RequestGuard.ReadBodyAsync(http)).Trim();
        if (body is "" or "{}")
            return;
        string remedy = parameters.Length == 0 ? "omit it" : $"use the query parameters {string.Join(", ", parameters)}";
        throw new MeshException(MeshErrors.BadCommand, $"the body is '{Printable.Brief(body)}', but this call reads none; {remedy}");
    }
}
