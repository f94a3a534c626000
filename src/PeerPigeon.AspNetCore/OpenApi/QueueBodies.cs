using System.ComponentModel;
using System.Text.Json.Nodes;

namespace PeerPigeon.AspNetCore;

// The bodies of durable messages, for the OpenAPI document.

[Description("A durable message. Without `to` and `tag`, it is work for any member that handles the topic. Without `to`, unknown fields give 400.")]
internal sealed record EnqueueRequest(
    [property: Description("Tokens separated by dots.")] string Topic,
    [property: Description("Any JSON value.")] JsonNode? Content,
    [property: Description("How long it may wait, from 1 second to 365 days.")] int ExpiresInSeconds,
    [property: Description("The name or id of a member that this peer has seen.")] string? To = null,
    [property: Description("Makes it work for one of the members with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Makes it work for one of the members with this role, in a managed network.")] string? Role = null,
    [property: Description("A repeated call with this key, addressee and topic returns the earlier message, until 24 hours after that has finished.")]
    string? DedupKey = null,
    [property: Description("How often it may fail before it becomes a dead letter. By default it is retried until it expires.")]
    int? MaxAttempts = null,
    [property: Description("Whether it holds back all later messages to its addressee while it fails, not only those of its topic.")]
    bool StrictOrder = false,
    [property: Description("How long a worker may take before the work is assigned again, up to one day.")] int WorkTimeoutMs = 300_000,
    [property: Description("Whether to send it although the name now belongs to another id.")] bool AcceptChangedId = false,
    [property: Description(MessagingDescriptions.Headers)] Dictionary<string, string>? Headers = null);

[Description("A durable message that was stored.")]
internal sealed record EnqueuedBody(
    [property: Description("Its id, which the addressee also sees.")] string MessageId,
    [property: Description("The addressee's id; null for work.")] string? To,
    [property: Description("When it expires, ms since the Unix epoch.")] long ExpiresAt,
    [property: Description("Whether this is an earlier message with the same `dedupKey`, so nothing was enqueued.")] bool Duplicate);

[Description("A durable message of this peer. Its times are ms since the Unix epoch.")]
internal sealed record QueuedBody(
    [property: Description("Its id.")] string MessageId,
    [property: Description("The addressee's id; null for work.")] string? To,
    [property: Description("The addressee's name, or its id if it has none. For work, the tag as KEY=VALUE, or *.")] string Addressee,
    [property: Description("Its topic.")] string Topic,
    [property: Description("waiting, handled, rejected, expired, cancelled or dead.")] string State,
    [property: Description("The delivery attempts that have been reported to this peer.")] int Attempts,
    [property: Description("Why the last attempt or the message failed. It is text from another member.")] string? Reason,
    [property: Description("For work, the id of the member to which it was last assigned.")] string? Worker,
    [property: Description("Its size, as quotas count it.")] int Bytes,
    [property: Description("While it waits, how many other members have confirmed a copy since this peer started.")] int Copies,
    [property: Description("When it was enqueued.")] long EnqueuedAt,
    [property: Description("When it expires.")] long ExpiresAt,
    [property: Description("When this peer learned its outcome; null while it waits.")] long? FinishedAt);

[Description("A page of durable messages.")]
internal sealed record QueuePageBody(
    [property: Description("Oldest first.")] QueuedBody[] Messages,
    [property: Description("Pass it as `after` to get the next page; null on the last page.")] string? Next);

[Description("The durable messages that this peer stores. Each list starts with the largest user.")]
internal sealed record QueueUsageBody(
    [property: Description("This peer's own messages, by addressee.")] AddresseeBody[] Outgoing,
    [property: Description("The messages that wait for this peer's handlers, by sender.")] QueueDepthBody[] Incoming,
    [property: Description("The messages that this peer keeps for other members, by addressee.")] QueueDepthBody[] Custody,
    [property: Description("The limit for each of the three: storage.queue-bytes.")] long MaxBytes);

[Description("The waiting messages of one member.")]
internal sealed record QueueDepthBody(
    [property: Description("Its name, or its id if it has none.")] string Member,
    [property: Description("Its id.")] string? PeerId,
    [property: Description("The number of messages.")] int Waiting,
    [property: Description("Their size, as quotas count it.")] long Bytes,
    [property: Description("How long the oldest has waited.")] long? OldestAgeMs);

[Description("The messages to one addressee. Outcomes are counted since this peer started, beginning with the messages that it listed then.")]
internal sealed record AddresseeBody(
    [property: Description("Its name, or its id if it has none. For work, the tag as KEY=VALUE, or *.")] string Member,
    [property: Description("Its id; null for work.")] string? PeerId,
    [property: Description("The number of waiting messages.")] int Waiting,
    [property: Description("Their size, as quotas count it.")] long Bytes,
    [property: Description("How long the oldest has waited; null if none is waiting.")] long? OldestAgeMs,
    [property: Description("The dead letters that are kept now.")] int Dead,
    [property: Description("Handled messages.")] long Handled,
    [property: Description("Rejected messages.")] long Rejected,
    [property: Description("Expired messages.")] long Expired,
    [property: Description("Cancelled messages.")] long Cancelled);

[Description("Selects one durable message.")]
internal sealed record QueuedRequest([property: Description("Its id.")] string MessageId);

[Description("The state of a durable message after a change.")]
internal sealed record QueueStateBody(
    [property: Description("Its id.")] string MessageId,
    [property: Description("waiting, handled, rejected, expired, cancelled or dead.")] string State);

[Description("Selects dead letters. Give exactly one field.")]
internal sealed record PurgeRequest(
    [property: Description("The id of one dead letter.")] string? MessageId = null,
    [property: Description("Those to this name or id.")] string? To = null,
    [property: Description("Those of the work with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Those of the work for this role.")] string? Role = null,
    [property: Description("Those of the work without a tag.")] bool AnyWorker = false,
    [property: Description("All of them.")] bool All = false);

[Description("The result of a purge.")]
internal sealed record PurgedBody([property: Description("How many dead letters were deleted.")] int Purged);

[Description("The state of the durable messages that this peer stores.")]
internal sealed record QueueHealthBody(
    [property: Description("ok, or warning if a quota is nearly reached or there are dead letters.")] string Status,
    [property: Description("The reason for the warning.")] string? Detail,
    [property: Description("This peer's own waiting messages.")] long Waiting,
    [property: Description("How long the oldest of them has waited; null if none is waiting.")] long? OldestAgeMs,
    [property: Description("Dead letters.")] long Dead,
    [property: Description("Messages that wait for this peer's handlers.")] long Incoming,
    [property: Description("Messages that this peer keeps for other members.")] long Custody);
