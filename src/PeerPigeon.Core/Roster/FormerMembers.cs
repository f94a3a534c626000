using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>What happens to the durable messages that other members have stored from a removed one.</summary>
internal enum StoredMessages
{
    Hold,
    Deliver,
    Discard,
}

/// <summary>A removed member.</summary>
/// <param name="Entry">Its name and last roles, with the rules that the present policy gives those.</param>
/// <param name="Removal">The statement that removed it.</param>
/// <param name="IsReplaced">Whether an admin has invited a successor for its name.</param>
/// <param name="Messages">What happens to its stored messages.</param>
internal sealed record FormerMember(RosterEntry Entry, StatementNode Removal, bool IsReplaced, StoredMessages Messages)
{
    public PeerId Id => Entry.Id;

    public string Name => Entry.Name;

    /// <summary>The latest invitation of a successor.</summary>
    public StatementNode? Invitation { get; init; }

    /// <summary>Whether an admin has removed it without knowing of its replacement, and so may have meant its successor.</summary>
    public bool HasStaleRemoval { get; init; }
}

/// <summary>The removed members of a <see cref="Roster"/>, with the <see cref="StatementNotes"/> about them. It is immutable.</summary>
internal sealed class FormerMembers
{
    private readonly Roster _roster;
    private readonly Dictionary<PeerIdentity, FormerMember> _byId = [];
    private readonly Dictionary<PeerIdentity, RosterEntry> _unadmitted = [];

    public FormerMembers(StatementGraph graph, Roster roster)
    {
        _roster = roster;
        foreach (IGrouping<PeerIdentity, StatementNode> about in graph.Nodes.Where(node => !roster.IsMember(node.Statement.Subject))
            .GroupBy(node => (PeerIdentity)node.Statement.Subject))
        {
            if (graph.RoleChangesOf(about.Key.Id) is not [var admission, ..])
                continue;
            StatementNode[] valid = [.. about.Where(roster.IsValid).OrderBy(node => node.Rank)];
            StatementNode? roles = Array.FindLast(valid, node => node.Statement.SetsRoles);

            // Without a valid admission, messages that an admin releases would have no right to be delivered.
            RosterEntry entry = new(admission, roster.Policy)
            {
                Roles = roles?.Statement.Roles ?? admission.Statement.Roles.Remove(RosterNames.Admin),
                Grant = roles is { Statement.IsGrant: true } ? roles : null,
                SharesName = false, IsContested = false,
            };
            if (roster.RemovalOf(entry.Id) is not { } removal)
            {
                _unadmitted[about.Key] = entry;
                continue;
            }

            // A suspicion of theft counts, even if it is void, until an admin that knows of it decides otherwise.
            StatementNode? decision = Array.FindLast(valid, node => DecisionOf(node.Statement) is StoredMessages.Deliver or StoredMessages.Discard);
            bool isHeld = decision is null || about.Any(node => DecisionOf(node.Statement) == StoredMessages.Hold && !decision.Follows(node));
            bool isReplaced = Array.Exists(valid, node => node.Statement is { Kind: StatementKind.Invite } or { Text: StatementNotes.Replaced });
            StatementNode? invitation = Array.FindLast(valid, node => node.Statement.Kind == StatementKind.Invite);
            _byId[about.Key] = new(entry, removal, isReplaced, isHeld ? StoredMessages.Hold : DecisionOf(decision!.Statement)!.Value)
            {
                Invitation = invitation,
                HasStaleRemoval = isHeld && invitation is not null && Array.Exists(valid, node =>
                    DecisionOf(node.Statement) == StoredMessages.Hold && !node.Follows(invitation) && !invitation.Follows(node)),
            };
        }
    }

    public IReadOnlyCollection<FormerMember> All => _byId.Values;

    /// <summary>The machines that are neither members nor removed, because their admission is void.</summary>
    public IReadOnlyDictionary<PeerIdentity, RosterEntry> Unadmitted => _unadmitted;

    /// <summary>The replaced members whose name has no member yet.</summary>
    public IEnumerable<FormerMember> AwaitingSuccessor => ByName.Select(same => FindAwaiting(same.Key)).OfType<FormerMember>();

    private ILookup<string, FormerMember> ByName =>
        field ??= All.OrderBy(member => member.Removal.Rank).ToLookup(member => member.Name, StringComparer.Ordinal);

    public FormerMember? Find(PeerId id) => _byId.GetValueOrDefault(id);

    /// <summary>The removed members that had a name, in the order of their removal.</summary>
    public IEnumerable<FormerMember> Named(string name) => ByName[Labels.NormalizeName(name)];

    /// <summary>The last member that had a name, if its successor has been invited and has not joined yet.</summary>
    public FormerMember? FindAwaiting(string name) =>
        !_roster.Named(name).Any() && Named(name).LastOrDefault() is { IsReplaced: true } last
            && !(last.Invitation is { } invitation && _roster.IsWithdrawn(invitation.Statement.Id)) ? last : null;

    /// <summary>The member that has the name of a replaced one; null if there is none, or more than one.</summary>
    public RosterEntry? SuccessorOf(FormerMember former) => former.IsReplaced && _roster.Named(former.Name).ToArray() is [var only] ? only : null;

    private static StoredMessages? DecisionOf(RosterStatement statement) => (statement.Kind, statement.Text) switch
    {
        (StatementKind.Remove, not StatementNotes.Replaced) or (StatementKind.Withdraw, StatementNotes.Hold) => StoredMessages.Hold,
        (StatementKind.Remove, _) or (StatementKind.Withdraw, StatementNotes.Release) => StoredMessages.Deliver,
        (StatementKind.Withdraw, StatementNotes.Discard) => StoredMessages.Discard,
        _ => null,
    };
}
