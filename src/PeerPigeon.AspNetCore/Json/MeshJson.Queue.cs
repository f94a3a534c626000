using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// Durable messages and the depth of their queues.
internal static partial class MeshJson
{
    public static JObject Of(EnqueuedMessage sent)
    {
        JObject json = new()
        {
            ["messageId"] = sent.MessageId,
            ["to"] = sent.To.SameBytes(default(PeerId)) ? null : sent.To.ToString(),
            ["expiresAt"] = ExpiryOf(sent.ExpiresAt),
            ["duplicate"] = sent.IsDuplicate,
        };
        if (sent.Addressees.Count > 0)
            json["addressees"] = new JArray(sent.Addressees.Select(id => id.ToString()));
        if (sent.MayLackAddressees)
            json["mayLackAddressees"] = true;
        return json;
    }

    public static JObject Of(QueuedMessage message) => new()
    {
        ["messageId"] = message.MessageId,
        ["to"] = message.To?.ToString(),
        ["addressee"] = message.Addressee,
        ["from"] = message.From?.ToString(),
        ["sender"] = message.Sender,
        ["topic"] = message.Topic,
        ["state"] = message.State.ToText(),
        ["attempts"] = message.Attempts,
        ["reason"] = message.Reason,
        ["worker"] = message.Worker?.ToString(),
        ["bytes"] = message.Bytes,
        ["copies"] = message.Copies,
        ["enqueuedAt"] = message.EnqueuedAt.ToUnixTimeMilliseconds(),
        ["notBefore"] = message.NotBefore?.ToUnixTimeMilliseconds(),
        ["expiresAt"] = ExpiryOf(message.ExpiresAt),
        ["finishedAt"] = message.FinishedAt?.ToUnixTimeMilliseconds(),
        ["hasContent"] = message.HasContent,
        ["parentId"] = message.ParentId,
        ["parts"] = message.Parts is { } parts ? new JObject(parts.Select(part => new JProperty(part.Key.ToText(), part.Value))) : null,
    };

    /// <summary>Adds the content to the description of a message. A value that is not JSON is given as bytes.</summary>
    public static void Add(JObject message, QueuedContent content)
    {
        message["headers"] = new JObject(content.Headers.Select(header => new JProperty(header.Key, header.Value)));
        message["dedupKey"] = content.DeduplicationKey;
        try
        {
            message["content"] = content.ToRawToken();
        }
        catch (MeshException)
        {
            message["contentBase64"] = Convert.ToBase64String(content.Payload.Span);
        }
    }

    public static JObject Of(QueueUsage usage, ReplicaNames names) => new()
    {
        ["outgoing"] = new JArray(usage.Outgoing.Select(WithOutcomes)),
        ["incoming"] = new JArray(usage.Incoming.Select(Of)),
        ["custody"] = new JArray(usage.Custody.Select(Of)),
        ["maxBytes"] = usage.MaxBytes,
        ["scheduled"] = usage.Outgoing.Sum(depth => depth.Scheduled),
        ["blocked"] = new JArray(usage.Blocked.Select(Of)),
        ["held"] = new JArray(usage.Held.Select(depth => new JObject
        {
            ["member"] = depth.Member, ["peerId"] = depth.Id?.ToString(), ["waiting"] = depth.Waiting, ["failed"] = depth.Failed,
        })),
        ["subscribers"] = new JArray(usage.Subscribers.Select(subscriber => Of(subscriber, names))),
    };

    private static JObject Of(SubscriberStatus subscriber, ReplicaNames names) => new()
    {
        ["name"] = subscriber.Name,
        ["topics"] = new JArray(subscriber.Topics),
        ["replicas"] = new JArray(subscriber.Replicas.Select(id => new JObject { ["peerId"] = id.ToString(), ["name"] = names.Find(id) })),
        ["waiting"] = subscriber.Waiting,
        ["bytes"] = subscriber.Bytes,
        ["oldestAgeMs"] = (long?)subscriber.OldestAge?.TotalMilliseconds,
        ["failed"] = subscriber.Failed,
    };

    private static JObject Of(BlockedTopic topic) => new()
    {
        ["topic"] = topic.Topic,
        ["reason"] = QueueMeters.NameOf(topic.Reason),
        ["waiting"] = topic.Waiting,
        ["oldestAgeMs"] = (long)topic.OldestAge.TotalMilliseconds,
        ["lastError"] = topic.LastError,
    };

    private static long? ExpiryOf(DateTimeOffset time) => time == DateTimeOffset.MaxValue ? null : time.ToUnixTimeMilliseconds();

    private static JObject Of(QueueDepth depth) => new()
    {
        ["member"] = depth.Member,
        ["peerId"] = depth.Id?.ToString(),
        ["waiting"] = depth.Waiting,
        ["bytes"] = depth.Bytes,
        ["oldestAgeMs"] = (long?)depth.OldestAge?.TotalMilliseconds,
    };

    private static JObject WithOutcomes(QueueDepth depth)
    {
        JObject json = Of(depth);
        json["dead"] = depth.Dead;
        json["handled"] = depth.Handled;
        json["rejected"] = depth.Rejected;
        json["expired"] = depth.Expired;
        json["cancelled"] = depth.Cancelled;
        json["failed"] = depth.Failed;
        json["evicted"] = depth.Evicted;
        json["scheduled"] = depth.Scheduled;
        return json;
    }
}
