using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Hub;

/// <summary>Writes the HTTP error response for a client that the hub refuses.</summary>
internal static class HubProblem
{
    /// <summary>Writes a problem document (RFC 9457), whose <c>code</c> is the name of the counter.</summary>
    /// <param name="text">The message for the client.</param>
    /// <param name="retryAfter">How long the client should wait before retrying; null if unknown.</param>
    public static async Task WriteAsync(HttpContext http, int status, Refusal reason, string text, TimeSpan? retryAfter = null)
    {
        HttpResponse response = http.Response;
        response.StatusCode = status;
        response.Headers.AccessControlAllowOrigin = "*";
        if (status == StatusCodes.Status401Unauthorized && response.Headers.WWWAuthenticate.Count == 0)
            response.Headers.WWWAuthenticate = "Bearer";
        if (retryAfter is { } wait)
            response.Headers.RetryAfter = Math.Ceiling(wait.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        response.ContentType = "application/problem+json";
        await using Utf8JsonWriter json = new(response.BodyWriter);
        json.WriteStartObject();
        json.WriteString("title", text);
        json.WriteNumber("status", status);
        json.WriteString("code", HubCounters.NameOf(reason));
        json.WriteEndObject();
    }
}
