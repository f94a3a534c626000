using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>The rows of <c>pigeon members</c>, merged from a node's current members, its member table and its roster.</summary>
/// <param name="Rows">One object for each member.</param>
/// <param name="Roster">The roster; null unless the active network is managed.</param>
internal sealed record MemberRows(JObject[] Rows, JObject? Roster)
{
    private const string Offline = "offline";

    private static readonly JsonMergeSettings Replacing = new()
    {
        MergeArrayHandling = MergeArrayHandling.Replace, MergeNullValueHandling = MergeNullValueHandling.Merge,
    };

    public static async Task<MemberRows> ReadAsync(NodeClient node)
    {
        JObject list = await node.GetAsync("api/members", ("members", JTokenType.Array));
        JObject? roster = NodeJson.Flag(list["managed"]) ? await node.GetAsync("api/roster?poll=true", ("members", JTokenType.Array)) : null;
        JObject status = await node.GetAsync("api/status");
        // During a fallback, the listed members belong to the global network, and the table to the home network.
        JObject[] entries = NodeJson.Raw(list["networkName"]) == NodeJson.Raw(status["originalNetworkName"]) ? await ReadTableAsync(node) : [];

        // A member that has just been removed stays in the current list for a moment.
        HashSet<PeerId?> admitted = [.. NodeJson.Objects(roster?["members"]).Select(IdOf)];
        JObject[] listed = [.. NodeJson.Objects(list["members"]).Where(member => roster is null || admitted.Contains(IdOf(member)))];
        ILookup<PeerId?, JObject> current = listed.ToLookup(IdOf);
        ILookup<PeerId?, JObject> table = entries.ToLookup(IdOf);
        IEnumerable<JObject> rows = roster is not null ? NodeJson.Objects(roster["members"]).Select(WithRoster).Concat(Vacant())
            : listed.Concat(entries.Where(entry => !NodeJson.Flag(entry["online"]) && !current.Contains(IdOf(entry))))
                .Select(member => RowOf(IdOf(member)))
                .OrderBy(row => NodeJson.Raw(row["name"]) is null).ThenBy(row => NodeJson.Raw(row["name"]), StringComparer.OrdinalIgnoreCase);
        return new([.. rows], roster);

        // The table also has the names that await a replacement.
        IEnumerable<JObject> Vacant() => entries.Where(entry => !NodeJson.Flag(entry["online"])).Select(IdOf).Except(admitted).Select(RowOf);

        JObject WithRoster(JObject member)
        {
            JObject row = RowOf(IdOf(member));
            row.Merge(member, Replacing);
            return row;
        }

        JObject RowOf(PeerId? id)
        {
            JObject row = Combine(current[id].FirstOrDefault(), table[id].FirstOrDefault())
                ?? new() { ["path"] = id == IdOf(status) ? "self" : null };
            row["path"] = NodeJson.Raw(row["path"]) ?? Offline;
            row["online"] = NodeJson.Raw(row["path"]) != Offline;
            row["offlineReason"] ??= JValue.CreateNull();
            row["problems"] ??= new JArray();
            row["networkName"] ??= list["networkName"];
            return row;
        }
    }

    /// <summary>The rows that match all words of a search.</summary>
    public JObject[] Search(string search) => Array.FindAll(Rows, row => ListedMember.Matches(search, IdOf(row) ?? default,
    [
        NodeJson.Raw(row["name"]), NodeJson.Raw(row["path"]), NodeJson.Raw(row["nodeType"]),
        .. (row["tags"] as JObject ?? []).Properties().Select(tag => $"{tag.Name}={NodeJson.Raw(tag.Value)}"),
        .. (row["roles"] as JArray ?? []).Select(NodeJson.Raw),
        .. NodeJson.Objects(row["problems"]).Select(problem => NodeJson.Raw(problem["code"])),
    ]));

    private static JObject? Combine(JObject? current, JObject? entry)
    {
        if (current is null || entry is null)
            return current ?? entry;
        current["problems"] = entry["problems"];
        // A member that has stopped responding stays in the current list for a while.
        if (!NodeJson.Flag(entry["online"]) && NodeJson.Number(entry["lastSeen"]) is { } lastSeen)
        {
            current["path"] = Offline;
            current["lastSeen"] = lastSeen;
            current["offlineReason"] = entry["offlineReason"];
        }

        return current;
    }

    private static async Task<JObject[]> ReadTableAsync(NodeClient node)
    {
        try
        {
            return [.. NodeJson.Objects((await node.GetAsync("api/fleet", ("members", JTokenType.Array)))["members"])];
        }
        catch (CliException older) when (older.ErrorCode == MeshErrors.NotFound)
        {
            return [];
        }
    }

    private static PeerId? IdOf(JObject member) => NodeJson.Peer(member["peerId"]);
}
