using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the fields of the commands for durable messages.</summary>
internal static class QueueFields
{
    public const int MaxExpirySeconds = 365 * 86_400, MaxWorkTimeoutMs = 86_400_000, MaxWaitSeconds = 60, DefaultLimit = 1000, MaxLimit = 10_000;

    /// <summary>The <c>state</c> that selects dead, rejected and expired messages.</summary>
    public const string Failed = "failed";

    private const long MinTimeMs = 100_000_000_000;

    public static IReadOnlyList<string> FailedStates { get; } = ["dead", "rejected", "expired", Failed];

    /// <summary><c>to</c>, <c>tag</c>, <c>role</c> or <c>subscribers</c>. Without them, any worker is meant.</summary>
    public static To Addressee(CommandFields fields)
    {
        bool isEvent = fields.OptionalFlag("subscribers");
        if (isEvent && Array.Find(["to", "tag", "role"], fields.Has) is { } other)
            throw Bad($"'{other}' and 'subscribers' are both given; use only one");
        To members = MessagingFields.Selection(fields);
        return isEvent ? To.Subscribers : members;
    }

    /// <summary><c>expiresInSeconds</c> or <c>noExpiry</c>; null without both.</summary>
    public static TimeSpan? Lifetime(CommandFields fields) =>
        (fields.OptionalNumber("expiresInSeconds", 1, MaxExpirySeconds), fields.OptionalFlag("noExpiry")) switch
        {
            (null, false) => null,
            ({ } seconds, false) => TimeSpan.FromSeconds(seconds),
            (null, true) => Timeout.InfiniteTimeSpan,
            _ => throw Bad("give only one of 'expiresInSeconds' and 'noExpiry'"),
        };

    /// <summary>As <see cref="Lifetime"/>, but one of the two is required.</summary>
    public static TimeSpan RequiredLifetime(CommandFields fields) =>
        Lifetime(fields) ?? TimeSpan.FromSeconds(fields.Number("expiresInSeconds", 1, MaxExpirySeconds));

    /// <summary><c>headers</c>, and a field for each durable option.</summary>
    public static CallOptions EnqueueOptions(CommandFields fields) => MessagingFields.SendOptions(fields) with
    {
        DeduplicationKey = CheckKey(fields.OptionalText("dedupKey")),
        MaxAttempts = MessagingFields.MaxAttempts(fields),
        StrictOrder = fields.OptionalFlag("strictOrder"),
        TimeLimit = fields.OptionalNumber("workTimeoutMs", 1, MaxWorkTimeoutMs) is { } timeout ? TimeSpan.FromMilliseconds(timeout) : null,
        AcceptChangedId = fields.OptionalFlag("acceptChangedId"),
        CancelOnWorkTimeout = fields.Has("cancelOnWorkTimeout") ? fields.Flag("cancelOnWorkTimeout") : null,
        NotBefore = NotBefore(fields),
        OrderingKey = CheckKey(fields.OptionalText("orderingKey"), "ordering"),
    };

    /// <exception cref="MeshException">The key is empty or too long.</exception>
    public static string? CheckKey(string? key, string kind = "deduplication") => key is { Length: 0 or > CallOptions.MaxKeyLength }
        ? throw Bad($"the {kind} key has {key.Length} characters; use 1 to {CallOptions.MaxKeyLength}, or omit it")
        : key;

    /// <summary>An addressee or <c>from</c>, and <c>state</c>, <c>parentId</c>, <c>after</c> and <c>limit</c>.</summary>
    public static QueueQuery Query(CommandFields fields) => new()
    {
        To = Filter(fields),
        From = Sender(fields),
        State = fields.OptionalText("state") is { } state
            ? QueueStateNames.Find(state) ?? throw Bad($"'state' is '{Printable.Brief(state)}'; use one of {string.Join(", ", QueueStateNames.All)}")
            : null,
        ParentId = fields.OptionalText("parentId"),
        After = fields.OptionalText("after"),
        Limit = (int)(fields.OptionalNumber("limit", 1, MaxLimit) ?? DefaultLimit),
    };

    /// <summary>Selects failed messages: one by its id, those of an addressee or, only with <c>all</c>, all of them.</summary>
    /// <param name="fields">The command. <c>state</c> and <c>topic</c> narrow a selection.</param>
    /// <param name="defaultState">One of <see cref="FailedStates"/>.</param>
    public static (string? MessageId, FailedQuery Query) FailedMessages(CommandFields fields, string defaultState)
    {
        To? to = Filter(fields);
        string? id = fields.OptionalText("messageId");
        string state = fields.OptionalText("state") ?? defaultState;
        if ((id, to ?? Sender(fields), fields.OptionalFlag("all")) is not ((not null, null, false) or (null, not null, false) or (null, null, true)))
            throw Bad("give exactly one of 'messageId', 'to', 'tag', 'role', 'anyWorker', 'subscriber', 'subscribers', 'from' and 'all'");
        if (id is not null && Array.Find(["state", "topic", "expiresInSeconds", "noExpiry"], fields.Has) is { } extra)
            throw Bad($"'{extra}' applies only to a selection, and not to a 'messageId'");
        return FailedStates.Contains(state)
            ? (id, new() { To = to, From = Sender(fields), State = QueueStateNames.Find(state), Topic = fields.OptionalText("topic") })
            : throw Bad($"'state' is '{Printable.Brief(state)}'; use one of {string.Join(", ", FailedStates)}");
    }

    // The lower limit refuses a time in seconds, which would lie in 1970, so that the message would run at once.
    private static DateTimeOffset? NotBefore(CommandFields fields) =>
        fields.OptionalNumber("notBefore", MinTimeMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()) is { } time
            ? DateTimeOffset.FromUnixTimeMilliseconds(time)
            : null;

    // A name, an id, or * for all.
    private static To? Sender(CommandFields fields) => fields.OptionalText("from") is not { } from ? default(To?)
        : Filter(fields) is not null ? throw Bad("'from' selects incoming messages, so it takes no addressee")
        : from == "*" ? To.All
        : To.Parse(from);

    private static To? Filter(CommandFields fields)
    {
        List<To> given = [];
        if (fields.OptionalText("to") is { } to)
            given.Add(To.Parse(to));
        if (fields.OptionalText("tag") is { } tag)
            given.Add(MessagingFields.Tagged(tag));
        if (fields.OptionalText("role") is { } role)
            given.Add(To.Role(role));
        if (fields.OptionalFlag("anyWorker"))
            given.Add(To.Any);
        if (fields.OptionalText("subscriber") is { } subscriber)
            given.Add(To.Subscriber(subscriber));
        if (fields.OptionalFlag("subscribers"))
            given.Add(To.Subscribers);
        return given switch
        {
            [] => default(To?),
            [var only] => only,
            _ => throw Bad("give only one of 'to', 'tag', 'role', 'anyWorker', 'subscriber' and 'subscribers'"),
        };
    }

    private static MeshException Bad(string message) => new(MeshErrors.BadCommand, message);
}
