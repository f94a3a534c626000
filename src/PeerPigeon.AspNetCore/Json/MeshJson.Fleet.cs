using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// The member table, problems, and the diagnosis of other members.
internal static partial class MeshJson
{
    public static JObject Of(MeshStatus.Problem problem) => new()
    {
        ["code"] = problem.Code,
        ["detail"] = problem.Detail,
        ["remedy"] = problem.Remedy,
    };

    public static JArray Of(IEnumerable<MeshStatus.Problem> problems) => new(problems.Select(Of));

    public static JObject Of(MeshMembers.Entry member) => new()
    {
        ["peerId"] = member.PeerId.ToString(),
        ["name"] = member.Name,
        ["roles"] = new JArray(member.Roles),
        ["tags"] = Of(member.Tags),
        ["nodeType"] = member.NodeType?.ToText(),
        ["agent"] = member.Agent,
        ["online"] = member.IsOnline,
        ["lastSeen"] = member.LastSeen?.ToUnixTimeMilliseconds(),
        ["offlineReason"] = member.OfflineReason,
        ["path"] = member.Path,
        ["problems"] = Of(member.Problems),
    };

    public static JObject Of(MeshMembers.Pong pong) => new()
    {
        ["peerId"] = pong.PeerId.ToString(),
        ["name"] = pong.Name,
        ["path"] = pong.Path,
        ["rttMs"] = Math.Round(pong.RoundTrip.TotalMilliseconds, 3),
    };

    public static JObject Of(MeshRoster.MemberStatus status) => new()
    {
        ["peerId"] = status.PeerId.ToString(),
        ["name"] = status.Name,
        ["agent"] = status.Agent,
        ["nodeType"] = status.NodeType.ToText(),
        ["time"] = status.Time.ToUnixTimeMilliseconds(),
        ["hub"] = status.Hub?.OriginalString,
        ["links"] = Of(status.Links),
        ["rosterRevision"] = status.RosterRevision,
        ["waitingMessages"] = status.WaitingMessages,
        ["isQueueLoaded"] = status.IsQueueLoaded,
        ["problems"] = Of(status.Problems),
    };
}
