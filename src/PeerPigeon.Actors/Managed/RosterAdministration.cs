using System.Buffers.Text;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Managed;

/// <summary>Validates an admin's operations, and turns them into statements. Each throws a <see cref="MeshException"/> if it is refused.</summary>
/// <param name="now">This peer's wall clock, in Unix milliseconds.</param>
internal sealed class RosterAdministration(ManagedNetwork network, Func<long> now)
{
    public const string ReplacementNotice =
        "the old machine is removed now, whether or not the invitation is used. Its messages that other members have stored are delivered, and "
        + "messages for its name wait for the new machine. Its private documents move only by an export, from that machine or from its backup";

    private const int MaxListed = 16, MaxUrlLength = 2048;

    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(1), MaxLifetime = TimeSpan.FromDays(365);

    public RosterRepairs Repairs => field ??= new(network, this);

    private Roster Roster => network.Roster;

    /// <summary>Validates a policy, and returns it without white space and comments.</summary>
    public static string Compact(string policy) =>
        AccessPolicy.TryParse(policy, out AccessPolicy? parsed, out string? error)
            ? parsed.Text
            : throw new MeshException(MeshErrors.BadContent, error);

    /// <summary>The secret of an invitation that this peer has issued.</summary>
    public byte[] SecretOf(StatementId invitation) => network.DeriveSecret("invitation", invitation.ToBytes());

    /// <returns>The invitation's text.</returns>
    public string Invite(MeshRoster.InviteOptions options)
    {
        string name = options.Name;
        TimeSpan lifetime = options.ExpiresIn ?? DefaultLifetime;
        bool replaces = options.Replace;
        name = RosterNames.ValidateName(name) is { } error ? throw new MeshException(MeshErrors.BadName, error) : Labels.NormalizeName(name);
        if (lifetime <= TimeSpan.Zero || lifetime > MaxLifetime)
            throw new MeshException(MeshErrors.BadCommand, $"an invitation cannot last for {lifetime}; choose up to {MaxLifetime.Days} days");
        ImmutableArray<string> granted = Normalize(options.Roles);
        ImmutableArray<Uri> hubs = HubsFor(options.IncludeHubToken);
        RosterEntry[] holders = [.. Roster.Named(name)];
        if (holders.Length > 0 && !replaces)
        {
            throw new MeshException(
                MeshErrors.Conflict, $"member {holders[0].Id} is already named '{name}'; choose another name, or replace that member (--replace)");
        }

        // The replacement's invitation may have been lost, so a name whose member is already removed can be replaced again.
        RosterEntry? former = !replaces ? null : holders.FirstOrDefault() ?? Roster.Former.Named(name).LastOrDefault()?.Entry
            ?? throw new MeshException(
                MeshErrors.UnknownPeer, $"no member has had the name '{name}'; check the spelling, or invite it without replacing");
        granted = granted.IsEmpty && holders.Length <= 1 ? former?.Roles ?? [] : granted;
        Array.ForEach(holders, RequireOther);

        // Earlier invitations are withdrawn even if they have expired, because this clock may be ahead.
        // The removals come last, in case a power cut tears the write.
        RosterStatement invite = SignTogether(
        [
            .. Roster.OpenInvitations.Where(open => open.Statement.Name == name).Select(Withdrawal),
            new(StatementKind.Invite)
            {
                Name = name, Roles = granted, Expires = now() + (long)lifetime.TotalMilliseconds, Subject = former?.Id ?? default,
            },
            .. holders.Select(holder => new RosterStatement(StatementKind.Remove) { Subject = holder.Id, Text = StatementNotes.Replaced }),
        ]).Single(statement => statement.Kind == StatementKind.Invite);
        return new Invitation(network.Profile with { Name = name, Hubs = hubs }, network.Self, invite.Id, SecretOf(invite.Id), invite.Expires)
            .ToText();
    }

    /// <param name="invitation">Its id, or the name that it gives.</param>
    public void Withdraw(string invitation)
    {
        StatementNode[] found =
            [.. Roster.OpenInvitations.Where(
                open => open.Statement.Name == Labels.NormalizeName(invitation) || $"{open.Statement.Id}" == invitation)];
        if (found.Length == 0)
        {
            throw new MeshException(
                MeshErrors.NotFound, $"no open invitation has the name or id {Labels.Quote(invitation)}; if it has been used, remove the member");
        }

        Array.ForEach(found, open => Sign(Withdrawal(open)));
    }

