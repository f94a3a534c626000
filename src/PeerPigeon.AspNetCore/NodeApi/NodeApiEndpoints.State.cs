using Microsoft.AspNetCore.Http;

namespace PeerPigeon.AspNetCore;

// The state directory as a whole.
internal sealed partial class NodeApiEndpoints
{
    public const string BackupMediaType = "application/x-tar";

    private ApiRoute BackupRoute() => new("GET", "/api/backup", "Download a backup of the state directory", BackUpAsync)
    {
        IsStreaming = static _ => true,
        Description = "It holds the peer's keys, so it needs the API's token, also on loopback. A failure after the start aborts the connection.",
        Responses = [(200, null, BackupMediaType)],
        Problems = [409, 507],
    };

    // Without a token, every program and user on the machine could read the keys.
    private async Task BackUpAsync(HttpContext http)
    {
        RequireToken(http, "a backup");
        http.Response.ContentType = BackupMediaType;
        http.Response.Headers.CacheControl = "no-store";
        try
        {
            await _mesh.BackUpAsync(http.Response.Body, http.RequestAborted);
        }
        catch when (http.Response.HasStarted)
        {
            http.Abort();      // ending the response would make a part look like the whole
        }
    }
}
