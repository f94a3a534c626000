using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the fields of the commands for durable messages.</summary>
internal static class QueueFields
{
    public const int MaxExpirySeconds = 365 * 86_400, MaxWorkTimeoutMs = 86_400_000, MaxWaitSeconds = 60, DefaultLimit = 1000, MaxLimit = 10_000;

    /// <summary><c>to</c> or <c>tag</c>. Without both, any worker is meant, so a field that may be a misspelt addressee is refused.</summary>
    public static To Addressee(CommandFields fields) => MessagingFields.Selection(
        fields, "topic", "content", "expiresInSeconds", "headers", "dedupKey", "maxAttempts", "strictOrder", "workTimeoutMs", "acceptChangedId");

    /// <summary><c>headers</c>, <c>dedupKey</c>, <c>maxAttempts</c>, <c>strictOrder</c>, <c>workTimeoutMs</c>, <c>acceptChangedId</c>.</summary>
    public static CallOptions EnqueueOptions(CommandFields fields) => MessagingFields.SendOptions(fields) with
    {
        DeduplicationKey = CheckKey(fields.WithoutLookalikeOf("dedupKey").OptionalText("dedupKey")),
        MaxAttempts = MessagingFields.MaxAttempts(fields),
        StrictOrder = fields.OptionalFlag("strictOrder"),
        WorkTimeout = fields.OptionalNumber("workTimeoutMs", 1, MaxWorkTimeoutMs) is { } timeout
            ? TimeSpan.FromMilliseconds(timeout)
            : CallOptions.Default.WorkTimeout,
        AcceptChangedId = fields.OptionalFlag("acceptChangedId"),
    };

    /// <exception cref="MeshException">The key is empty or too long.</exception>
    public static string? CheckKey(string? key) => key is { Length: 0 or > CallOptions.MaxKeyLength }
        ? throw Bad($"the deduplication key has {key.Length} characters; use 1 to {CallOptions.MaxKeyLength}, or omit it")
        : key;

    /// <summary>One of <c>to</c>, <c>tag</c> and <c>anyWorker</c>, and <c>state</c>, <c>after</c> and <c>limit</c>.</summary>
    public static QueueQuery Query(CommandFields fields) => new()
    {
        To = Filter(fields.WithOnly(["to", "tag", "role", "anyWorker", "state", "after", "limit"])),
        State = fields.OptionalText("state") is { } state
            ? QueueStateNames.Find(state) ?? throw Bad($"'state' is '{Printable.Brief(state)}'; use one of {string.Join(", ", QueueStateNames.All)}")
            : null,
        After = fields.OptionalText("after"),
        Limit = (int)(fields.OptionalNumber("limit", 1, MaxLimit) ?? DefaultLimit),
    };

    /// <summary>Selects dead letters: one by its id, those of an addressee or, only with <c>all</c>, all of them.</summary>
    public static (string? MessageId, To? To) DeadLetters(CommandFields fields)
    {
        To? to = Filter(fields.WithOnly(["messageId", "to", "tag", "role", "anyWorker", "all"]));
        string? id = fields.OptionalText("messageId");
        return (id, to, fields.OptionalFlag("all")) is (not null, null, false) or (null, not null, false) or (null, null, true)
            ? (id, to)
            : throw Bad("give exactly one of 'messageId', 'to', 'tag', 'role', 'anyWorker' and 'all'");
    }

    private static To? Filter(CommandFields fields) =>
        (fields.OptionalText("to"), fields.OptionalText("tag"), fields.OptionalText("role"), fields.OptionalFlag("anyWorker")) switch
        {
            (null, null, null, false) => default(To?),
            ({ } to, null, null, false) => To.Parse(to),
            (null, { } tag, null, false) => MessagingFields.Tagged(tag),
            (null, null, { } role, false) => To.Role(role),
            (null, null, null, true) => To.Any,
            _ => throw Bad("give only one of 'to', 'tag', 'role' and 'anyWorker'"),
        };

    private static MeshException Bad(string message) => new(MeshErrors.BadCommand, message);
}
