using System.Buffers.Binary;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>One member of a <see cref="Roster"/>.</summary>
/// <param name="admission">The first valid statement that admitted it.</param>
/// <param name="policy">The policy in force; null for none.</param>
internal sealed class RosterEntry(StatementNode admission, AccessPolicy? policy)
{
    public StatementNode Admission => admission;

    public PeerId Id => admission.Statement.Subject;

    public string Name => admission.Statement.Name;

    public required ImmutableArray<string> Roles { get; init; }

    /// <summary>The statement that its own statements name; null unless it is an admin.</summary>
    public required StatementNode? Grant { get; init; }

    public bool IsAdmin => Grant is not null;

    /// <summary>Whether another member has the same name, which then grants nothing.</summary>
    public required bool SharesName { get; init; }

    /// <summary>Whether its invitation was also used by another member or withdrawn. It then has no roles.</summary>
    public required bool IsContested { get; init; }

    public bool MayDoAll => policy is null || IsAdmin;

    /// <summary>Its rules, with its name filled in.</summary>
    public IReadOnlyList<AccessRule> Rules => field ??= policy?.RulesOf(Roles, SharesName ? null : Name) ?? [];

    public bool Allows(Permission permission, string subject) => MayDoAll || FindRule(permission, subject) is not null;

    public AccessRule? FindRule(Permission permission, string subject)
    {
        for (var i = 0; i < Rules.Count; i++)
        {
            if (Rules[i].Allows(permission, subject))
                return Rules[i];
        }

        return null;
    }

    public bool AllowsSomeOf(Permission permission, string pattern) =>
        MayDoAll || Rules.Any(rule => rule.Permission == permission && Topics.Overlap(rule.Pattern, pattern));

    public bool AllowsAllOf(Permission permission, string pattern) =>
        MayDoAll || Rules.Any(rule => rule.Permission == permission && Topics.Covers(rule.Pattern, pattern));
}

/// <summary>The members, invitations and policy that follow from a set of statements, whatever their order of arrival. It is immutable.</summary>
internal sealed class Roster
{
    private readonly Dictionary<PeerIdentity, RosterEntry> _members = [];
    private readonly Dictionary<PeerIdentity, StatementNode> _removals = [];
    private readonly Dictionary<StatementId, StatementNode> _invitations = [];
    private readonly HashSet<StatementId> _withdrawn = [], _closed = [];
    private readonly Dictionary<StatementId, ImmutableArray<PeerId>> _users = [];
    private readonly HashSet<StatementNode> _void = [];
    private readonly Dictionary<string, StatementNode> _lists = new(StringComparer.Ordinal);

    public Roster(StatementGraph graph)
    {
        Revision = graph.Nodes.Count;
        BinaryPrimitives.WriteUInt128BigEndian(EpochBytes, graph.EpochDigest);
        Revocations revocations = new(graph);
        StatementNode? policy = null;
        HashSet<StatementNode> disputed = [];
        foreach (StatementNode node in graph.Nodes)
        {
            if (revocations.IsValid(node))
                Apply(node);
            else if (_void.Add(node) && revocations.IsDisputed(node) && disputed.Add(node) && node.Statement.Kind == StatementKind.Remove)
                Apply(node);
            if (node.Statement is { Kind: StatementKind.Withdraw, Reference: { } invitation })
                _closed.Add(invitation);
            if (node.Statement.Kind == StatementKind.Policy && (IsValid(node) || disputed.Contains(node)))
                policy = StatementNode.Later(policy, node);
        }

        Policy = policy is null ? null : IsValid(policy) ? policy.Policy : AccessPolicy.DenyAll;
        AddMembers(graph, revocations, disputed);
        Former = new(graph, this);
        HasRevocations = graph.Epoch > 0;
        Hubs = [.. StatementNotes.EntriesOf(LatestList(StatementNotes.Hubs)?.Statement)
            .Select(text => Uri.TryCreate(text, UriKind.Absolute, out Uri? hub) && NetworkProfile.IsHub(hub) ? hub : null).OfType<Uri>()];
        ServerNames = [.. StatementNotes.EntriesOf(LatestList(StatementNotes.Servers)?.Statement)];
    }

    /// <summary>The number of statements.</summary>
    public int Revision { get; }

    /// <inheritdoc cref="StatementGraph.EpochDigest" />
    public byte[] EpochBytes { get; } = new byte[16];

    public bool HasRevocations { get; }

    public FormerMembers Former { get; }

    /// <summary>Null if there is none, and every member may do everything except administer.</summary>
    public AccessPolicy? Policy { get; }

    /// <summary>The hubs that an admin has signed, in order of preference.</summary>
    public ImmutableArray<Uri> Hubs { get; }

    /// <summary>The names of the only members that count as servers; none if any member may be one.</summary>
    public ImmutableArray<string> ServerNames { get; }

    public IEnumerable<RosterEntry> NamedServers => ServerNames.SelectMany(Named).Where(member => !member.SharesName);

