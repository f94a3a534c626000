using System.Collections.Immutable;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>An admin's operations that undo a mistake. Each throws a <see cref="MeshException"/> if it is refused.</summary>
internal sealed class RosterRepairs(ManagedNetwork network, RosterAdministration administration)
{
    private Roster Roster => network.Roster;

    /// <summary>Signs again what some void statements of <see cref="RosterReview.Voided"/> amount to.</summary>
    /// <param name="ids">The statements; null for all.</param>
    /// <returns>The statements that were chosen.</returns>
    public ImmutableArray<StatementNode> SignAgain(IReadOnlyCollection<string>? ids)
    {
        ImmutableArray<StatementNode> chosen = Choose(ids);

        // Policies have no subject, and so form one group.
        StatementNode[] latest = [.. chosen.GroupBy(node => ((PeerIdentity)node.Statement.Subject, StatementNotes.ListOf(node.Statement)))
            .Select(same => same.MaxBy(node => (node.Statement.Kind == StatementKind.Remove, node.Rank))!).OrderBy(node => node.Rank)];
        HashSet<PeerIdentity> leaving = [.. latest.Where(node => node.Statement.Kind == StatementKind.Remove).Select(node => node.Statement.Subject)];
        foreach (RosterStatement statement in latest.Select(node => node.Statement))
        {
            if (statement.Subject == network.Self && !statement.IsGrant)
            {
                throw new MeshException(
                    MeshErrors.Forbidden, $"statement {statement.Id} would remove or demote this admin; dismiss it, or leave it out");
            }

            if (statement.SetsRoles && Roster.Named(statement.Name).FirstOrDefault(one => one.Id != statement.Subject) is { } holder
                && !leaving.Contains(holder.Id))
            {
                throw new MeshException(
                    MeshErrors.Conflict,
                    $"statement {statement.Id} admits '{statement.Name}', which is now member {holder.Id}; remove that, or dismiss the statement");
            }
        }

        Array.ForEach(Array.FindAll(latest, node => node.Statement.IsRevocation), RequireSilentTarget);
        administration.SignTogether([.. latest.Select(node => Repeat(node.Statement))]);
        return chosen;
    }

    /// <summary>Ends the report of some void statements.</summary>
    /// <inheritdoc cref="SignAgain" />
    public ImmutableArray<StatementNode> Dismiss(IReadOnlyCollection<string>? ids)
    {
        ImmutableArray<StatementNode> chosen = Choose(ids);
        administration.SignTogether(
            [.. chosen.Select(node => new RosterStatement(StatementKind.Withdraw) { Reference = node.Statement.Id, Text = StatementNotes.Dismiss })]);
        return chosen;
    }

    /// <summary>Decides on the stored messages of a removed member. A name stands for the only one, or the only one that is held.</summary>
    public void Decide(To member, StoredMessages messages)
    {
        if (administration.FindUnadmitted(member) is { } unadmitted)
        {
            throw new MeshException(
                MeshErrors.Conflict,
                $"the admission of {member} is void; sign it again with `pigeon repair`, or first run `pigeon remove {unadmitted.Id}`");
        }

        FormerMembers removed = Roster.Former;
        FormerMember[] all = member.MemberId is not { } id ? [.. removed.Named(member.MemberName!)] : removed.Find(id) is { } one ? [one] : [];
        FormerMember former = (Array.FindAll(all, other => other.Messages == StoredMessages.Hold) is [_, ..] held ? held : all) switch
        {
            [var only] => only,
            [] => throw new MeshException(
                MeshErrors.UnknownPeer, $"no {member} has been removed from '{network.Profile.Network}'; `pigeon roster` shows the history"),
            var several => throw new MeshException(
                MeshErrors.AmbiguousName,
                $"more than one {member} has been removed, the latest last: {string.Join(", ", several.Select(other => other.Id))}; "
                + "name one by its id"),
        };
        if (former.Messages == StoredMessages.Discard && messages != StoredMessages.Discard)
            throw new MeshException(MeshErrors.Conflict, $"the stored messages of {member} have been discarded; only that machine still has them");
        administration.Decide(former, messages);
    }

    /// <summary>Signs the intersection of concurrent policies, unless it is in force or too large.</summary>
    public void IntersectPolicies()
    {
        RosterReview review = network.Review;
        string text = review.WantedPolicy?.Text ?? "";
        if (review.NeedsIntersection && Encoding.UTF8.GetByteCount(text) <= AccessPolicy.MaxBytes)
            administration.SignTogether([new(StatementKind.Policy) { Name = StatementNotes.Intersection, Text = text }]);
    }

    private static RosterStatement Repeat(RosterStatement original) => new(original.Kind)
    {
        Subject = original.Subject, SubjectKey = original.SubjectKey, Roles = original.Roles, Text = original.Text,
        Name = original.Kind == StatementKind.Policy ? StatementNotes.Chosen : original.Name,
        Reference = original.Kind == StatementKind.Withdraw ? original.Reference : null,
    };

    // A new revocation would follow, and so validate, what its target has signed since the original.
    private void RequireSilentTarget(StatementNode revocation)
    {
        RosterStatement statement = revocation.Statement;
        if (network.Read(journal => journal.Graph.Nodes.Any(node => node.Author == statement.Subject && !revocation.Follows(node))))
        {
            throw new MeshException(
                MeshErrors.Conflict,
                $"statement {statement.Id} revokes an admin that has signed more since; void that too with `pigeon recover --remove "
                + $"{statement.Subject} --last-valid {statement.Id}`, or accept it with `pigeon remove`");
        }
    }

    private ImmutableArray<StatementNode> Choose(IReadOnlyCollection<string>? ids)
    {
        ImmutableArray<StatementNode> voided = network.Review.Voided;
        ILookup<string, StatementNode> byId = voided.ToLookup(node => $"{node.Statement.Id}", StringComparer.Ordinal);
        return ids is null ? voided
            : ids.FirstOrDefault(id => byId[id].Count() != 1) is not { } unknown ? [.. ids.SelectMany(id => byId[id]).Distinct()]
            : throw new MeshException(
                MeshErrors.NotFound, $"{Labels.Quote(unknown)} is not a void statement that awaits a decision; `pigeon repair` lists them");
    }
}
