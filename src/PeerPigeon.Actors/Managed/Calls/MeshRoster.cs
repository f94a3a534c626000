using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The members, invitations and policy of a managed network (docs/operate/managed-networks.md).</summary>
/// <remarks>
/// In a network that is not managed, everything but <see cref="IsManaged"/> fails with <see cref="MeshErrors.NotManaged"/>. Changes need the role
/// <c>admin</c>, and fail with <see cref="MeshErrors.Forbidden"/> without it. They work offline, and complete when they are on this peer's disk. In
/// the first ten seconds after a start, they wait for another member's roster. Removing, demoting or replacing an admin voids whatever it has
/// signed that this peer lacks, so it first compares rosters with another member. It fails with <see cref="MeshErrors.NotConnected"/> if none
/// answers within 20 seconds, unless it is forced.
/// </remarks>
[SuppressMessage("Design", "CA1034", Justification = "The results mean nothing without the roster, and their names are common.")]
public sealed partial class MeshRoster
{
    private readonly MeshView _view;
    private readonly MeshCalls _calls;
    private readonly RemoteCalls _remote;

    internal MeshRoster(MeshView view, MeshCalls calls, RemoteCalls remote)
    {
        _view = view;
        _calls = calls;
        _remote = remote;
    }

    /// <summary>Whether the home network is managed.</summary>
    public bool IsManaged => _view.Managed is not null;

    /// <summary>Whether this peer is a member.</summary>
    public Admission State => Network.Admission.State;

    /// <summary>Why this peer is not a member, and the remedy; null if it is one.</summary>
    public string? Reason => Network.Admission.Reason?.ToString();

    /// <summary>This peer's roles.</summary>
    public IReadOnlyList<string> Roles => Network.Access.RolesOf(Network.Self);

    /// <inheritdoc cref="Snapshot.Problems" />
    internal ImmutableArray<string> Problems => RosterProblems.Of(Network);

    private ManagedNetwork Network => _view.Managed ?? throw new MeshException(
        MeshErrors.NotManaged, $"'{_view.Status.OriginalNetworkName}' is not a managed network; create one with `pigeon init`");

    /// <summary>Creates a managed network in a state directory, whose peer is its first admin.</summary>
    /// <remarks>Afterwards, start a mesh with that directory and <see cref="MeshOptions.RequireManagedNetwork"/>.</remarks>
    /// <param name="options">
    /// Needs <see cref="MeshOptions.StatePath"/>, <see cref="MeshOptions.NetworkName"/>, <see cref="MeshOptions.Name"/>, and a hub or LAN discovery.
    /// With a <see cref="MeshOptions.NetworkKey"/>, that private network becomes the managed one, and its documents stay readable.
    /// </param>
    /// <param name="recoveryKeyPath">Where to write the recovery key. The default is <c>recovery.key</c> in the state directory.</param>
    /// <returns>The full path of the recovery key, which overrides all admins. Move that file offline.</returns>
    /// <exception cref="System.ComponentModel.DataAnnotations.ValidationException">An option is missing or invalid.</exception>
    /// <exception cref="IOException">The directory is in use or already managed, or the key's file exists.</exception>
    public static string CreateNetwork(MeshOptions options, string? recoveryKeyPath = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        return ManagedSetup.CreateIn(options.Freeze(), recoveryKeyPath);
    }

    /// <inheritdoc cref="Recover(string, string, To?, string?, bool)" path="/*[not(self::returns or @name='force')]" />
    public static void Recover(string statePath, string recoveryKeyPath, To? remove = null, string? lastValid = null) =>
        Recover(statePath, recoveryKeyPath, remove, lastValid, force: false);

