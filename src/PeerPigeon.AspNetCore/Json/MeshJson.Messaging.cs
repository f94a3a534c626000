using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// Tags, headers, topic messages and replies.
internal static partial class MeshJson
{
    public static JObject Of(IReadOnlyDictionary<string, string> tags) =>
        new(tags.OrderBy(tag => tag.Key, StringComparer.Ordinal).Select(tag => new JProperty(tag.Key, tag.Value)));

    public static JObject Of(MemberReply<JToken> reply)
    {
        JObject json = new() { ["from"] = reply.From.ToString(), ["fromName"] = reply.FromName };
        if (reply.Error is { } error)
            json["error"] = Error(error.Code, error.Message);
        else
            json["content"] = reply.Value;
        return json;
    }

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
