using System.ComponentModel;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// The bodies of the member table and of the diagnosis of members.

[Description("Something at a peer that needs an operator.")]
internal sealed record PeerProblemBody(
    [property: Description("no_hub, no_server, disk, memory, damaged_state, messages, wrong_clock, clone, roster, outdated_key or outdated_version. Others may be added.")]
    string Code,
    [property: Description("What is wrong.")] string Detail,
    [property: Description("What to do about it.")] string Remedy) : IBody
{
    public static PeerProblemBody[] Of(IEnumerable<MeshStatus.Problem> problems) =>
        [.. problems.Select(problem => new PeerProblemBody(problem.Code, problem.Detail, problem.Remedy))];
}

[Description("The members of the home network, online or not, including this peer.")]
internal sealed record FleetBody(
    [property: Description("Whether the network is managed.")] bool Managed,
    [property: Description("The offline members first, then those with problems, and each group by name.")] FleetMemberBody[] Members) : IBody;

[Description("A member in the member table. For an offline one, it has what was last known.")]
internal sealed record FleetMemberBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("Its name; null if it has none.")] string? Name,
    [property: Description("Its roles in a managed network.")] string[] Roles,
    [property: Description("Its tags.")] Dictionary<string, string> Tags,
    [property: Description("member, server or leaf; null if this peer has never seen it.")] string? NodeType,
    [property: Description("Its product and version; null if this peer has never seen it.")] string? Agent,
    [property: Description("Whether this peer can reach it.")] bool Online,
    [property: Description("When it was last known to be running, ms since the Unix epoch; null if this peer has never seen it.")] long? LastSeen,
    [property: Description("Why it is offline; null while it is online.")] string? OfflineReason,
    [property: Description("direct, relay, forwarded or self; null while it is offline.")] string? Path,
    [property: Description("The kinds of problems that it has reported. Its own status has their details.")] PeerProblemBody[] Problems) : IBody
{
    public static FleetMemberBody Of(MeshMembers.Entry member) => new(
        member.PeerId.ToString(), member.Name, [.. member.Roles], BodyJson.Sorted(member.Tags), member.NodeType?.ToText(), member.Agent,
        member.IsOnline, member.LastSeen?.ToUnixTimeMilliseconds(), member.OfflineReason, member.Path, PeerProblemBody.Of(member.Problems));
}

[Description("Selects the members to forget, with one of the two fields.")]
internal sealed record ForgetRequest(
    [property: Description("A name or id.")] string? Member = null,
    [property: Description("All absent members with this tag, as KEY=VALUE.")] string? Tag = null) : IBody;

[Description("The members that were forgotten.")]
internal sealed record ForgottenBody([property: Description("Their ids; none if no remembered member matches.")] string[] Forgotten) : IBody;

[Description("Selects the member to ping.")]
internal sealed record PingRequest([property: Description("A name or id.")] string Member) : IBody;

[Description("A member's answer to a ping.")]
internal sealed record PongBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("Its name; null if it has none.")] string? Name,
    [property: Description("direct, relay, forwarded or self.")] string Path,
    [property: Description("The round-trip time in ms.")] double RttMs) : IBody
{
    public static PongBody Of(MeshMembers.Pong pong) => new(
        pong.PeerId.ToString(), pong.Name, pong.Path, Math.Round(pong.RoundTrip.TotalMilliseconds, 3));
}

[Description("Another member's status, as it reports it.")]
internal sealed record MemberStatusBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("Its name.")] string Name,
    [property: Description("Its product and version.")] string Agent,
    [property: Description("member, server or leaf.")] string NodeType,
    [property: Description("Its clock, ms since the Unix epoch.")] long Time,
    [property: Description("The hub that it is connected to; null if there is none.")] string? Hub,
    [property: Description("Its neighbours, each with the path of its link.")] Dictionary<string, string> Links,
    [property: Description("The number of statements in its roster.")] int RosterRevision,
    [property: Description("The durable messages that it has sent, and that have no outcome yet.")] int WaitingMessages,
    [property: Description("Whether it has loaded its durable messages. If not, their number is unknown, and `waitingMessages` is 0.")]
    bool IsQueueLoaded,
    [property: Description("What needs an operator there.")] PeerProblemBody[] Problems) : IBody
{
    public static MemberStatusBody Of(MeshRoster.MemberStatus status) => new(
        status.PeerId.ToString(), status.Name, status.Agent, status.NodeType.ToText(), status.Time.ToUnixTimeMilliseconds(),
        status.Hub?.OriginalString, BodyJson.Sorted(status.Links), status.RosterRevision, status.WaitingMessages, status.IsQueueLoaded,
        PeerProblemBody.Of(status.Problems));
}
