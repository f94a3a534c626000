using Microsoft.AspNetCore.Builder;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Docs.Tests;

/// <summary>Gets the OpenAPI document that a peer serves, with the routes that span a host's rooms.</summary>
internal static class OpenApiFile
{
    public static async Task<string> ReadAsync()
    {
        FakeMesh mesh = new();
        using MeshCommands commands = new(mesh, TimeProvider.System);
        using MeshEventLines events = new(mesh, TimeProvider.System);
        using NodeApiEndpoints api = new(mesh, commands, events, TimeProvider.System, null);
        await using ApiHost host = await ApiHost.StartAsync(static services => services.AddPeerPigeonApiDescription(), routes =>
        {
            routes.MapOpenApi();
            api.Map(routes);

            // The routes of a single room would only repeat the peer's. No request is served, so no room is needed.
            ApiMapping.Map(routes, new AllRoomsApi(rooms: null!).Routes(), new RequestGuard(new NodeAccess(token: null), TimeProvider.System));
        });
        var document = (JObject)(await host.SendAsync("GET", "/openapi/v1.json", 200)).Body;

        // The test's own server has another port in each run.
        document["servers"] = new JArray(new JObject { ["url"] = "http://127.0.0.1:8080" });
        return $"{document}\n".ReplaceLineEndings("\n");
    }
}
