using System.Buffers.Text;
using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Validates an admin's operations, and turns them into statements. Each throws a <see cref="MeshException"/> if it is refused.</summary>
/// <param name="network">The roster.</param>
/// <param name="now">This peer's wall clock, in Unix milliseconds.</param>
internal sealed class RosterAdministration(ManagedNetwork network, Func<long> now)
{
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(1), MaxLifetime = TimeSpan.FromDays(365);

    private Roster Roster => network.Roster;

    /// <summary>Validates a policy, and returns it without white space and comments.</summary>
    public static string Compact(string policy) =>
        AccessPolicy.TryParse(policy, out AccessPolicy? parsed, out string? error)
            ? parsed.Text
            : throw new MeshException(MeshErrors.BadContent, error);

    /// <summary>The secret of an invitation that this peer has issued.</summary>
    public byte[] SecretOf(StatementId invitation) => network.DeriveSecret("invitation", invitation.ToBytes());

    /// <returns>The invitation's text.</returns>
    public string Invite(string name, IEnumerable<string> roles, TimeSpan lifetime, bool replaces)
    {
        name = RosterNames.ValidateName(name) is { } error ? throw new MeshException(MeshErrors.BadName, error) : Labels.NormalizeName(name);
        if (lifetime <= TimeSpan.Zero || lifetime > MaxLifetime)
            throw new MeshException(MeshErrors.BadCommand, $"an invitation cannot last for {lifetime}; choose up to {MaxLifetime.Days} days");
        ImmutableArray<string> granted = Normalize(roles);
        RosterEntry[] holders = [.. Roster.Named(name)];
        if (holders.Length > 0 && !replaces)
        {
            throw new MeshException(
                MeshErrors.Conflict, $"member {holders[0].Id} is already named '{name}'; choose another name, or replace that member (--replace)");
        }

        ImmutableArray<string> inherited = holders is [var holder] ? holder.Roles : replaces && holders is [] ? RolesOfFormer(name) : [];
        granted = granted.IsEmpty ? inherited : granted;
        Array.ForEach(holders, RequireOther);
        Array.ForEach(holders, Remove);

        // Otherwise a lost invitation would stay usable beside the one that was issued for it.
        Array.ForEach([.. Roster.OpenInvitations.Where(open => open.Statement.Name == name && open.Statement.Expires > now())], Withdraw);
        RosterStatement invite = Sign(new(StatementKind.Invite) { Name = name, Roles = granted, Expires = now() + (long)lifetime.TotalMilliseconds });
        return new Invitation(network.Profile with { Name = name }, network.Self, invite.Id, SecretOf(invite.Id), invite.Expires).ToText();
    }

    /// <param name="invitation">Its id, or the name that it gives.</param>
    public void Withdraw(string invitation)
    {
        StatementNode[] found =
            [.. Roster.OpenInvitations.Where(open => open.Statement.Name == Labels.NormalizeName(invitation) || $"{open.Statement.Id}" == invitation)];
        if (found.Length == 0)
        {
            throw new MeshException(
                MeshErrors.NotFound, $"no open invitation has the name or id {Labels.Quote(invitation)}; if it has been used, remove the member");
        }

        Array.ForEach(found, Withdraw);
    }

    public void SetRoles(To member, IEnumerable<string> roles)
    {
        (RosterEntry entry, ImmutableArray<string> granted) = (network.Access.Resolve(member), Normalize(roles));
        bool isDemotion = entry.IsAdmin && !granted.Contains(RosterNames.Admin);
        if (isDemotion)
            RequireOther(entry);
        Sign(new(isDemotion ? StatementKind.Demote : StatementKind.Admit)
        {
            Subject = entry.Id, SubjectKey = entry.Admission.Statement.SubjectKey, Name = entry.Name, Roles = granted,
        });
    }

    /// <summary>Removes a member. Repeating that for an id succeeds, so that a call whose answer was lost can be repeated.</summary>
    public void Remove(To member)
    {
        if (member.MemberId is not { } id || Roster.RemovalOf(id) is null)
            Remove(network.Access.Resolve(member));
    }

    /// <param name="json">Null ends the policy.</param>
    public void SetPolicy(string? json) => Sign(new(StatementKind.Policy) { Text = json is null ? "" : Compact(json) });

    public void Admit(PeerId newcomer, string publicKey, string name, ImmutableArray<string> roles, StatementId? invitation) =>
        Sign(Admission(newcomer, publicKey, name, roles) with { Reference = invitation });

