using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The parts of events that are not the body of a response.</summary>
internal static class EventFields
{
    public static JObject Of(MeshBridged bridged) => new()
    {
        ["origin"] = bridged.Origin.ToString(),
        ["networkName"] = bridged.NetworkName.Value,
        ["messageId"] = bridged.MessageId,
        ["verified"] = bridged.Verified,
        ["bridges"] = new JArray(bridged.Bridges.Select(bridge => bridge.ToString())),
    };

    public static JObject Of(IReadOnlyDictionary<string, string> tags) => (JObject)BodyJson.Of(BodyJson.Sorted(tags));

    public static JObject Of(DocumentChange change) => new()
    {
        ["name"] = change.Name,
        ["document"] = change.Document is null ? null : DocumentBody.Of(change.Document).ToJson(),
        ["isDeleted"] = change.IsDeleted,
    };

    public static JObject Error(string code, string message) => new ReplyErrorBody(code, message).ToJson();

    /// <summary>The number of a durable message's delivery attempt; null for other messages.</summary>
    public static int? AttemptOf(TopicMessage<JToken> message) => message.MessageId is null ? null : message.Attempt;

    /// <summary>The fields of a <c>message</c> event. They include all those of a broadcast, which existing scripts expect.</summary>
    public static (string Name, JToken? Value)[] FieldsOf(TopicMessage<JToken> message, string? group) =>
    [
        ("topic", message.Topic),
        ("from", message.From.ToString()),
        ("fromName", message.FromName),
        ("fromRoles", new JArray(message.FromRoles)),
        ("content", message.Value),
        ("headers", Of(message.Headers)),
        ("user", message.User),
        ("group", group),
        ("networkName", message.NetworkName.Value),
        ("missed", message.Missed),
        ("messageId", message.MessageId),
        ("attempt", AttemptOf(message)),
        ("hops", null),
        ("direct", message.MessageId is not null),
        ("encrypted", true),
        ("verified", true),
    ];
}
