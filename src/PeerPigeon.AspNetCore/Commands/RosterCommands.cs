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

    public Task<RevisionBody> WithdrawAsync(WithdrawRequest request, CancellationToken stop) =>
        DoneAsync(mesh.Roster.WithdrawAsync(request.Invitation, stop));

    public Task<RevisionBody> SetRolesAsync(RolesRequest request, CancellationToken stop) =>
        DoneAsync(mesh.Roster.SetRolesAsync(To.Parse(request.Member), request.Roles, request.Force, stop));

    public Task<RevisionBody> RemoveAsync(RemoveRequest request, CancellationToken stop) =>
        DoneAsync(mesh.Roster.RemoveAsync(To.Parse(request.Member), request.Force, stop));

    public Task<RevisionBody> ReleaseAsync(FormerMemberRequest request, CancellationToken stop) =>
        DoneAsync(mesh.Roster.ReleaseMessagesAsync(To.Parse(request.Member), stop));

    public Task<RevisionBody> DiscardAsync(FormerMemberRequest request, CancellationToken stop) =>
        DoneAsync(mesh.Roster.DiscardMessagesAsync(To.Parse(request.Member), stop));

    public Task<ListChangedBody> SetHubsAsync(HubsRequest request, CancellationToken stop) =>
        ListChangedAsync(mesh.Roster.SetHubsAsync(Array.ConvertAll(request.Hubs, HubUrl.Parse), request.IncludeHubToken, stop));

    public Task<ListChangedBody> SetServersAsync(ServersRequest request, CancellationToken stop) =>
        ListChangedAsync(mesh.Roster.SetServersAsync(request.Servers, stop));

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

    public async Task<RosterBody> DescribeAsync(RosterQuery query, CancellationToken stop)
    {
        MeshRoster roster = mesh.Roster;
        MeshRoster.Snapshot snapshot = query.Poll ? await roster.PollAsync(stop) : roster.GetSnapshot();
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
            History: query.History ? [.. roster.GetHistory().Select(StatementBody.Of)] : null);
    }

    public async Task<InvitedBody> InviteAsync(InviteRequest request, CancellationToken stop)
    {
        MeshRoster.InviteOptions options = new()
        {
            Name = request.Name, Roles = request.Roles ?? [],
            ExpiresIn = request.ExpiresInSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
            Replace = request.Replace, Force = request.Force, IncludeHubToken = request.IncludeHubToken,
        };
        return new(await mesh.Roster.InviteAsync(options, stop), options.Replace ? mesh.Roster.ReplacementNotice(options.Name) : null);
    }

    public async Task<RepairedBody> RepairAsync(RepairRequest request, CancellationToken stop)
    {
        string[]? ids = request.Statements;
        if (ids is null != request.All)
            throw new MeshException(MeshErrors.BadCommand, "give either the list 'statements', or 'all': true");
        ImmutableArray<MeshRoster.Statement> chosen =
            await (request.Dismiss ? mesh.Roster.DismissAsync(ids, stop) : mesh.Roster.RepairAsync(ids, stop));
        return new(mesh.Roster.GetSnapshot().Revision, [.. chosen.Select(StatementBody.Of)]);
    }

    public async Task<PolicyChangedBody> SetPolicyAsync(PolicyRequest request, CancellationToken stop)
    {
        MeshRoster roster = mesh.Roster;
        Func<MeshRoster.PolicyChange> preview = (request.Policy is not null, request.Clear, request.Revert) switch
        {
            // As text, so that the policy's own parser sees a role that is given twice.
            (true, false, false) => () => roster.PreviewPolicy(JsonText.Of(request.Policy!.Token)),
            (false, true, false) => () => roster.PreviewPolicy(null),
            (false, false, true) => () => roster.PreviewRevert(request.Steps ?? 1),
            _ => throw new MeshException(
                MeshErrors.BadCommand, "give either the object 'policy', or 'revert': true, or 'clear': true to let every member do everything"),
        };
        if (request.Steps is not null && !request.Revert)
            throw new MeshException(MeshErrors.BadCommand, "'steps' applies only with 'revert': true");
        MeshRoster.PolicyChange change = request.DryRun ? preview() : await roster.ApplyAsync(preview, stop);
        return new(roster.GetSnapshot().Revision, await ParseAsync(change.Policy, stop), [.. change.Losses.Select(LostRightBody.Of)]);
    }

    public DecisionBody Check(DecisionQuery query)
    {
        MeshRoster.Decision decision = mesh.Roster.Check(To.Parse(query.Member), query.Action, query.Subject);
        return new(decision.IsAllowed, decision.Reason);
    }
}
