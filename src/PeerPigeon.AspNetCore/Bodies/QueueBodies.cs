using System.ComponentModel;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// The bodies of durable messages.

internal static class QueueDescriptions
{
    public const string EventLabels = "For events, subscriber:NAME, or subscriber:* without a single subscriber.";
}

[Description("A durable message. Without an addressee, it is work for any member that handles the topic.")]
internal sealed record EnqueueRequest(
    [property: Description("Tokens separated by dots.")] string Topic,
    [property: Description("Any JSON value.")] AnyJson? Content,
    [property: Description("How long it may wait, from 1 second to 365 days. Required without `noExpiry`.")]
    [property: Limits(1, QueueFields.MaxExpirySeconds)] int? ExpiresInSeconds = null,
    [property: Description("Whether it may wait without limit.")] bool NoExpiry = false,
    [property: Description("The name or id of a member that this peer has seen.")] string? To = null,
    [property: Description("Makes it work for one of the members with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Makes it work for one of the members with this role, in a managed network.")] string? Role = null,
    [property: Description("Makes it an event, which one replica of each subscriber of the topic gets.")] bool Subscribers = false,
    [property: Description("A repeated call with this key, addressee and topic returns the earlier message, or revives it if rejected or expired.")]
    string? DedupKey = null,
    [property: Description("How often it may fail before it becomes a dead letter. By default it is retried until it expires.")]
    [property: Limits(1, int.MaxValue)] int? MaxAttempts = null,
    [property: Description("Whether it holds back all later messages to its addressee while it fails, not only those of its topic.")]
    bool StrictOrder = false,
    [property: Description("The time limit of each attempt, up to one day. Without it, work stays with a worker that answers.")]
    [property: Limits(1, QueueFields.MaxWorkTimeoutMs)] int? WorkTimeoutMs = null,
    [property: Description("Whether `workTimeoutMs` cancels the handler. The default is true.")]
    bool? CancelOnWorkTimeout = null,
    [property: Description("When it becomes due, in ms since the Unix epoch, and before its expiry. Not with `strictOrder` or `orderingKey`.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? NotBefore = null,
    [property: Description("Work with the same key runs in order, one at a time. Only for work and events, and not with `strictOrder`.")]
    string? OrderingKey = null,
    [property: Description("Whether to send it although the name now belongs to another id.")] bool AcceptChangedId = false,
    [property: Description(MessagingDescriptions.Headers)] Dictionary<string, string>? Headers = null)
    : IBody, ISelection;

[Description("A durable message that was stored.")]
internal sealed record EnqueuedBody(
    [property: Description("Its id, which the addressee also sees.")] string MessageId,
    [property: Description("The addressee's id; null for work and events.")] string? To,
    [property: Description("When it expires, ms since the Unix epoch; null if it does not.")] long? ExpiresAt,
    [property: Description("Whether this is an earlier message with the same `dedupKey`, so nothing was enqueued.")] bool Duplicate,
    [property: Description("Only from /api/enqueue/all: the ids of its addressees.")] string[]? Addressees = null,
    [property: Description("True if the selection may have further members that the sender does not know.")] bool? MayLackAddressees = null) : IBody
{
    public static EnqueuedBody Of(EnqueuedMessage sent) =>
        new(sent.MessageId, sent.To.SameBytes(default(PeerId)) ? null : sent.To.ToString(), QueuedBody.ExpiryOf(sent.ExpiresAt), sent.IsDuplicate)
        {
            Addressees = sent.Addressees.Count > 0 ? BodyJson.Texts(sent.Addressees) : null,
            MayLackAddressees = sent.MayLackAddressees ? true : null,
        };
}

[Description("A durable message of this peer. Its times are ms since the Unix epoch.")]
internal sealed record QueuedBody(
    [property: Description("Its id.")] string MessageId,
    [property: Description("The addressee's id; null for work and events.")] string? To,
    [property: Description("The addressee's name, or its id if it has none. For work, the tag as KEY=VALUE, or *. " + QueueDescriptions.EventLabels)]
    string Addressee,
    [property: Description("For an incoming message, its sender's id.")] string? From,
    [property: Description("For an incoming message, its sender's name, or its id if that is unknown.")] string? Sender,
    [property: Description("Its topic.")] string Topic,
    [property: Description("waiting, handled, rejected, expired, cancelled or dead.")] string State,
    [property: Description("The delivery attempts that have been reported to this peer.")] int Attempts,
    [property: Description("Why the last attempt or the message failed. It is text from another member.")] string? Reason,
    [property: Description("For work, the id of the member to which it was last assigned.")] string? Worker,
    [property: Description("Its size, as quotas count it.")] int Bytes,
    [property: Description("While it waits, how many other members have confirmed a copy since this peer started.")] int Copies,
    [property: Description("When it was enqueued, or when a scheduled message became due.")] long EnqueuedAt,
    [property: Description("When a scheduled message becomes due; null once it is.")] long? NotBefore,
    [property: Description("When it expires; null if it does not.")] long? ExpiresAt,
    [property: Description("When this peer learned its outcome; null while it waits.")] long? FinishedAt,
    [property: Description("Whether its content is kept, so that it can be read and, if it has failed, retried.")] bool HasContent,
    [property: Description("If it was sent to several addressees, the id of the whole message.")] string? ParentId,
    [property: Description("For such a whole message, the number of addressees in each state.")] Dictionary<string, int>? Parts,
    [property: Description("Its headers, along with its value.")] Dictionary<string, string>? Headers = null,
    [property: Description("Its deduplication key, along with its value."), PresentWith(nameof(QueuedBody.Headers))] string? DedupKey = null,
    [property: Description("Its value. Only for a single message or with `content`, and while it is kept.")] AnyJson? Content = null,
    [property: Description("In place of `content`, if the value is not JSON.")] string? ContentBase64 = null) : IBody
{
    public static QueuedBody Of(QueuedMessage message) => new(
        message.MessageId, message.To?.ToString(), message.Addressee, message.From?.ToString(), message.Sender, message.Topic, message.State.ToText(),
        message.Attempts, message.Reason, message.Worker?.ToString(), message.Bytes, message.Copies, message.EnqueuedAt.ToUnixTimeMilliseconds(),
        message.NotBefore?.ToUnixTimeMilliseconds(), ExpiryOf(message.ExpiresAt), message.FinishedAt?.ToUnixTimeMilliseconds(), message.HasContent,
        message.ParentId, message.Parts?.ToDictionary(part => part.Key.ToText(), part => part.Value, StringComparer.Ordinal));

    public static long? ExpiryOf(DateTimeOffset time) => time == DateTimeOffset.MaxValue ? null : time.ToUnixTimeMilliseconds();

    /// <summary>Adds the content. A value that is not JSON is given as bytes.</summary>
    public QueuedBody With(QueuedContent content)
    {
        QueuedBody described = this with { Headers = new(content.Headers), DedupKey = content.DeduplicationKey };
        try
        {
            return described with { Content = new(content.ToRawToken()) };
        }
        catch (MeshException)
        {
            return described with { ContentBase64 = Convert.ToBase64String(content.Payload.Span) };
        }
    }
}

internal sealed record QueuedQuery(
    string MessageId,
    [property: Description("Seconds to wait while the state is waiting, 1 to 60."), Limits(1, QueueFields.MaxWaitSeconds)] int? Wait = null) : IBody;

internal sealed record MessagesQuery(
    [property: Description("Only the messages to this name or id.")] string? To = null,
    [property: Description("Only the work that was enqueued with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Only the work that was enqueued for this role.")] string? Role = null,
    [property: Description("Only the work that was enqueued without `to` and `tag`.")] bool AnyWorker = false,
    [property: Description("Only the events for this subscriber.")] string? Subscriber = null,
    [property: Description("Only the events, for any subscriber or for none.")] bool Subscribers = false,
    [property: Description("Instead, the incoming messages that need an operator: from this name or id, or with * from all.")] string? From = null,
    [property: Description("Whether to add the contents. A page then ends after 4 MiB.")] bool Content = false,
    [property: Description("Only the messages in this state: waiting, handled, rejected, expired, cancelled, dead.")] string? State = null,
    [property: Description("Only the parts of this event or message to several addressees.")] string? ParentId = null,
    [property: Description("The `next` of the previous page.")] string? After = null,
    [property: Description("Messages per page, 1 to 10000. Default: 1000."), Limits(1, QueueFields.MaxLimit)] int? Limit = null,
    [property: Description("Only the messages that were created at or after this time, in ms since the Unix epoch.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Since = null,
    [property: Description("Only the messages that were created before this time.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Until = null)
    : IBody, IMessageSelection
{
    public bool IsEmpty() => this == new MessagesQuery();
}

[Description("A page of durable messages.")]
internal sealed record QueuePageBody(
    [property: Description("Oldest first.")] QueuedBody[] Messages,
    [property: Description("Pass it as `after` to get the next page; null on the last page.")] string? Next) : IBody;

[Description("The durable messages that this peer stores. Each list starts with the largest user.")]
internal sealed record QueueUsageBody(
    [property: Description("This peer's own messages, by addressee.")] AddresseeBody[] Outgoing,
    [property: Description("The messages that wait for this peer's handlers, by sender.")] QueueDepthBody[] Incoming,
    [property: Description("The messages that this peer keeps for other members, by addressee.")] QueueDepthBody[] Custody,
    [property: Description("The limit for each of the three: storage.queue-bytes.")] long MaxBytes,
    [property: Description("The outgoing messages that are not due yet.")] int Scheduled,
    [property: Description("The topics whose messages are not getting through at this peer, oldest first.")] BlockedTopicBody[] Blocked,
    [property: Description("The senders whose messages need an operator at this peer.")] HeldBody[] Held,
    [property: Description("The durable subscribers of the network, by name.")] SubscriberBody[] Subscribers) : IBody
{
    public static QueueUsageBody Of(QueueUsage usage, ReplicaNames names) => new(
        [.. usage.Outgoing.Select(AddresseeBody.Of)], [.. usage.Incoming.Select(QueueDepthBody.Of)], [.. usage.Custody.Select(QueueDepthBody.Of)],
        usage.MaxBytes, usage.Outgoing.Sum(depth => depth.Scheduled), [.. usage.Blocked.Select(BlockedTopicBody.Of)],
        [.. usage.Held.Select(HeldBody.Of)], [.. usage.Subscribers.Select(subscriber => SubscriberBody.Of(subscriber, names))]);
}

[Description("A durable subscriber, and the events that this peer keeps for it. Each publisher has its own backlog.")]
internal sealed record SubscriberBody(
    [property: Description("Its name.")] string Name,
    [property: Description("The topics and patterns for which it is registered.")] string[] Topics,
    [property: Description("The members that run it now. A leaf knows only those to which it sends events.")] ReplicaBody[] Replicas,
    [property: Description("The number of events that wait for it.")] int Waiting,
    [property: Description("The part of the quota that they keep in use.")] long Bytes,
    [property: Description("How long the oldest has waited; null if none is due.")] long? OldestAgeMs,
    [property: Description("The events that have failed for it, and can be retried.")] int Failed,
    [property: Description("Its replay, while one runs.")] ReplayBody? Replay = null) : IBody
{
    public static SubscriberBody Of(SubscriberStatus subscriber, ReplicaNames names) => new(
        subscriber.Name, [.. subscriber.Topics], [.. subscriber.Replicas.Select(id => new ReplicaBody(id.ToString(), names.Find(id)))],
        subscriber.Waiting, subscriber.Bytes, (long?)subscriber.OldestAge?.TotalMilliseconds, subscriber.Failed,
        subscriber.Replay is { } replay ? new(replay.Since.ToUnixTimeMilliseconds(), replay.BooksAgain, replay.Total, replay.Remaining) : null);
}

[Description("The progress of a replay.")]
internal sealed record ReplayBody(
    [property: Description("The earliest creation time of its events, in ms since the Unix epoch.")] long Since,
    [property: Description("Whether the subscriber's inbox also runs the events that it has booked.")] bool Again,
    [property: Description("The number of its events; null until the subscriber has registered, and they have all been found.")] int? Total,
    [property: Description("How many of those that were found have no outcome yet.")] int Remaining) : IBody;

[Description("Starts or cancels the replay of a subscriber.")]
internal sealed record ReplayRequest(
    [property: Description("Its name.")] string Subscriber,
    [property: Description("The earliest creation time of the events, in ms since the Unix epoch. Required without `cancel`.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Since = null,
    [property: Description("Whether its inbox also runs the events that it has booked. By default it skips them.")] bool Again = false,
    [property: Description("Cancels its replay instead.")] bool Cancel = false) : IBody;

[Description("The result of a request for a replay.")]
internal sealed record ReplayChangeBody(
    [property: Description("The subscriber.")] string Subscriber,
    [property: Description("requested, cancelled, or none if there was no replay to cancel.")] string Replay) : IBody;

[Description("A member that runs a subscriber.")]
internal sealed record ReplicaBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("Its name; null if it has none, or if that is unknown.")] string? Name) : IBody;

[Description("Selects a subscriber, or one of its topics.")]
internal sealed record UnsubscribeRequest(
    [property: Description("Its name.")] string Subscriber,
    [property: Description("One of its topics or patterns, as it is registered. By default, all are deleted.")] string? Topic = null) : IBody;

[Description("The result of deleting a subscriber.")]
internal sealed record UnsubscribedBody(
    [property: Description("Its name.")] string Subscriber,
    [property: Description("The topics that were deleted.")] string[] Topics) : IBody;

[Description("The messages of one sender that need an operator.")]
internal sealed record HeldBody(
    [property: Description("Its name, or its id if that is unknown.")] string Member,
    [property: Description("Its id.")] string PeerId,
    [property: Description("Those that are held because it is no longer a member.")] int Waiting,
    [property: Description("Those that have failed here, and that it has not confirmed to have.")] int Failed) : IBody
{
    public static HeldBody Of(QueueDepth depth) => new(depth.Member, depth.Id!.Value.ToString(), depth.Waiting, depth.Failed);
}

[Description("A topic whose durable messages are not getting through.")]
internal sealed record BlockedTopicBody(
    [property: Description("The topic.")] string Topic,
    [property: Description("no_receiver, failing, postponed or long_running.")] string Reason,
    [property: Description("How many of its messages this peer knows of. More may wait at their senders.")] int Waiting,
    [property: Description("How long the oldest has been at this peer.")] long OldestAgeMs,
    [property: Description("For a failing topic, why an attempt has failed.")] string? LastError) : IBody
{
    public static BlockedTopicBody Of(BlockedTopic topic) => new(
        topic.Topic, QueueMeters.NameOf(topic.Reason), topic.Waiting, (long)topic.OldestAge.TotalMilliseconds, topic.LastError);
}

[Description("The waiting messages of one member.")]
internal sealed record QueueDepthBody(
    [property: Description("Its name, or its id if it has none.")] string Member,
    [property: Description("Its id.")] string? PeerId,
    [property: Description("The number of messages.")] int Waiting,
    [property: Description("Their size, as quotas count it.")] long Bytes,
    [property: Description("How long the oldest has waited.")] long? OldestAgeMs) : IBody
{
    public static QueueDepthBody Of(QueueDepth depth) => new(
        depth.Member, depth.Id?.ToString(), depth.Waiting, depth.Bytes, (long?)depth.OldestAge?.TotalMilliseconds);
}

[Description("The messages to one addressee. Outcomes are counted since this peer started, beginning with the messages that it listed then.")]
internal sealed record AddresseeBody(
    [property: Description("Its name, or its id if it has none. For work, the tag as KEY=VALUE, or *. " + QueueDescriptions.EventLabels)]
    string Member,
    [property: Description("Its id; null for work and events.")] string? PeerId,
    [property: Description("The number of waiting messages.")] int Waiting,
    [property: Description("Their size, as quotas count it.")] long Bytes,
    [property: Description("How long the oldest has waited; null if none is waiting.")] long? OldestAgeMs,
    [property: Description("The dead letters that are kept now.")] int Dead,
    [property: Description("Handled messages.")] long Handled,
    [property: Description("Rejected messages.")] long Rejected,
    [property: Description("Expired messages.")] long Expired,
    [property: Description("Cancelled messages.")] long Cancelled,
    [property: Description("The dead, rejected and expired messages that are kept now.")] int Failed,
    [property: Description("Rejected and expired messages whose content was erased to make room.")] long Evicted,
    [property: Description("The waiting messages that are not due yet.")] int Scheduled) : IBody
{
    public static AddresseeBody Of(QueueDepth depth) => new(
        depth.Member, depth.Id?.ToString(), depth.Waiting, depth.Bytes, (long?)depth.OldestAge?.TotalMilliseconds, depth.Dead, depth.Handled,
        depth.Rejected, depth.Expired, depth.Cancelled, depth.Failed, depth.Evicted, depth.Scheduled);
}

[Description("Selects one durable message.")]
internal sealed record QueuedRequest([property: Description("Its id.")] string MessageId) : IBody;

[Description("The state of a durable message after a change.")]
internal sealed record QueueStateBody(
    [property: Description("Its id.")] string MessageId,
    [property: Description("waiting, handled, rejected, expired, cancelled or dead.")] string State) : IBody;

[Description("Selects failed messages. Give exactly one of the first nine fields.")]
internal sealed record PurgeRequest(
    [property: Description("The id of one message.")] string? MessageId = null,
    [property: Description("Those to this name or id.")] string? To = null,
    [property: Description("Those of the work with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Those of the work for this role.")] string? Role = null,
    [property: Description("Those of the work without a tag.")] bool AnyWorker = false,
    [property: Description("The events for this subscriber.")] string? Subscriber = null,
    [property: Description("The events for any subscriber or for none.")] bool Subscribers = false,
    [property: Description("Instead, the incoming ones from this name or id, or with * from all.")] string? From = null,
    [property: Description("All of them.")] bool All = false,
    [property: Description("Narrows a selection: dead, rejected, expired, or failed for all three.")]
    [property: DefaultValue(QueueFields.Dead)] string? State = null,
    [property: Description("Narrows a selection to a topic or pattern.")] string? Topic = null,
    [property: Description("Narrows a selection to those that were created at or after this time, in ms since the Unix epoch.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Since = null,
    [property: Description("Narrows a selection to those that were created before this time.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Until = null)
    : IBody, IFailedSelection;

[Description("The result of a purge.")]
internal sealed record PurgedBody([property: Description("How many messages were deleted.")] int Purged) : IBody;

[Description("The key of a replaced machine.")]
internal sealed record DecryptRequest([property: Description("The field `key` of its peer.json. It is not stored.")] string Key) : IBody;

[Description("The result of a decryption.")]
internal sealed record DecryptedBody([property: Description("How many messages were decrypted.")] int Decrypted) : IBody;

[Description("Selects failed messages. Give exactly one of the first nine fields. The others apply only without `messageId`.")]
internal sealed record RetryRequest(
    [property: Description("The id of one message.")] string? MessageId = null,
    [property: Description("Those to this name or id.")] string? To = null,
    [property: Description("Those of the work with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Those of the work for this role.")] string? Role = null,
    [property: Description("Those of the work without a tag.")] bool AnyWorker = false,
    [property: Description("The events for this subscriber.")] string? Subscriber = null,
    [property: Description("The events for any subscriber or for none.")] bool Subscribers = false,
    [property: Description("Instead, the incoming ones from this name or id, or with * from all.")] string? From = null,
    [property: Description("All of them.")] bool All = false,
    [property: Description("dead, rejected, expired, or failed for all three.")]
    [property: DefaultValue(QueueFields.Failed)] string? State = null,
    [property: Description("A topic or pattern.")] string? Topic = null,
    [property: Description("Their new lifetime. By default, each gets its former one.")]
    [property: Limits(1, QueueFields.MaxExpirySeconds)] int? ExpiresInSeconds = null,
    [property: Description("Whether they may now wait without limit.")] bool NoExpiry = false,
    [property: Description("Only those that were created at or after this time, in ms since the Unix epoch.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Since = null,
    [property: Description("Only those that were created before this time.")]
    [property: Limits(QueueFields.MinTimeMs, QueueFields.MaxTimeMs)] long? Until = null)
    : IBody, IFailedSelection;

[Description("The result of a retry.")]
internal sealed record RetriedBody(
    [property: Description("With `messageId`: that id.")] string? MessageId = null,
    [property: Description("With `messageId`: waiting.")] string? State = null,
    [property: Description("With a selection: how many messages were retried.")] int? Retried = null) : IBody;

[Description("The state of the durable messages that this peer stores.")]
internal sealed record QueueHealthBody(
    [property: Description("ok, or warning if a quota is nearly reached, messages have failed or a topic is blocked.")] string Status,
    [property: Description("The reason for the warning.")] string? Detail,
    [property: Description("This peer's own waiting messages.")] long Waiting,
    [property: Description("How long the oldest of them has waited; null if none is waiting.")] long? OldestAgeMs,
    [property: Description("Dead letters.")] long Dead,
    [property: Description("Dead, rejected and expired messages that are kept.")] long Failed,
    [property: Description("Messages that wait for this peer's handlers.")] long Incoming,
    [property: Description("Messages that this peer keeps for other members.")] long Custody,
    [property: Description("Topics whose messages are not getting through at this peer.")] long BlockedTopics) : IBody
{
    /// <summary>Reads the latest snapshot, so a busy actor does not delay a health check.</summary>
    public static QueueHealthBody Of(IPeerPigeonMesh mesh)
    {
        QueueSnapshot? snapshot = MeshProbe.QueueOf(mesh)?.Snapshot;
        QueueUsage? loaded = snapshot?.Usage?.Read();
        QueueUsage usage = loaded ?? new([], [], [], 0);
        bool isUnknown = snapshot is not null && loaded is null;
        string? warning = isUnknown ? "the durable messages are not loaded, so their numbers are unknown" : snapshot?.Warning;
        return new(
            warning is null ? "ok" : "warning",
            warning,
            Waiting: usage.Outgoing.Sum(depth => depth.Waiting),
            OldestAgeMs: (long?)usage.Outgoing.Max(depth => depth.OldestAge)?.TotalMilliseconds,
            Dead: usage.Outgoing.Sum(depth => depth.Dead),
            Failed: usage.Outgoing.Sum(depth => depth.Failed),
            Incoming: usage.Incoming.Sum(depth => depth.Waiting),
            Custody: usage.Custody.Sum(depth => depth.Waiting),
            BlockedTopics: usage.Blocked.Count);
    }

    /// <summary>The totals, by the names of their fields.</summary>
    public IEnumerable<(string Name, long? Value)> ListFigures() =>
        this.ToJson().Properties().Where(field => field.Name is not ("status" or "detail")).Select(field => (field.Name, (long?)field.Value));
}
