using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// The member table, and the diagnosis and repair of other members. The bodies have the fields of the JSON Lines commands.
internal sealed partial class NodeApiEndpoints
{
    private const string AsksMember = "Needs the role admin. The member has 60 s to answer.";
    private const string ChangesMember = $"{AsksMember} It logs the change. This request needs the API's token, also on loopback.";

    private static readonly int[] MemberProblems = [400, 404, 409, 503, 504];

    private ApiRoute[] FleetRoutes() =>
    [
        new("GET", "/api/fleet", "Get the member table, including the members that are offline", http => OkAsync(http, _commands.Fleet.Table()))
        {
            Description = "Servers and admins have the whole table. An ordinary member of a network that is not managed keeps none.",
            Responses = [(200, typeof(FleetBody), Json)],
        },
        new("POST", "/api/fleet/forget", "Forget absent members", async http =>
            await OkAsync(http, await _commands.Fleet.RunAsync("forget", await BodyAsync(http), http.RequestAborted)))
        {
            Description = "They leave this peer's member table and its later durable messages to all, until they return. Waiting messages stay. "
                + "A member that is present, or a managed network, gives 409.",
            Body = typeof(ForgetRequest),
            Responses = [(200, typeof(ForgottenBody), Json)],
            Problems = [400, 409, 503, 507],
        },
        new("POST", "/api/ping", "Measure the round trip to a member", async http =>
            await OkAsync(http, await _commands.Fleet.RunAsync("ping", await BodyAsync(http), http.RequestAborted)))
        {
            Description = "It needs no right, and runs no handler. If the member cannot be reached, the error names the step that fails.",
            Body = typeof(PingRequest),
            Responses = [(200, typeof(PongBody), Json)],
            Problems = MemberProblems,
        },
        MemberQuery("status", "memberStatus", "Get another member's status and problems", typeof(MemberStatusBody)),
        MemberQuery("queue", "memberQueueUsage", "Count another member's durable messages", typeof(QueueUsageBody)),
        MemberQuery("queue/messages", "memberQueue", "List another member's durable messages, without content", typeof(QueuePageBody)) with
        {
            Query = [.. MessageFilters.Where(filter => filter.Name != "content")],
        },
        MemberChange("queue/cancel", "memberQueueCancel", "Cancel another member's waiting message", typeof(QueuedRequest), typeof(QueueStateBody)),
        MemberChange("queue/retry", "memberQueueRetry", "Enqueue another member's failed messages again", typeof(RetryRequest), typeof(RetriedBody)),
        new("DELETE", "/api/members/{member}/store/losses", "Clear another member's reported storage losses", ClearMemberLossesAsync)
        {
            Description = ChangesMember,
            Responses = [(200, typeof(LossesClearedBody), Json)],
            Problems = [.. MemberProblems, 507],
        },
    ];

    private ApiRoute MemberQuery(string path, string command, string summary, Type response) =>
        new("GET", $"/api/members/{{member}}/{path}", summary, http => RunAtMemberAsync(http, command, QueryOf(http)))
        {
            Description = AsksMember,
            Responses = [(200, response, Json)],
            Problems = MemberProblems,
        };

    private ApiRoute MemberChange(string path, string command, string summary, Type request, Type response) => new(
        "POST", $"/api/members/{{member}}/{path}", summary, async http =>
        {
            RequireAdministrationToken(http);
            await RunAtMemberAsync(http, command, await BodyAsync(http));
        })
    {
        Description = ChangesMember,
        Body = request,
        Responses = [(200, response, Json)],
        Problems = [.. MemberProblems, 507],
    };

    private async Task RunAtMemberAsync(HttpContext http, string command, CommandFields fields) =>
        await OkAsync(http, await _commands.Fleet.RunAtAsync(MemberOf(http), command, fields, http.RequestAborted));

    private async Task ClearMemberLossesAsync(HttpContext http)
    {
        RequireAdministrationToken(http);
        await OkAsync(http, new JObject { ["cleared"] = new JArray(await _mesh.Roster.ClearStorageLossesAsync(MemberOf(http), http.RequestAborted)) });
    }

    // Routing leaves an encoded '/' encoded.
    private static To MemberOf(HttpContext http) =>
        To.Parse(((string)http.Request.RouteValues["member"]!).Replace("%2F", "/", StringComparison.OrdinalIgnoreCase));
}
