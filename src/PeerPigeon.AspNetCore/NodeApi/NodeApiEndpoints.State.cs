using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// The state directory as a whole.
internal sealed partial class NodeApiEndpoints
{
    public const string BackupMediaType = "application/x-tar";

    private ApiRoute[] StateRoutes() =>
    [
        new("GET", "/api/backup", "Download a backup of the state directory", BackUpAsync)
        {
            IsStreaming = static _ => true,
            Description = "It holds the peer's keys, so it needs the API's token, also on loopback. A failure after the start aborts the connection.",
            Responses = [(200, null, BackupMediaType)],
            Problems = [409, 507],
        },
        new("DELETE", "/api/store/losses", "Clear the reported storage losses", async http =>
            await OkAsync(http, new JObject { ["cleared"] = new JArray(await _mesh.ClearStorageLossesAsync(http.RequestAborted)) }))
        {
            Description = "Nothing is recovered or deleted. Health checks stop reporting the losses.",
            Responses = [(200, typeof(LossesClearedBody), Json)],
            Problems = [409, 507],
        },
    ];

    // Without a token, every program and user on the machine could read the keys.
    private async Task BackUpAsync(HttpContext http)
    {
        if (!_access.HasToken(http.Request))
        {
            throw new MeshException(
                MeshErrors.Unauthorized, "a backup needs a token, also on loopback; give this peer one (--http-token-file, or Token)");
        }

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
