using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Writes the node API's responses: JSON, and RFC 9457 problem documents with the mesh's error codes.</summary>
internal static class Problems
{
    public static Task WriteJsonAsync(HttpContext http, int status, JToken body) => WriteJsonAsync(http, status, Encode(body));

    public static Task WriteJsonAsync(HttpContext http, int status, byte[] utf8) => WriteAsync(http, status, utf8, "application/json");

    public static byte[] Encode(JToken body) => System.Text.Encoding.UTF8.GetBytes(JsonText.Of(body));

    public static Task WriteProblemAsync(HttpContext http, string code, string detail, int? status = null)
    {
        int number = status ?? StatusOf(code);
        if (number == StatusCodes.Status401Unauthorized)
            http.Response.Headers.WWWAuthenticate = "Bearer realm=\"peerpigeon\"";
        ProblemBody problem = new("about:blank", ReasonPhrases.GetReasonPhrase(number), number, detail, code);
        return WriteAsync(http, number, Encode(problem.ToJson()), "application/problem+json");
    }

    internal static int StatusOf(string code) => code switch
    {
        MeshErrors.NotAcknowledged or MeshErrors.OutboxExpired or MeshErrors.OutcomeUnknown or MeshErrors.Expired =>
            StatusCodes.Status504GatewayTimeout,
        MeshErrors.UnknownPeer or MeshErrors.NotFound or MeshErrors.NoHandler => StatusCodes.Status404NotFound,
        MeshErrors.ConnectedAlready
            or MeshErrors.NotConnected or MeshErrors.NoSignalingUrl or MeshErrors.HomeAway or MeshErrors.Conflict or MeshErrors.Frozen
            or MeshErrors.NotEncrypted or MeshErrors.NotReadable or MeshErrors.AmbiguousName or MeshErrors.KeyMissing
            or MeshErrors.NoState or MeshErrors.NameChanged or MeshErrors.BucketNotKept or MeshErrors.Cancelled or MeshErrors.NotManaged =>
            StatusCodes.Status409Conflict,
        MeshErrors.NotOwner or MeshErrors.Forbidden => StatusCodes.Status403Forbidden,
        MeshErrors.StoreFull => StatusCodes.Status507InsufficientStorage,
        MeshErrors.TooLarge => StatusCodes.Status413PayloadTooLarge,
        MeshErrors.OutboxFull or MeshErrors.LinkFull or MeshErrors.Busy or MeshErrors.PeerUnreachable => StatusCodes.Status503ServiceUnavailable,
        MeshErrors.HubUnreachable or MeshErrors.HandlerFailed or MeshErrors.Rejected or MeshErrors.Dead => StatusCodes.Status502BadGateway,
        MeshErrors.Unauthorized => StatusCodes.Status401Unauthorized,
        MeshErrors.ForeignOrigin => StatusCodes.Status403Forbidden,
        MeshErrors.Internal => StatusCodes.Status500InternalServerError,
        _ => StatusCodes.Status400BadRequest,
    };

    private static async Task WriteAsync(HttpContext http, int status, byte[] utf8, string type)
    {
        if (http.Response.HasStarted)
            return;
        http.Response.StatusCode = status;
        http.Response.ContentType = type;
        http.Response.Headers.CacheControl = "no-store";

        // In pieces, because the server's pool keeps as many buffers as one write needs.
        for (ReadOnlyMemory<byte> rest = utf8; !rest.IsEmpty;)
        {
            int piece = Math.Min(rest.Length, 64 * 1024);
            await http.Response.Body.WriteAsync(rest[..piece], http.RequestAborted);
            rest = rest[piece..];
        }
    }
}