    /// <summary>Makes this peer an admin with the recovery key, unless it is one.</summary>
    public void Promote(IPeerKey recoveryKey)
    {
        if (Roster.RemovalOf(network.Self) is { } removal)
        {
            throw new MeshException(
                MeshErrors.Forbidden,
                $"statement {removal.Statement.Id} has removed this peer; remove its author as of an earlier statement, or use another member's state");
        }

        ImmutableArray<string> roles = Normalize(network.Access.RolesOf(network.Self).Take(RosterNames.MaxRoles - 1).Prepend(RosterNames.Admin));
        if (!Roster.IsAdmin(network.Self))
            Sign(Admission(network.Self, network.Key.PublicKey, network.Profile.Name, roles), recoveryKey);
    }

    /// <summary>Removes a present or former admin with the recovery key, which no admin can void.</summary>
    /// <param name="admin">The admin.</param>
    /// <param name="lastValid">The last statement that stays valid. The default is an earlier removal of that admin, or else the latest.</param>
    /// <param name="recoveryKey">The key.</param>
    public void Override(To admin, string? lastValid, IPeerKey recoveryKey)
    {
        StatementNode[] nodes = network.Read(journal => journal.Graph.Nodes.ToArray());
        PeerId[] found =
        [
            .. nodes.Select(node => node.Statement).Where(one => one.IsGrant && admin.Matches(one.Subject, one.Name, MemberProfile.NoTags))
                .Select(grant => grant.Subject).Distinct(),
        ];
        if (found is not [var id] || id == network.Self)
        {
            throw new MeshException(
                found.Length > 1 ? MeshErrors.AmbiguousName : MeshErrors.UnknownPeer,
                found.Length > 1 ? $"more than one {admin} has been an admin: {string.Join(", ", found)}; name one by its id"
                    : $"no other {admin} has been an admin, as far as this peer knows; `pigeon roster` shows the history");
        }

        StatementId? cut = lastValid is null
            ? Roster.RemovalOf(id)?.Statement is { } earlier ? earlier.Reference ?? earlier.Id : null
            : Array.Find(nodes, node => $"{node.Statement.Id}" == lastValid)?.Statement.Id
                ?? throw new MeshException(MeshErrors.NotFound, $"no statement has the id {Labels.Quote(lastValid)}; `pigeon roster` lists them");
        Sign(new(StatementKind.Remove) { Subject = id, Reference = cut }, recoveryKey);
    }

    private static RosterStatement Admission(PeerId id, string publicKey, string name, ImmutableArray<string> roles) =>
        new(StatementKind.Admit) { Subject = id, SubjectKey = Base64Url.DecodeFromChars(publicKey), Name = name, Roles = roles };

    private static ImmutableArray<string> Normalize(IEnumerable<string> roles)
    {
        ImmutableArray<string> all =
        [
            .. roles.Select(role => RosterNames.ValidateRole(role) is { } error ? throw new MeshException(MeshErrors.BadName, error) : role)
                .Select(Labels.NormalizeName).Distinct(),
        ];
        return all.Length <= RosterNames.MaxRoles ? all : throw new MeshException(
            MeshErrors.BadName, $"there are {all.Length} roles, and the limit is {RosterNames.MaxRoles}; combine some in the policy");
    }

    // The replacement's invitation may have been lost, so a name whose member is already removed can be replaced again.
    private ImmutableArray<string> RolesOfFormer(string name) =>
        network.Read(journal =>
            journal.Graph.Nodes.LastOrDefault(node => node.Statement.SetsRoles && node.Statement.Name == name && Roster.IsValid(node)))
            ?.Statement.Roles
        ?? throw new MeshException(MeshErrors.UnknownPeer, $"no member has had the name '{name}'; check the spelling, or invite it without replacing");

    private void RequireOther(RosterEntry member)
    {
        if (member.Id == network.Self)
            throw new MeshException(MeshErrors.Forbidden, $"admin '{member.Name}' cannot remove or demote itself; run this at another admin");
    }

    private void Remove(RosterEntry member)
    {
        RequireOther(member);
        Sign(new(StatementKind.Remove) { Subject = member.Id });
    }

    private void Withdraw(StatementNode invitation) => Sign(new(StatementKind.Withdraw) { Reference = invitation.Statement.Id });

    private RosterStatement Sign(RosterStatement statement, IPeerKey? recoveryKey = null) =>
        network.Sign(statement with { Time = now() }, recoveryKey);
}
