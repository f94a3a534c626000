using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>The rows of <c>pigeon members</c>, merged from a node's current members, its member table and its roster.</summary>
/// <param name="Rows">One for each member.</param>
/// <param name="Roster">The roster; null unless the active network is managed.</param>
internal sealed record MemberRows(MemberRow[] Rows, RosterBody? Roster)
{
    public static async Task<MemberRows> ReadAsync(NodeClient node)
    {
        MembersBody list = await node.CallAsync(PeerOperations.Members, new MembersQuery());
        RosterBody? roster = list.Managed ? await node.CallAsync(RosterOperations.Roster, new RosterQuery(Poll: true)) : null;
        StatusBody status = await node.CallAsync(PeerOperations.Status);
        // During a fallback, the listed members belong to the global network, and the table to the home network.
        FleetMemberBody[] entries = list.NetworkName == status.OriginalNetworkName ? (await node.CallAsync(FleetOperations.Table)).Members : [];

        // A member that has just been removed stays in the current list for a moment.
        HashSet<PeerId?> admitted = [.. (roster?.Members ?? []).Select(member => NodeText.PeerOf(member.PeerId))];
        MemberBody[] listed = [.. list.Members.Where(member => roster is null || admitted.Contains(NodeText.PeerOf(member.PeerId)))];
        ILookup<PeerId?, MemberBody> current = listed.ToLookup(member => NodeText.PeerOf(member.PeerId));
        ILookup<PeerId?, FleetMemberBody> table = entries.ToLookup(entry => NodeText.PeerOf(entry.PeerId));
        IEnumerable<string> offline = entries.Where(entry => !entry.Online).Select(entry => entry.PeerId);
        if (roster is not null)
        {
            // The table also has the names that await a replacement.
            IEnumerable<MemberRow> vacant = offline.ExceptBy(admitted, NodeText.PeerOf).Select(RowOf);
            return new([.. roster.Members.Select(member => RowOf(member.PeerId) with { Admitted = member }), .. vacant], roster);
        }

        IEnumerable<MemberRow> rows = listed.Select(member => member.PeerId).UnionBy(offline, NodeText.PeerOf).Select(RowOf);
        return new([.. rows.OrderBy(row => row.Name is null).ThenBy(row => row.Name, StringComparer.OrdinalIgnoreCase)], Roster: null);

        MemberRow RowOf(string id)
        {
            PeerId? peer = NodeText.PeerOf(id);
            bool isSelf = peer == NodeText.PeerOf(status.PeerId);
            return new(id, list.NetworkName, isSelf, current[peer].FirstOrDefault(), table[peer].FirstOrDefault());
        }
    }

    /// <summary>The rows that match all words of a search.</summary>
    public MemberRow[] Search(string search) => Array.FindAll(Rows, row => ListedMember.Matches(search, NodeText.PeerOf(row.Id) ?? default,
    [
        row.Name, row.Path, row.NodeType, .. row.Tags.Select(tag => $"{tag.Key}={tag.Value}"), .. row.Roles,
        .. row.Problems.Select(problem => problem.Code),
    ]));
}