    public IReadOnlyCollection<RosterEntry> Members => _members.Values;

    /// <summary>The invitations that are neither used nor withdrawn, and whose issuer can still accept them. Some may have expired.</summary>
    public IEnumerable<StatementNode> OpenInvitations => _invitations.Values.Where(
        node => !IsWithdrawn(node.Statement.Id) && UsersOf(node.Statement.Id).IsEmpty && node.Author is { } issuer && IsAdmin(issuer));

    private ILookup<string, RosterEntry> ByName => field ??= Members.ToLookup(member => member.Name, StringComparer.Ordinal);

    public RosterEntry? Find(PeerId id) => _members.GetValueOrDefault(id);

    public IEnumerable<RosterEntry> Named(string name) => ByName[Labels.NormalizeName(name)];

    public bool MayServe(PeerId id) => ServerNames.IsEmpty || (Find(id) is { SharesName: false } member && ServerNames.Contains(member.Name));

    /// <summary>The valid statement that has set <see cref="StatementNotes.Hubs"/> or <see cref="StatementNotes.Servers"/> last.</summary>
    public StatementNode? LatestList(string list) => _lists.GetValueOrDefault(list);

    public bool IsMember(PeerId id) => _members.ContainsKey(id);

    public bool IsAdmin(PeerId id) => Find(id) is { IsAdmin: true };

    /// <summary>The statement that removed an id; null if none did.</summary>
    public StatementNode? RemovalOf(PeerId id) => _removals.GetValueOrDefault(id);

    public bool Allows(PeerId id, Permission permission, string subject) => Find(id)?.Allows(permission, subject) == true;

    /// <summary>Whether a statement that this roster includes takes effect.</summary>
    public bool IsValid(StatementNode node) => !_void.Contains(node);

    /// <summary>Whether an invitation may no longer be accepted. A void withdrawal counts, although it takes no roles from a member.</summary>
    public bool IsWithdrawn(StatementId invitation) => _closed.Contains(invitation);

    /// <summary>The ids that were admitted with an invitation.</summary>
    public ImmutableArray<PeerId> UsersOf(StatementId invitation) => _users.GetValueOrDefault(invitation, []);

    private void Apply(StatementNode node)
    {
        RosterStatement statement = node.Statement;
        switch (statement)
        {
            case var _ when StatementNotes.ListOf(statement) is { } list:
                _lists[list] = StatementNode.Later(LatestList(list), node)!;
                break;
            case { Kind: StatementKind.Remove }:
                _removals[statement.Subject] = StatementNode.Later(RemovalOf(statement.Subject), node)!;
                break;
            case { Kind: StatementKind.Invite }:
                _invitations[statement.Id] = node;
                break;
            case { Kind: StatementKind.Withdraw, Reference: { } invitation }:
                _withdrawn.Add(invitation);
                break;
            case { Kind: StatementKind.Admit, Reference: { } invitation }:
                _users[invitation] = UsersOf(invitation).Add(statement.Subject);
                break;
        }
    }

    private void AddMembers(StatementGraph graph, Revocations revocations, HashSet<StatementNode> disputed)
    {
        Dictionary<PeerIdentity, StatementNode> admissions = [];
        foreach (StatementNode node in graph.Nodes.Where(node => node.Statement.Kind == StatementKind.Admit && IsValid(node)))
        {
            PeerId id = node.Statement.Subject;
            if (!_removals.ContainsKey(id) && !(admissions.TryGetValue(id, out StatementNode? known) && known.Rank.CompareTo(node.Rank) < 0))
                admissions[id] = node;
        }

        Dictionary<string, int> names = new(admissions.Values.CountBy(node => node.Statement.Name), StringComparer.Ordinal);
        foreach ((PeerIdentity id, StatementNode admission) in admissions)
        {
            StatementNode? latest = null, grant = null;
            foreach (StatementNode change in graph.RoleChangesOf(id.Id).Where(change => IsValid(change) || disputed.Contains(change)))
            {
                latest = StatementNode.Later(latest, change);
                grant = change.Statement.IsGrant && IsValid(change) && revocations.IsCurrent(change) ? StatementNode.Later(grant, change) : grant;
            }

            bool isContested = latest!.Statement.Reference is { } invitation
                && (_withdrawn.Contains(invitation) || UsersOf(invitation).Any(user => user != id.Id && admissions.ContainsKey(user)));
            ImmutableArray<string> roles = isContested || !IsValid(latest) ? [] : latest.Statement.Roles;
            grant = isContested ? null : grant;
            _members[id] = new(admission, Policy)
            {
                Roles = grant is null ? roles.Remove(RosterNames.Admin) : roles.Contains(RosterNames.Admin) ? roles : roles.Add(RosterNames.Admin),
                Grant = grant, SharesName = names[admission.Statement.Name] > 1, IsContested = isContested,
            };
        }
    }
}