    public void SetRoles(To member, IEnumerable<string> roles)
    {
        RosterEntry entry = network.Access.Resolve(member);
        ImmutableArray<string> granted = Normalize(roles);
        bool isDemotion = entry.IsAdmin && !granted.Contains(RosterNames.Admin);
        if (isDemotion)
            RequireOther(entry);
        Sign(new RosterStatement(isDemotion ? StatementKind.Demote : StatementKind.Admit)
        {
            Subject = entry.Id, SubjectKey = entry.Admission.Statement.SubjectKey, Name = entry.Name, Roles = granted,
        });
    }

    /// <summary>Removes a member. Repeating that for an id succeeds, so that a call whose answer was lost can be repeated.</summary>
    /// <remarks>
    /// For a replaced member, it holds the messages that have not been delivered yet, because the machine may have been stolen. Its name also stands
    /// for the successor that has not joined yet.
    /// </remarks>
    public void Remove(To member)
    {
        FormerMember? former = member.MemberId is { } id ? Roster.Former.Find(id) : Roster.Former.FindAwaiting(member.MemberName!);
        if (former is null)
        {
            Remove(FindUnadmitted(member) ?? network.Access.Resolve(member));
            return;
        }

        if (member.MemberId is null && former.Invitation is { } invitation)
            Sign(Withdrawal(invitation));
        if (former.Messages == StoredMessages.Deliver)
            Decide(former, StoredMessages.Hold);
    }

    /// <summary>The one machine with a void admission that a name or id stands for, unless it stands for a member.</summary>
    public RosterEntry? FindUnadmitted(To member) => network.Access.FindAll(member).Length == 0
        && Roster.Former.Unadmitted.Values.Where(one => member.Matches(one.Id, one.Name, MemberProfile.NoTags)).ToArray() is [var only] ? only : null;

    public void Decide(FormerMember member, StoredMessages messages)
    {
        string note = messages switch
        {
            StoredMessages.Deliver => StatementNotes.Release,
            StoredMessages.Discard => StatementNotes.Discard,
            _ => StatementNotes.Hold,
        };
        if (member.Messages != messages)
            Sign(new RosterStatement(StatementKind.Withdraw) { Subject = member.Id, Reference = member.Removal.Statement.Id, Text = note });
    }

    /// <inheritdoc cref="ManagedNetwork.SignTogether" />
    public IReadOnlyList<RosterStatement> SignTogether(IReadOnlyList<RosterStatement> statements) =>
        statements.Count == 0 ? [] : network.SignTogether([.. statements.Select(statement => statement with { Time = now() })]);

    /// <param name="json">Null ends the policy.</param>
    public void SetPolicy(string? json) =>
        Sign(new RosterStatement(StatementKind.Policy) { Name = StatementNotes.Chosen, Text = json is null ? "" : Compact(json) });

    /// <param name="hubs">None ends the list.</param>
    /// <param name="includesTokens">Whether the URLs may contain tokens, which then stay in the roster for good.</param>
    public void SetHubs(IReadOnlyList<Uri> hubs, bool includesTokens)
    {
        string? error = hubs.Count > MaxListed ? $"there are {hubs.Count} hubs, and the limit is {MaxListed}; list fewer"
            : hubs.FirstOrDefault(hub => !NetworkProfile.IsHub(hub)) is { } invalid ? PeerPreferences.DescribeInvalidHub(invalid)
            : hubs.FirstOrDefault(hub => hub.AbsoluteUri.Length > MaxUrlLength) is { } tooLong
                ? $"the URL of {tooLong.Host} has {tooLong.AbsoluteUri.Length} characters, and the limit is {MaxUrlLength}; shorten it"
            : !includesTokens && hubs.FirstOrDefault(LanSettings.HasToken) is { } secret
                ? $"the URL of {secret.Host} has a token, which every present and later member could read; leave it out, so that members use "
                    + "the token that they have, or include it on purpose (--include-hub-token)"
            : null;
        if (error is not null)
            throw new MeshException(MeshErrors.BadCommand, error);
        SetList(StatementNotes.Hubs, hubs.Select(hub => hub.AbsoluteUri));
    }

    /// <param name="names">None lets any member be a server again.</param>
    public void SetServers(IReadOnlyList<string> names)
    {
        if (names.Count > MaxListed)
            throw new MeshException(MeshErrors.BadCommand, $"there are {names.Count} servers, and the limit is {MaxListed}; name fewer");
        SetList(StatementNotes.Servers, [.. names.Select(name => network.Access.Resolve(To.Name(name)).Name)]);
    }

