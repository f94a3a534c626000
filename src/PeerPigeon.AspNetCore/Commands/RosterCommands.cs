using System.Collections.Immutable;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Reads and administers a managed network, shared by JSON Lines and the HTTP API.</summary>
internal sealed class RosterCommands(IPeerPigeonMesh mesh)
{
    public const long MaxExpirySeconds = 365 * 24 * 3600;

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

    public Task<JObject> WithdrawAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.WithdrawAsync(fields.Text("invitation"), stop));

    public Task<JObject> SetRolesAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.SetRolesAsync(Member(fields), Roles(fields), fields.OptionalFlag("force"), stop));

    public Task<JObject> RemoveAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.RemoveAsync(Member(fields), fields.OptionalFlag("force"), stop));

    public Task<JObject> ReleaseAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.ReleaseMessagesAsync(Member(fields), stop));

    public Task<JObject> DiscardAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.DiscardMessagesAsync(Member(fields), stop));

    public Task<JObject> SetHubsAsync(CommandFields fields, CancellationToken stop) =>
        ListChangedAsync(mesh.Roster.SetHubsAsync(Hubs(fields), fields.OptionalFlag("includeHubToken"), stop));

    public Task<JObject> SetServersAsync(CommandFields fields, CancellationToken stop) =>
        ListChangedAsync(mesh.Roster.SetServersAsync(Servers(fields), stop));

    private static To Member(CommandFields fields) => To.Parse(fields.Text("member"));

    private static string[] Roles(CommandFields fields) =>
        fields.OptionalTexts("roles") ?? throw new MeshException(MeshErrors.BadCommand, "'roles' is missing; give a list of roles, which may be empty");

    private static Uri[] Hubs(CommandFields fields) => Array.ConvertAll(
        fields.OptionalTexts("hubs") ?? throw new MeshException(MeshErrors.BadCommand, "'hubs' is missing; give a list of URLs, which may be empty"),
        text => HubUrl.TryParse(text, out Uri? hub, out string? error) ? hub : throw new MeshException(MeshErrors.BadCommand, error));

    private static string[] Servers(CommandFields fields) => fields.OptionalTexts("servers")
        ?? throw new MeshException(MeshErrors.BadCommand, "'servers' is missing; give a list of names, which may be empty");

    private static async Task<JToken> ParseAsync(string? policy, CancellationToken stop)
    {
        using JsonTextReader reader = new(new StringReader(policy ?? "null")) { DateParseHandling = DateParseHandling.None };
        return await JToken.LoadAsync(reader, stop);
    }

    private static JObject ToJson(MeshRoster.LostRight loss) =>
        new() { ["action"] = loss.Action, ["subject"] = loss.Subject, ["members"] = new JArray(loss.Members) };

    private static JObject ToJson(MeshRoster.Member member) => new()
    {
        ["peerId"] = member.PeerId.ToString(),
        ["name"] = member.Name,
        ["roles"] = new JArray(member.Roles),
        ["admittedBy"] = member.AdmittedBy,
        ["admittedAt"] = member.AdmittedAt.ToUnixTimeMilliseconds(),
        ["conflict"] = member.HasConflict,
        ["cloned"] = member.IsCloned,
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

    private async Task<JObject> ListChangedAsync(Task change)
    {
        await change;
        IEnumerable<string> offline = mesh.GetMemberTable().Where(member => !member.IsOnline).Select(member => member.Name!);
        return new()
        {
            ["revision"] = mesh.Roster.GetSnapshot().Revision,
            ["offline"] = new JArray(offline.Order(StringComparer.Ordinal)),
        };
    }

    public async Task<JObject> DescribeAsync(CommandFields fields, CancellationToken stop)
    {
        MeshRoster roster = mesh.Roster;
        MeshRoster.Snapshot snapshot = fields.OptionalFlag("poll") ? await roster.PollAsync(stop) : roster.GetSnapshot();
        return new()
        {
            ["admission"] = TextOf(roster.State),
            ["reason"] = roster.Reason,
            ["revision"] = snapshot.Revision,
            ["members"] = new JArray(snapshot.Members.Select(ToJson)),
            ["invitations"] = new JArray(snapshot.Invitations.Select(ToJson)),
            ["policy"] = await ParseAsync(snapshot.Policy, stop),
            ["hubs"] = new JArray(snapshot.Hubs.Select(hub => hub.AbsoluteUri)),
            ["ownHubs"] = new JArray(roster.OwnHubs.Select(hub => hub.AbsoluteUri)),
            ["servers"] = new JArray(snapshot.Servers),
            ["problems"] = new JArray(snapshot.Problems),
            ["voided"] = new JArray(snapshot.Voided.Select(ToJson)),
            ["history"] = fields.OptionalFlag("history") ? new JArray(roster.GetHistory().Select(ToJson)) : null,
        };
    }

    public async Task<JObject> InviteAsync(CommandFields fields, CancellationToken stop)
    {
        long? seconds = fields.OptionalNumber("expiresInSeconds", 1, MaxExpirySeconds);
        MeshRoster.InviteOptions options = new()
        {
            Name = fields.Text("name"), Roles = fields.OptionalTexts("roles") ?? [], ExpiresIn = seconds is { } given ? TimeSpan.FromSeconds(given) : null,
            Replace = fields.OptionalFlag("replace"), Force = fields.OptionalFlag("force"), IncludeHubToken = fields.OptionalFlag("includeHubToken"),
        };
        return new()
        {
            ["invitation"] = await mesh.Roster.InviteAsync(options, stop),
            ["notice"] = options.Replace ? mesh.Roster.ReplacementNotice(options.Name) : null,
        };
    }

    public async Task<JObject> RepairAsync(CommandFields fields, CancellationToken stop)
    {
        string[]? ids = fields.OptionalTexts("statements");
        if (ids is null != fields.OptionalFlag("all"))
            throw new MeshException(MeshErrors.BadCommand, "give either the list 'statements', or 'all': true");
        ImmutableArray<MeshRoster.Statement> chosen =
            await (fields.OptionalFlag("dismiss") ? mesh.Roster.DismissAsync(ids, stop) : mesh.Roster.RepairAsync(ids, stop));
        return new() { ["revision"] = mesh.Roster.GetSnapshot().Revision, ["statements"] = new JArray(chosen.Select(ToJson)) };
    }

    public async Task<JObject> SetPolicyAsync(CommandFields fields, CancellationToken stop)
    {
        MeshRoster roster = mesh.Roster;
        Func<MeshRoster.PolicyChange> preview = (fields.Has("policy"), fields.OptionalFlag("clear"), fields.OptionalFlag("revert")) switch
        {
            // The raw text, so that the policy's own parser sees a role that is given twice.
            (true, false, false) when fields.RawText("policy") is var text => () => roster.PreviewPolicy(text),
            (false, true, false) => () => roster.PreviewPolicy(null),
            (false, false, true) when fields.OptionalNumber("steps", 1, int.MaxValue) is var steps => () => roster.PreviewRevert((int)(steps ?? 1)),
            _ => throw new MeshException(
                MeshErrors.BadCommand, "give either the object 'policy', or 'revert': true, or 'clear': true to let every member do everything"),
        };
        if (fields.Has("steps") && !fields.OptionalFlag("revert"))
            throw new MeshException(MeshErrors.BadCommand, "'steps' applies only with 'revert': true");
        MeshRoster.PolicyChange change = fields.OptionalFlag("dryRun") ? preview() : await roster.ApplyAsync(preview, stop);
        return new()
        {
            ["revision"] = roster.GetSnapshot().Revision, ["policy"] = await ParseAsync(change.Policy, stop),
            ["losses"] = new JArray(change.Losses.Select(ToJson)),
        };
    }

    public JObject Check(CommandFields fields)
    {
        MeshRoster.Decision decision = mesh.Roster.Check(Member(fields), fields.Text("action"), fields.Text("subject"));
        return new() { ["allowed"] = decision.IsAllowed, ["reason"] = decision.Reason };
    }
}
