using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The member table, and the diagnosis and repair of other members, shared by JSON Lines and the HTTP API.</summary>
internal sealed class FleetCommands(IPeerPigeonMesh mesh, TimeProvider time)
{
    public JObject Table() => new()
    {
        ["managed"] = mesh.FindRoster() is not null,
        ["members"] = new JArray(mesh.GetMemberTable().Select(MeshJson.Of)),
    };

    public async Task<JObject> PingAsync(CommandFields fields, CancellationToken stop) => MeshJson.Of(await mesh.PingAsync(Member(fields), stop));

    public async Task<JObject> StatusAsync(CommandFields fields, CancellationToken stop) =>
        MeshJson.Of(await mesh.Roster.GetStatusAsync(Member(fields), stop));

    public async Task<JObject> ClearLossesAsync(CommandFields fields, CancellationToken stop) =>
        new() { ["cleared"] = new JArray(await mesh.Roster.ClearStorageLossesAsync(Member(fields), stop)) };

    public async Task<JObject> ForgetAsync(CommandFields fields, CancellationToken stop)
    {
        if (fields.Has("member") == fields.Has("tag"))
            throw new MeshException(MeshErrors.BadCommand, "give either 'member' or 'tag'");
        To members = fields.OptionalText("tag") is { } tag ? MessagingFields.Tagged(tag) : To.Parse(fields.Text("member"));
        return new JObject { ["forgotten"] = new JArray((await mesh.ForgetMembersAsync(members, stop)).Select(id => id.ToString())) };
    }

    public QueueCommands QueueOf(CommandFields fields) => new(mesh, time, mesh.Roster.QueueOf(Member(fields)));

    private static To Member(CommandFields fields) => To.Parse(fields.Text("member"));
}