    /// <summary>
    /// Uses the recovery key on a stopped member: makes it an admin, and can remove another admin. It spreads when that member starts.
    /// </summary>
    /// <remarks>
    /// The removal is signed once the member has started and compared its roster with another. Until then, the state directory has a copy of the
    /// key. It is signed at once with a last valid statement, if it is forced, or if the admin has been removed already.
    /// </remarks>
    /// <param name="statePath">The member's state directory.</param>
    /// <param name="recoveryKeyPath">The file that <see cref="CreateNetwork"/> wrote.</param>
    /// <param name="remove">An admin whose removal no admin can void. It may have been removed already.</param>
    /// <param name="lastValid">
    /// The <see cref="Statement.Id"/> after which that admin's statements are void. The default is its earlier removal, or the latest.
    /// </param>
    /// <param name="force">Whether to sign the removal now, which voids whatever that admin has signed that this member lacks.</param>
    /// <returns>False if the removal waits for the comparison.</returns>
    /// <exception cref="MeshException">The key is another network's, or the admin or statement is unknown.</exception>
    /// <exception cref="IOException">A file cannot be read or written, or the member is running.</exception>
    /// <exception cref="InvalidDataException">The file is not a recovery key.</exception>
    public static bool Recover(string statePath, string recoveryKeyPath, To? remove, string? lastValid, bool force)
    {
        using EcdsaPeerKey key = ManagedSetup.ReadRecoveryKey(UserPath.ExpandHome(recoveryKeyPath));
        return ManagedSetup.UseStopped(statePath, network => ManagedSetup.Recover(
            network, key, remove is { } admin ? Single(admin) : default(To?), lastValid, MeshClock.SystemUtcNow, force));
    }

    /// <summary>Completes when this peer is a member.</summary>
    /// <remarks>Other calls wait for that only in the first ten seconds, and then fail with <see cref="MeshErrors.NotConnected"/>.</remarks>
    /// <exception cref="MeshException"><see cref="MeshErrors.Forbidden"/>, with the reason, if it is refused or has been removed.</exception>
    public async Task WaitUntilAdmittedAsync(CancellationToken cancellationToken = default)
    {
        _view.EarlyStart.OnCall();
        await WaitWhileAsync(
            state => state == Admission.Waiting || (state == Admission.Removed && Network.MayBeOutdated), cancellationToken);
        if (Network.Admission.Error is { } error)
            throw error;
    }

    /// <summary>The roster as this peer knows it.</summary>
    public Snapshot GetSnapshot() => Describe(upToDate: null);

    /// <summary>
    /// The same, with <see cref="Member.HasLatestRoster"/> if this peer is an admin. It asks the members, and waits until all have answered, or
    /// none has for three seconds, but at most 20 seconds. On slow lines, a second call reaches the members that the first did not.
    /// </summary>
    public async Task<Snapshot> PollAsync(CancellationToken cancellationToken = default) => Network.Roster.IsAdmin(Network.Self)
        ? Describe((await _calls.AskAsync<RosterProtocol.Polled>(new RosterProtocol.PollMembers(), cancellationToken)).UpToDate)
        : GetSnapshot();

    /// <summary>All statements, in the order in which this peer received them.</summary>
    public ImmutableArray<Statement> GetHistory() => HistoryOf(Network);

    /// <summary>Explains what the policy decides.</summary>
    /// <param name="member">A name or id.</param>
    /// <param name="action"><c>publish</c>, <c>subscribe</c>, <c>call</c>, <c>serve</c>, <c>read</c>, <c>write</c> or <c>use</c>.</param>
    /// <param name="subject">The topic, bucket or feature.</param>
    public Decision Check(To member, string action, string subject) => RosterReports.Decide(Network, Single(member), action, subject);

    /// <summary>Issues an invitation, which works once, and only while this peer is running. It withdraws earlier ones for the name.</summary>
    /// <param name="name">The newcomer's name: one token of a topic.</param>
    /// <param name="roles">Its roles.</param>
    /// <param name="expiresIn">Up to 365 days; the default is one day.</param>
    /// <param name="replace">Whether to remove the member that has the name. Without roles, the newcomer then gets that member's.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>One line of text for <see cref="MeshOptions.Invitation"/>. Keep it secret.</returns>
    public Task<string> InviteAsync(
        string name, IEnumerable<string> roles, TimeSpan? expiresIn = null, bool replace = false, CancellationToken cancellationToken = default) =>
        InviteAsync(
            new InviteOptions
            {
                Name = name,
                Roles = [.. roles ?? throw new ArgumentNullException(nameof(roles))],
                ExpiresIn = expiresIn,
                Replace = replace,
            },
            cancellationToken);

