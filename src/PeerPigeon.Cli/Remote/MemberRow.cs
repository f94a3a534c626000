using Newtonsoft.Json.Linq;

namespace PeerPigeon.Cli.Remote;

/// <summary>One member, as a node describes it. Each of the three descriptions may be missing.</summary>
/// <param name="Current">From the list of current members.</param>
/// <param name="Entry">From the member table.</param>
internal sealed record MemberRow(string Id, string NetworkName, bool IsSelf, MemberBody? Current, FleetMemberBody? Entry)
{
    private const string Offline = "offline";

    /// <summary>From the roster.</summary>
    public RosterMemberBody? Admitted { get; init; }

    public string? Name => Admitted?.Name ?? (Current is null ? Entry?.Name : Current.Name);

    public string[] Roles => Admitted?.Roles ?? Current?.Roles ?? Entry?.Roles ?? [];

    public IReadOnlyDictionary<string, string> Tags => Current?.Tags ?? Entry?.Tags ?? [];

    public string? NodeType => Current?.NodeType ?? Entry?.NodeType;

    public string? Agent => Current is null ? Entry?.Agent : Current.Agent;

    public PeerProblemBody[] Problems => Entry?.Problems ?? [];

    public string Path => this switch
    {
        { HasStopped: true } => Offline,
        { Current: { } current } => current.Path,
        { Entry: { } entry } => entry.Path ?? Offline,
        _ => IsSelf ? "self" : Offline,
    };

    public bool IsOnline => Path != Offline;

    public long? LastSeen => Current is null || HasStopped ? Entry?.LastSeen : Current.LastSeen;

    public string? OfflineReason => Current is null || HasStopped ? Entry?.OfflineReason : null;

    // A member that has stopped responding stays in the current list for a while.
    private bool HasStopped => Current is not null && Entry is { Online: false, LastSeen: not null };

    /// <summary>The fields of all its descriptions.</summary>
    public JObject ToJson()
    {
        JObject row = Current?.ToJson() ?? Entry?.ToJson() ?? [];
        if (HasStopped)
            row["lastSeen"] = LastSeen;
        row["path"] = Path;
        row["online"] = IsOnline;
        row["offlineReason"] = OfflineReason;
        row["problems"] = BodyJson.Of(Problems);
        row["networkName"] ??= NetworkName;
        foreach (JProperty field in Admitted?.ToJson().Properties() ?? [])
            row[field.Name] = field.Value;
        return row;
    }
}
