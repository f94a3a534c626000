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

    public Task<RevisionBody> WithdrawAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.WithdrawAsync(fields.Text("invitation"), stop));

    public Task<RevisionBody> SetRolesAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.SetRolesAsync(Member(fields), Roles(fields), fields.OptionalFlag("force"), stop));

    public Task<RevisionBody> RemoveAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.RemoveAsync(Member(fields), fields.OptionalFlag("force"), stop));

    public Task<RevisionBody> ReleaseAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.ReleaseMessagesAsync(Member(fields), stop));

    public Task<RevisionBody> DiscardAsync(CommandFields fields, CancellationToken stop) =>
        DoneAsync(mesh.Roster.DiscardMessagesAsync(Member(fields), stop));

    public Task<ListChangedBody> SetHubsAsync(CommandFields fields, CancellationToken stop) =>
        ListChangedAsync(mesh.Roster.SetHubsAsync(Hubs(fields), fields.OptionalFlag("includeHubToken"), stop));

    public Task<ListChangedBody> SetServersAsync(CommandFields fields, CancellationToken stop) =>
        ListChangedAsync(mesh.Roster.SetServersAsync(Servers(fields), stop));

    private static To Member(CommandFields fields) => To.Parse(fields.Text("member"));

    private static string[] Roles(CommandFields fields) =>
        fields.OptionalTexts("roles") ?? throw new MeshException(MeshErrors.BadCommand, "'roles' is missing; give a list of roles, which may be empty");

    private static Uri[] Hubs(CommandFields fields) => Array.ConvertAll(
        fields.OptionalTexts("hubs") ?? throw new MeshException(MeshErrors.BadCommand, "'hubs' is missing; give a list of URLs, which may be empty"),
        text => HubUrl.TryParse(text, out Uri? hub, out string? error) ? hub : throw new MeshException(MeshErrors.BadCommand, error));

    private static string[] Servers(CommandFields fields) => fields.OptionalTexts("servers")
        ?? throw new MeshException(MeshErrors.BadCommand, "'servers' is missing; give a list of names, which may be empty");

    private static async Task<AnyJson> ParseAsync(string? policy, CancellationToken stop)
    {
        using JsonTextReader reader = new(new StringReader(policy ?? "null")) { DateParseHandling = DateParseHandling.None };
        return new(await JToken.LoadAsync(reader, stop));
    }

    private async Task<RevisionBody> DoneAsync(Task change)
    {
        await change;
        return new(mesh.Roster.GetSnapshot().Revision);
    }

    private async Task<ListChangedBody> ListChangedAsync(Task change)
    {
        await change;
        IEnumerable<string> offline = mesh.GetMemberTable().Where(member => !member.IsOnline).Select(member => member.Name!);
        return new(mesh.Roster.GetSnapshot().Revision, [.. offline.Order(StringComparer.Ordinal)]);
    }

    public async Task<RosterBody> DescribeAsync(CommandFields fields, CancellationToken stop)
    {
        MeshRoster roster = mesh.Roster;
        MeshRoster.Snapshot snapshot = fields.OptionalFlag("poll") ? await roster.PollAsync(stop) : roster.GetSnapshot();
        return new(
            TextOf(roster.State),
            roster.Reason,
            snapshot.Revision,
            [.. snapshot.Members.Select(RosterMemberBody.Of)],
            [.. snapshot.Invitations.Select(InvitationBody.Of)],
            await ParseAsync(snapshot.Policy, stop),
            Hubs: [.. snapshot.Hubs.Select(hub => hub.AbsoluteUri)],
            OwnHubs: [.. roster.OwnHubs.Select(hub => hub.AbsoluteUri)],
            Servers: [.. snapshot.Servers],
            Problems: [.. snapshot.Problems],
            Voided: [.. snapshot.Voided.Select(StatementBody.Of)],
            History: fields.OptionalFlag("history") ? [.. roster.GetHistory().Select(StatementBody.Of)] : null);
    }

    public async Task<InvitedBody> InviteAsync(CommandFields fields, CancellationToken stop)
    {
        long? seconds = fields.OptionalNumber("expiresInSeconds", 1, MaxExpirySeconds);
        MeshRoster.InviteOptions options = new()
        {
            Name = fields.Text("name"), Roles = fields.OptionalTexts("roles") ?? [], ExpiresIn = seconds is { } given ? TimeSpan.FromSeconds(given) : null,
            Replace = fields.OptionalFlag("replace"), Force = fields.OptionalFlag("force"), IncludeHubToken = fields.OptionalFlag("includeHubToken"),
        };
        return new(await mesh.Roster.InviteAsync(options, stop), options.Replace ? mesh.Roster.ReplacementNotice(options.Name) : null);
    }

    public async Task<RepairedBody> RepairAsync(CommandFields fields, CancellationToken stop)
    {
        string[]? ids = fields.OptionalTexts("statements");
        if (ids is null != fields.OptionalFlag("all"))
            throw new MeshException(MeshErrors.BadCommand, "give either the list 'statements', or 'all': true");
        ImmutableArray<MeshRoster.Statement> chosen =
            await (fields.OptionalFlag("dismiss") ? mesh.Roster.DismissAsync(ids, stop) : mesh.Roster.RepairAsync(ids, stop));
        return new(mesh.Roster.GetSnapshot().Revision, [.. chosen.Select(StatementBody.Of)]);
    }

    public async Task<PolicyChangedBody> SetPolicyAsync(CommandFields fields, CancellationToken stop)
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
        return new(roster.GetSnapshot().Revision, await ParseAsync(change.Policy, stop), [.. change.Losses.Select(LostRightBody.Of)]);
    }

    public DecisionBody Check(CommandFields fields)
    {
        MeshRoster.Decision decision = mesh.Roster.Check(Member(fields), fields.Text("action"), fields.Text("subject"));
        return new(decision.IsAllowed, decision.Reason);
    }
}