    public void Admit(PeerId newcomer, string publicKey, string name, ImmutableArray<string> roles, StatementId? invitation) =>
        Sign(Admission(newcomer, publicKey, name, roles) with { Reference = invitation });

    /// <summary>Makes this peer an admin with the recovery key, unless it is one.</summary>
    public void Promote(IPeerKey recoveryKey)
    {
        if (Roster.RemovalOf(network.Self) is { } removal)
        {
            throw new MeshException(
                MeshErrors.Forbidden,
                $"statement {removal.Statement.Id} has removed this peer; "
                + "remove its author as of an earlier statement, or use another member's state");
        }

        ImmutableArray<string> roles = Normalize(network.Access.RolesOf(network.Self).Take(RosterNames.MaxRoles - 1).Prepend(RosterNames.Admin));
        if (!Roster.IsAdmin(network.Self))
            Sign(Admission(network.Self, network.Key.PublicKey, network.Profile.Name, roles), recoveryKey);
    }

    /// <summary>The present or former admin, other than this peer, that a name or id stands for.</summary>
    public PeerId FindAdmin(To admin) => network.Read(journal => journal.Graph.Nodes.Select(node => node.Statement)
        .Where(one => one.IsGrant && admin.Matches(one.Subject, one.Name, MemberProfile.NoTags)).Select(grant => grant.Subject).Distinct()
        .ToArray()) switch
    {
        [var id] when id != network.Self => id,
        [_, _, ..] several => throw new MeshException(
            MeshErrors.AmbiguousName, $"more than one {admin} has been an admin: {string.Join(", ", several)}; name one by its id"),
        _ => throw new MeshException(
            MeshErrors.UnknownPeer, $"no other {admin} has been an admin, as far as this peer knows; `pigeon roster` shows the history"),
    };

    /// <summary>Removes a present or former admin with the recovery key, which no admin can void.</summary>
    /// <param name="lastValid">The last statement that stays valid. The default is an earlier removal of that admin, or else the latest.</param>
    public void Override(PeerId admin, string? lastValid, IPeerKey recoveryKey)
    {
        RosterStatement? earlier = Roster.RemovalOf(admin)?.Statement;
        StatementId? cut = lastValid is null
            ? earlier?.Reference ?? earlier?.Id
            : network.Read(journal => journal.Graph.Nodes.FirstOrDefault(node => $"{node.Statement.Id}" == lastValid))?.Statement.Id
                ?? throw new MeshException(MeshErrors.NotFound, $"no statement has the id {Labels.Quote(lastValid)}; `pigeon roster` lists them");
        Sign(new RosterStatement(StatementKind.Remove) { Subject = admin, Reference = cut }, recoveryKey);
    }

    private static RosterStatement Withdrawal(StatementNode invitation) => new(StatementKind.Withdraw) { Reference = invitation.Statement.Id };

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

    // A hub token stays valid after the invitation is used, so it is included only on request.
    private ImmutableArray<Uri> HubsFor(bool includesToken)
    {
        ImmutableArray<Uri> hubs = [.. network.Hubs.ForNewcomers.Select(hub => !includesToken ? HubAddress.WithoutToken(hub)
            : network.HubToken is { } token && network.Hubs.MayReceiveToken(hub) ? HubAddress.WithToken(hub, token)
            : hub)];
        return !includesToken || hubs.Any(LanSettings.HasToken) ? hubs : throw new MeshException(
            MeshErrors.BadCommand, "this admin has no fixed hub token that an invitation could include; issue it without one");
    }

    // A list is encoded as a withdrawal of the first statement. That statement is not an invitation, so nothing is withdrawn.
    private void SetList(string list, IEnumerable<string> entries) => SignTogether([new(StatementKind.Withdraw)
    {
        Reference = network.Read(journal => journal.Graph.Nodes[0].Statement.Id), Text = string.Join('\n', entries.Distinct().Prepend(list)),
    }]);

    private void RequireOther(RosterEntry member)
    {
        if (member.Id == network.Self)
            throw new MeshException(MeshErrors.Forbidden, $"admin '{member.Name}' cannot remove or demote itself; run this at another admin");
    }

    private void Remove(RosterEntry member)
    {
        RequireOther(member);
        Sign(new RosterStatement(StatementKind.Remove) { Subject = member.Id });
    }

    private void Sign(RosterStatement statement, IPeerKey? recoveryKey = null) => network.Sign(statement with { Time = now() }, recoveryKey);
}
