using System.Net;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The format of <c>members.json</c> in the state directory. The members rebuild it, so a damaged file is ignored.</summary>
internal static class MemberTableFile
{
    public const string Name = "members.json";

    public const int MaxBytes = 64 << 20;

    private const int Version = 1;
    private const string NotRunning = "it has not been seen since this peer restarted";

    /// <returns>Null if there is no text, or it cannot be read. All members are offline.</returns>
    public static (string Network, MemberRecord[] Records)? Parse(string? text)
    {
        if (text is null)
            return null;
        try
        {
            using JsonTextReader reader = new(new StringReader(text)) { DateParseHandling = DateParseHandling.None };
            var json = JObject.Load(reader);
            return (int?)json["version"] == Version && (string?)json["network"] is { } network && json["members"] is JArray members
                ? (network, [.. members.Select(member => Read(member, savedAt: (long?)json["savedAt"] ?? 0))])
                : null;
        }
        catch (Exception error) when (error is JsonException or FormatException or OverflowException or ArgumentException
            or InvalidOperationException)
        {
            return null;
        }
    }

    public static string Encode(string network, IEnumerable<MemberRecord> records, long now) => new JObject
    {
        ["version"] = Version,
        ["network"] = network,
        ["savedAt"] = now,
        ["members"] = new JArray(records.Select(record => new JObject
        {
            ["id"] = record.Id.ToString(),
            ["agent"] = record.Agent,
            ["nodeType"] = record.NodeType.ToString(),
            ["offlineSince"] = record.OfflineSince,
            ["offlineReason"] = record.OfflineReason,
            ["address"] = record.Address?.ToString(),
            ["profile"] = record.Profile?.ToJson().ToToken(),
        })),
    }.ToString(Formatting.None);

    private static MemberRecord Read(JToken member, long savedAt) => new(PeerId.Parse((string?)member["id"] ?? ""))
    {
        Agent = (string?)member["agent"],
        NodeType = Enum.Parse<NodeType>((string?)member["nodeType"] ?? ""),
        OfflineSince = DateTimeOffset.FromUnixTimeMilliseconds((long?)member["offlineSince"] ?? savedAt).ToUnixTimeMilliseconds(),
        OfflineReason = (string?)member["offlineReason"] ?? NotRunning,
        Address = (string?)member["address"] is { } address ? IPEndPoint.Parse(address) : null,
        Profile = member["profile"] is JObject json && MemberProfile.TryRead(RawJson.From(json), out MemberProfile? profile) ? profile : null,
    };
}
