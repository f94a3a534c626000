using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Reads and administers a managed network, shared by JSON Lines and the HTTP API.</summary>
/// <remarks>Unknown fields are refused, because a misspelt one could grant more than was meant.</remarks>
internal sealed class RosterCommands(IPeerPigeonMesh mesh)
{
    public const long MaxExpirySeconds = 365 * 24 * 3600;

    public static IReadOnlyList<string> Names { get; } = ["roster", "invite", "withdraw", "roles", "remove", "policy", "policyCheck"];

    public static string TextOf(MeshRoster.Admission state) => state switch
    {
        MeshRoster.Admission.Member => "member",
        MeshRoster.Admission.Refused => "refused",
        MeshRoster.Admission.Removed => "removed",
        _ => "waiting",
    };

    public static JObject ToJson(MeshRoster.Statement statement) => new()
    {
        ["id"] = statement.Id,
        ["time"] = statement.Time.ToUnixTimeMilliseconds(),
        ["description"] = statement.Description,
        ["void"] = statement.IsVoid,
    };

    public async Task<JObject> RunAsync(string name, CommandFields fields, CancellationToken stop) => name switch
    {
        "roster" => await DescribeAsync(fields, stop),
        "invite" => await InviteAsync(fields, stop),
        "withdraw" => await DoneAsync(mesh.Roster.WithdrawAsync(fields.WithOnly(["invitation"]).Text("invitation"), stop)),
        "roles" => await DoneAsync(mesh.Roster.SetRolesAsync(Member(fields.WithOnly(["member", "roles"])), Roles(fields), stop)),
        "remove" => await DoneAsync(mesh.Roster.RemoveAsync(Member(fields.WithOnly(["member"])), stop)),
        "policy" => await DoneAsync(mesh.Roster.SetPolicyAsync(Policy(fields.WithOnly(["policy", "clear"])), stop)),
        _ => Check(fields.WithOnly(["member", "action", "subject"])),
    };

    private static To Member(CommandFields fields) => To.Parse(fields.Text("member"));

    private static string[] Roles(CommandFields fields) =>
        fields.OptionalTexts("roles") ?? throw new MeshException(MeshErrors.BadCommand, "'roles' is missing; give a list of roles, which may be empty");

    // The raw text, so that the policy's own parser sees a role that is given twice.
    private static string? Policy(CommandFields fields) => fields.OptionalFlag("clear") != fields.Has("policy")
        ? fields.Has("policy") ? fields.RawText("policy") : null
        : throw new MeshException(MeshErrors.BadCommand, "give either the object 'policy', or 'clear': true to let every member do everything");

    private static JObject ToJson(MeshRoster.Member member) => new()
    {
        ["peerId"] = member.PeerId.ToString(),
        ["name"] = member.Name,
        ["roles"] = new JArray(member.Roles),
        ["admittedBy"] = member.AdmittedBy,
        ["admittedAt"] = member.AdmittedAt.ToUnixTimeMilliseconds(),
        ["conflict"] = member.HasConflict,
        ["hasLatestRoster"] = member.HasLatestRoster,
    };

    private static JObject ToJson(MeshRoster.Invitation invitation) => new()
    {
        ["id"] = invitation.Id,
        ["name"] = invitation.Name,
        ["roles"] = new JArray(invitation.Roles),
        ["issuedBy"] = invitation.IssuedBy,
        ["expiresAt"] = invitation.ExpiresAt.ToUnixTimeMilliseconds(),
    };

    private async Task<JObject> DoneAsync(Task change)
    {
        await change;
        return new() { ["revision"] = mesh.Roster.GetSnapshot().Revision };
    }

    private async Task<JObject> DescribeAsync(CommandFields fields, CancellationToken stop)
    {
        MeshRoster roster = mesh.Roster;
        MeshRoster.Snapshot snapshot = fields.WithOnly(["poll", "history"]).OptionalFlag("poll") ? await roster.PollAsync(stop) : roster.GetSnapshot();
        using JsonTextReader policy = new(new StringReader(snapshot.Policy ?? "null")) { DateParseHandling = DateParseHandling.None };
        return new()
        {
            ["admission"] = TextOf(roster.State),
            ["reason"] = roster.Reason,
            ["revision"] = snapshot.Revision,
            ["members"] = new JArray(snapshot.Members.Select(ToJson)),
            ["invitations"] = new JArray(snapshot.Invitations.Select(ToJson)),
            ["policy"] = await JToken.LoadAsync(policy, stop),
            ["history"] = fields.OptionalFlag("history") ? new JArray(roster.GetHistory().Select(ToJson)) : null,
        };
    }

    private async Task<JObject> InviteAsync(CommandFields fields, CancellationToken stop)
    {
        long? seconds = fields.WithOnly(["name", "roles", "expiresInSeconds", "replace"]).OptionalNumber("expiresInSeconds", 1, MaxExpirySeconds);
        return new()
        {
            ["invitation"] = await mesh.Roster.InviteAsync(
                fields.Text("name"), fields.OptionalTexts("roles") ?? [], seconds is { } given ? TimeSpan.FromSeconds(given) : null,
                fields.OptionalFlag("replace"), stop),
        };
    }

    private JObject Check(CommandFields fields)
    {
        MeshRoster.Decision decision = mesh.Roster.Check(Member(fields), fields.Text("action"), fields.Text("subject"));
        return new() { ["allowed"] = decision.IsAllowed, ["reason"] = decision.Reason };
    }
}
