using System.Net.Mime;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.AspNetCore;

/// <summary>The member table, and the diagnosis and repair of other members.</summary>
internal static class FleetOperations
{
    private const string AsksMember = "Needs the role admin. The member has 60 s to answer.";
    private const string ChangesMember = $"{AsksMember} It logs the change. This request needs the API's token, also on loopback.";

    private static readonly int[] MemberProblems = [400, 404, 409, 503, 504];

    public static Operation<NoFields, FleetBody> Table { get; } = Operation.WithQuery<NoFields, FleetBody>(
        "fleet", "GET", "/api/fleet", "Get the member table, including the members that are offline",
        static (mesh, _, _) => new(mesh.Fleet.Table())) with
    {
        Description = "Servers and admins have the whole table. An ordinary member of a network that is not managed keeps none.",
    };

    public static Operation<ForgetRequest, ForgottenBody> Forget { get; } = Operation.WithBody<ForgetRequest, ForgottenBody>(
        "forget", "POST", "/api/fleet/forget", "Forget absent members",
        static async (mesh, request, stop) => await mesh.Fleet.ForgetAsync(request, stop)) with
    {
        Description = "They leave this peer's member table and its later durable messages to all, until they return. Waiting messages stay. "
            + "A member that is present, or a managed network, gives 409.",
        Problems = [400, 409, 503, 507],
    };

    public static Operation<PingRequest, PongBody> Ping { get; } = Operation.WithBody<PingRequest, PongBody>(
        "ping", "POST", "/api/ping", "Measure the round trip to a member",
        static async (mesh, request, stop) => await mesh.Fleet.PingAsync(request, stop)) with
    {
        Description = "It needs no right, and runs no handler. If the member cannot be reached, the error names the step that fails.",
        Problems = MemberProblems,
    };

    public static Operation<NoFields, MemberStatusBody> MemberStatus { get; } = MemberQuery<NoFields, MemberStatusBody>(
        "memberStatus", "status", "Get another member's status and problems", static (member, _, stop) => member.StatusAsync(stop));

    public static Operation<NoFields, QueueUsageBody> MemberUsage { get; } = MemberQuery<NoFields, QueueUsageBody>(
        "memberQueueUsage", "queue", "Count another member's durable messages", static (member, _, stop) => member.Queue.UsageAsync(stop));

    public static Operation<MessagesQuery, QueuePageBody> MemberList { get; } = MemberQuery<MessagesQuery, QueuePageBody>(
        "memberQueue", "queue/messages", "List another member's durable messages, without content",
        static (member, query, stop) => member.Queue.ListAsync(query, stop)) with
    {
        Query = [.. QueueOperations.List.Query.Where(filter => filter.Name is not ("content" or "since" or "until"))],
    };

    public static Operation<QueuedRequest, QueueStateBody> MemberCancel { get; } = MemberChange<QueuedRequest, QueueStateBody>(
        "memberQueueCancel", "queue/cancel", "Cancel another member's waiting message",
        static (member, request, stop) => member.Queue.CancelAsync(request, stop));

    public static Operation<RetryRequest, RetriedBody> MemberRetry { get; } = MemberChange<RetryRequest, RetriedBody>(
        "memberQueueRetry", "queue/retry", "Enqueue another member's failed messages again",
        static (member, request, stop) => member.Queue.RetryAsync(request, stop));

    public static Operation<NoFields, LossesClearedBody> MemberClearLosses { get; } = MemberChange<NoFields, LossesClearedBody>(
        command: null, "store/losses", "Clear another member's reported storage losses",
        static (member, _, stop) => member.ClearLossesAsync(stop)) with
    {
        Method = "DELETE",
        Body = null,
    };

    public static Operation[] All => [Table, Forget, Ping, MemberStatus, MemberUsage, MemberList, MemberCancel, MemberRetry, MemberClearLosses];

    // The member is in the path, so that no request for it can act on this peer.
    private static Operation<TRequest, TResponse> MemberQuery<TRequest, TResponse>(
        string? command, string path, string summary, Func<RemoteMember, TRequest, CancellationToken, Task<TResponse>> run)
        where TRequest : IBody =>
        new(command, "GET", $"/api/members/{{member}}/{path}", summary,
            async (mesh, fields, stop) => await run(mesh.Fleet.Find(fields.Text("member")), fields.Read<TRequest>(), stop))
        {
            Description = AsksMember,
            Responses = [(StatusCodes.Status200OK, typeof(TResponse), MediaTypeNames.Application.Json)],
            Problems = MemberProblems,
        };

    private static Operation<TRequest, TResponse> MemberChange<TRequest, TResponse>(
        string? command, string path, string summary, Func<RemoteMember, TRequest, CancellationToken, Task<TResponse>> run)
        where TRequest : IBody =>
        MemberQuery(command, path, summary, run) with
        {
            Method = "POST",
            Description = ChangesMember,
            Token = TokenNeed.Always,
            Body = typeof(TRequest),
            Problems = [.. MemberProblems, 507],
        };
}
