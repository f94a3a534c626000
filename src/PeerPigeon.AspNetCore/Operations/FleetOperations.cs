namespace PeerPigeon.AspNetCore;

/// <summary>The member table, and the diagnosis and repair of other members.</summary>
internal static class FleetOperations
{
    private const string AsksMember = "Needs the role admin. The member has 60 s to answer.";
    private const string ChangesMember = $"{AsksMember} It logs the change. This request needs the API's token, also on loopback.";

    private static readonly int[] MemberProblems = [400, 404, 409, 503, 504];

    public static Operation[] All { get; } =
    [
        Operation.Of<FleetBody>("fleet", "GET", "/api/fleet", "Get the member table, including the members that are offline",
            static (mesh, _, _) => new(mesh.Fleet.Table())) with
        {
            Description = "Servers and admins have the whole table. An ordinary member of a network that is not managed keeps none.",
        },
        Operation.Of<ForgetRequest, ForgottenBody>("forget", "POST", "/api/fleet/forget", "Forget absent members",
            static async (mesh, request, stop) => await mesh.Fleet.ForgetAsync(request, stop)) with
        {
            Description = "They leave this peer's member table and its later durable messages to all, until they return. Waiting messages stay. "
                + "A member that is present, or a managed network, gives 409.",
            Problems = [400, 409, 503, 507],
        },
        Operation.Of<PingRequest, PongBody>("ping", "POST", "/api/ping", "Measure the round trip to a member",
            static async (mesh, request, stop) => await mesh.Fleet.PingAsync(request, stop)) with
        {
            Description = "It needs no right, and runs no handler. If the member cannot be reached, the error names the step that fails.",
            Problems = MemberProblems,
        },
        MemberQuery<MemberStatusBody>(
            "memberStatus", "status", "Get another member's status and problems",
            static async (mesh, fields, stop) => await mesh.Fleet.StatusAsync(fields, stop)),
        MemberQuery<QueueUsageBody>(
            "memberQueueUsage", "queue", "Count another member's durable messages",
            static async (mesh, fields, stop) => await mesh.Fleet.QueueOf(fields).UsageAsync(stop)),
        MemberQuery<QueuePageBody>(
            "memberQueue", "queue/messages", "List another member's durable messages, without content",
            static async (mesh, fields, stop) => await mesh.Fleet.QueueOf(fields).ListAsync(fields, stop)) with
        {
            Query = [.. QueueOperations.MessageFilters.Where(filter => filter.Name != "content")],
        },
        MemberChange<QueuedRequest, QueueStateBody>(
            "memberQueueCancel", "queue/cancel", "Cancel another member's waiting message",
            static queue => queue.CancelAsync),
        MemberChange<RetryRequest, RetriedBody>(
            "memberQueueRetry", "queue/retry", "Enqueue another member's failed messages again",
            static queue => queue.RetryAsync),
        Operation.Of<LossesClearedBody>(
            command: null, "DELETE", "/api/members/{member}/store/losses", "Clear another member's reported storage losses",
            static async (mesh, fields, stop) => await mesh.Fleet.ClearLossesAsync(fields, stop)) with
        {
            Description = ChangesMember,
            Token = TokenNeed.Always,
            Problems = [.. MemberProblems, 507],
        },
    ];

    private static Operation MemberQuery<TResponse>(string command, string path, string summary, OperationHandler<CommandFields, TResponse> run) =>
        Operation.Of<TResponse>(command, "GET", $"/api/members/{{member}}/{path}", summary, run) with
        {
            Description = AsksMember,
            Problems = MemberProblems,
        };

    private static Operation MemberChange<TRequest, TResponse>(
        string command, string path, string summary, Func<QueueCommands, Func<TRequest, CancellationToken, Task<TResponse>>> find)
        where TRequest : IBody =>
        Operation.Of<TResponse>(
            command, "POST", $"/api/members/{{member}}/{path}", summary,
            async (mesh, fields, stop) => await find(mesh.Fleet.QueueOf(fields))(fields.Read<TRequest>(), stop)) with
        {
            Description = ChangesMember,
            Token = TokenNeed.Always,
            Body = typeof(TRequest),
            Problems = [.. MemberProblems, 507],
        };
}