    /// <summary>Issues an invitation, with further options.</summary>
    /// <returns>One line of text for <see cref="MeshOptions.Invitation"/>. Keep it secret.</returns>
    public async Task<string> InviteAsync(InviteOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        RosterProtocol.Administer call = new(admin => admin.Invite(options))
        {
            Revoked = options.Replace && RosterNames.ValidateName(options.Name) is null ? To.Name(options.Name) : default(To?),
            IsForced = options.Force,
        };
        return (string)(await AskAsync(call, cancellationToken))!;
    }

    /// <summary>Withdraws the open invitations with this name or <see cref="Invitation.Id"/>, whichever admin issued them.</summary>
    public Task WithdrawAsync(string invitation, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(invitation);
        return ChangeAsync(admin => admin.Withdraw(invitation), cancellationToken);
    }

    /// <summary>Replaces a member's roles, of which it can have 16. A role that the policy does not list grants nothing.</summary>
    public Task SetRolesAsync(To member, IEnumerable<string> roles, CancellationToken cancellationToken = default) =>
        SetRolesAsync(member, roles, force: false, cancellationToken);

    /// <summary>The same. With <paramref name="force"/>, an admin is demoted without a comparison of rosters.</summary>
    public Task SetRolesAsync(To member, IEnumerable<string> roles, bool force, CancellationToken cancellationToken = default)
    {
        string[] granted = [.. roles ?? throw new ArgumentNullException(nameof(roles))];
        return ChangeAsync(
            admin => admin.SetRoles(Single(member), granted), cancellationToken, granted.Contains(RosterNames.Admin) ? default(To?) : member, force);
    }

    /// <summary>Removes a member for good, closes its links and sessions, and changes the message key.</summary>
    /// <remarks>
    /// Other members hold its stored durable messages until <see cref="ReleaseMessagesAsync"/> or <see cref="DiscardMessagesAsync"/>.
    /// </remarks>
    public Task RemoveAsync(To member, CancellationToken cancellationToken = default) => RemoveAsync(member, force: false, cancellationToken);

    /// <summary>The same. With <paramref name="force"/>, an admin is removed without a comparison of rosters.</summary>
    public Task RemoveAsync(To member, bool force, CancellationToken cancellationToken = default) =>
        ChangeAsync(admin => admin.Remove(Single(member)), cancellationToken, member, force);

    /// <summary>Lets all members deliver the durable messages that they have stored from a removed member.</summary>
    public Task ReleaseMessagesAsync(To removed, CancellationToken cancellationToken = default) =>
        ChangeAsync(admin => admin.Repairs.Decide(Single(removed), StoredMessages.Deliver), cancellationToken);

    /// <summary>Makes all members erase the durable messages that they have stored from a removed member.</summary>
    public Task DiscardMessagesAsync(To removed, CancellationToken cancellationToken = default) =>
        ChangeAsync(admin => admin.Repairs.Decide(Single(removed), StoredMessages.Discard), cancellationToken);

    /// <summary>Signs void statements again, all together or none. Members that they admitted return by themselves.</summary>
    /// <param name="statementIds">Ids from <see cref="Snapshot.Voided"/>; null for all, which after a theft includes the thief's.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The statements that were chosen.</returns>
    public Task<ImmutableArray<Statement>> RepairAsync(IEnumerable<string>? statementIds, CancellationToken cancellationToken = default) =>
        ReviewAsync(statementIds, static (repairs, ids) => repairs.SignAgain(ids), cancellationToken);

    /// <summary>Leaves statements void, and ends their report.</summary>
    /// <remarks>After dismissing an admission, remove that member, so that its stored messages can be released or discarded.</remarks>
    /// <inheritdoc cref="RepairAsync" />
    public Task<ImmutableArray<Statement>> DismissAsync(IEnumerable<string>? statementIds, CancellationToken cancellationToken = default) =>
        ReviewAsync(statementIds, static (repairs, ids) => repairs.Dismiss(ids), cancellationToken);

    /// <summary>Shows which members would lose which rights by a policy. It changes nothing.</summary>
    /// <param name="json">As for <see cref="SetPolicyAsync"/>.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/> if it is invalid.</exception>
    public PolicyChange PreviewPolicy(string? json) => RosterReports.Preview(Network.Roster, json is null ? "" : RosterAdministration.Compact(json));

