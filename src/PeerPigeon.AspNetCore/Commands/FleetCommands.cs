using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The member table, and the diagnosis and repair of other members, shared by JSON Lines and the HTTP API.</summary>
internal sealed class FleetCommands(IPeerPigeonMesh mesh, TimeProvider time)
{
    public static IReadOnlyList<string> Names { get; } =
        ["fleet", "forget", "ping", "memberStatus", "memberQueue", "memberQueueUsage", "memberQueueCancel", "memberQueueRetry"];

    public JObject Table() => new()
    {
        ["managed"] = mesh.FindRoster() is not null,
        ["members"] = new JArray(mesh.GetMemberTable().Select(MeshJson.Of)),
    };

    /// <summary>Runs one of <see cref="Names"/>. The field <c>member</c> selects the member.</summary>
    public async Task<JObject> RunAsync(string name, CommandFields fields, CancellationToken stop) => name switch
    {
        "fleet" => Table(),
        "forget" => await ForgetAsync(fields.WithOnly(["member", "tag"]), stop),
        _ => await RunAtAsync(To.Parse(fields.Text("member")), name, fields.Except("member"), stop),
    };

    /// <summary>Runs one of <see cref="Names"/> that concerns a member.</summary>
    public async Task<JObject> RunAtAsync(To member, string name, CommandFields fields, CancellationToken stop) => name switch
    {
        "ping" => MeshJson.Of(await mesh.PingAsync(member, stop)),
        "memberStatus" => MeshJson.Of(await mesh.Roster.GetStatusAsync(member, stop)),
        "memberQueue" when fields.OptionalFlag("content") => throw new MeshException(
            MeshErrors.Forbidden, $"the content of another member's messages cannot be read; omit 'content', or run this at the {member}"),
        "memberQueue" => await QueueOf(member).ListAsync(fields, stop),
        "memberQueueUsage" => await QueueOf(member).UsageAsync(stop),
        "memberQueueCancel" => await QueueOf(member).CancelAsync(fields, stop),
        "memberQueueRetry" => await QueueOf(member).RetryAsync(fields, stop),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "not a command for a member"),
    };

    private async Task<JObject> ForgetAsync(CommandFields fields, CancellationToken stop)
    {
        if (fields.Has("member") == fields.Has("tag"))
            throw new MeshException(MeshErrors.BadCommand, "give either 'member' or 'tag'");
        To members = fields.OptionalText("tag") is { } tag ? MessagingFields.Tagged(tag) : To.Parse(fields.Text("member"));
        return new JObject { ["forgotten"] = new JArray((await mesh.ForgetMembersAsync(members, stop)).Select(id => id.ToString())) };
    }

    private QueueCommands QueueOf(To member) => new(mesh, time, mesh.Roster.QueueOf(member));
}