    /// <summary>Shows what <see cref="RevertPolicyAsync"/> would do.</summary>
    /// <param name="steps">How many different policies to go back.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/> if the network has not had that many.</exception>
    public PolicyChange PreviewRevert(int steps = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(steps);
        string[] earlier = [.. Network.Review.EarlierPolicies().Take(steps)];
        return earlier.Length == steps ? RosterReports.Preview(Network.Roster, earlier[^1]) : throw new MeshException(
            MeshErrors.NotFound,
            earlier.Length == 0 ? "the network has never had a policy, so there is none to return to"
                : $"the policy cannot go back {steps} steps; use at most {earlier.Length}");
    }

    /// <summary>Returns to the previous policy, or to none if the present one is the first. A second call undoes the first.</summary>
    /// <param name="steps">How many different policies to go back.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <inheritdoc cref="PreviewRevert" path="/exception" />
    public Task<PolicyChange> RevertPolicyAsync(int steps = 1, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(steps);
        return ApplyAsync(() => PreviewRevert(steps), cancellationToken);
    }

    /// <summary>Replaces the policy. Whatever it does not list is denied.</summary>
    /// <remarks>A publication that is denied on its way counts in the subscription's <c>Missed</c>. Denied records are hidden, not erased.</remarks>
    /// <param name="json">The policy; null lets every member do everything except administer.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/> if it is invalid.</exception>
    public Task SetPolicyAsync(string? json, CancellationToken cancellationToken = default) =>
        ChangeAsync(admin => admin.SetPolicy(json), cancellationToken);

    /// <summary>Sets a policy, and returns its effect on the roster that it was signed for.</summary>
    internal async Task<PolicyChange> ApplyAsync(Func<PolicyChange> preview, CancellationToken cancellationToken) => (PolicyChange)(await AskAsync(
        new RosterProtocol.Administer(admin =>
        {
            PolicyChange change = preview();
            admin.SetPolicy(change.Policy);
            return change;
        }),
        cancellationToken))!;

    internal static ImmutableArray<Statement> HistoryOf(ManagedNetwork network) =>
        network.Read(journal => RosterReports.History(journal.Graph, network.Roster, first: 0));

    /// <summary>Completes when this peer's admission no longer meets a condition.</summary>
    internal async Task WaitWhileAsync(Func<Admission, bool> condition, CancellationToken cancellationToken)
    {
        if (!await Network.Admission.WaitWhileAsync(condition, _view.Ending.Ended, cancellationToken))
            throw MeshShutdown.HasEnded();
    }

    internal static To Single(To member) =>
        member.IsSingle ? member : throw new MeshException(MeshErrors.BadName, $"'{member.Label}' is not one member; give a name or an id");

    // By now the name stands for the successor, so the notice gives the id.
    internal string ReplacementNotice(string name) => $"{RosterAdministration.ReplacementNotice}. If it was stolen, also run "
        + $"`pigeon remove {Network.Roster.Former.Named(name).LastOrDefault()?.Id}`, which holds its messages";

    private Snapshot Describe(IReadOnlySet<PeerIdentity>? upToDate) =>
        RosterReports.Snapshot(Network, upToDate, _view.Endpoints.Context?.UtcNow ?? MeshClock.SystemUtcNow);

    private Task<object?> ChangeAsync(
        Action<RosterAdministration> change, CancellationToken cancellationToken, To? revoked = null, bool force = false) =>
        AskAsync(
            new RosterProtocol.Administer(admin =>
            {
                change(admin);
                return null;
            })
            {
                Revoked = revoked is { IsSingle: true } ? revoked : null, IsForced = force,
            },
            cancellationToken);

    private async Task<ImmutableArray<Statement>> ReviewAsync(
        IEnumerable<string>? statementIds, Func<RosterRepairs, string[]?, ImmutableArray<StatementNode>> decide, CancellationToken cancellationToken)
    {
        string[]? ids = statementIds?.ToArray();
        object? chosen = await AskAsync(new RosterProtocol.Administer(admin => decide(admin.Repairs, ids)), cancellationToken);
        return RosterReports.Describe(Network, (ImmutableArray<StatementNode>)chosen!);
    }

    private async Task<object?> AskAsync(RosterProtocol.Administer call, CancellationToken cancellationToken)
    {
        _ = Network;
        return (await _calls.AskAsync<RosterProtocol.Administered>(call, cancellationToken)).Result;
    }
}
