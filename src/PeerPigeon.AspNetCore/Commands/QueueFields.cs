using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the fields of the commands for durable messages.</summary>
internal static class QueueFields
{
    public const int MaxExpirySeconds = 365 * 86_400, MaxWorkTimeoutMs = 86_400_000, MaxWaitSeconds = 60, DefaultLimit = 1000, MaxLimit = 10_000;

    /// <summary>The <c>state</c> that selects dead, rejected and expired messages.</summary>
    public const string Failed = "failed";

    public const string Dead = "dead";

    // The lower limit refuses a time in seconds, which would lie in 1970, so that the message would run at once.
    public const long MinTimeMs = 100_000_000_000, MaxTimeMs = 253_402_300_799_999;

    public static IReadOnlyList<string> FailedStates { get; } = [Dead, "rejected", "expired", Failed];

    /// <summary><c>to</c>, <c>tag</c>, <c>role</c> or <c>subscribers</c>. Without them, any worker is meant.</summary>
    public static To Addressee(EnqueueRequest request)
    {
        if (request.Subscribers && MessagingFields.NamesIn(request) is [var other, ..])
            throw Bad($"'{other}' and 'subscribers' are both given; use only one");
        return request.Subscribers ? To.Subscribers : MessagingFields.Selection(request);
    }

    /// <returns>Null without both.</returns>
    public static TimeSpan? Lifetime(int? expiresInSeconds, bool noExpiry) => (expiresInSeconds, noExpiry) switch
    {
        (null, false) => null,
        ({ } seconds, false) => TimeSpan.FromSeconds(seconds),
        (null, true) => Timeout.InfiniteTimeSpan,
        _ => throw Bad("give only one of 'expiresInSeconds' and 'noExpiry'"),
    };

    /// <summary>As <see cref="Lifetime"/>, but one of the two is required.</summary>
    public static TimeSpan RequiredLifetime(EnqueueRequest request) => Lifetime(request.ExpiresInSeconds, request.NoExpiry)
        ?? throw CommandFields.Missing("expiresInSeconds", $"a whole number from 1 to {MaxExpirySeconds}");

    public static CallOptions EnqueueOptions(EnqueueRequest request) => MessagingFields.SendOptions(request.Headers) with
    {
        DeduplicationKey = CheckKey(request.DedupKey),
        MaxAttempts = request.MaxAttempts,
        StrictOrder = request.StrictOrder,
        TimeLimit = request.WorkTimeoutMs is { } timeout ? TimeSpan.FromMilliseconds(timeout) : null,
        AcceptChangedId = request.AcceptChangedId,
        CancelOnWorkTimeout = request.CancelOnWorkTimeout,
        NotBefore = TimeOf(request.NotBefore),
        OrderingKey = CheckKey(request.OrderingKey, "ordering"),
    };

    /// <exception cref="MeshException">The key is empty or too long.</exception>
    public static string? CheckKey(string? key, string kind = "deduplication") => key is { Length: 0 or > CallOptions.MaxKeyLength }
        ? throw Bad($"the {kind} key has {key.Length} characters; use 1 to {CallOptions.MaxKeyLength}, or omit it")
        : key;

    public static QueueQuery Query(MessagesQuery query) => new()
    {
        To = Filter(query),
        From = Sender(query),
        State = query.State is { } state
            ? QueueStateNames.Find(state) ?? throw Bad($"'state' is '{Printable.Brief(state)}'; use one of {string.Join(", ", QueueStateNames.All)}")
            : null,
        ParentId = query.ParentId,
        After = query.After,
        Since = TimeOf(query.Since),
        Until = TimeOf(query.Until),
        Limit = query.Limit ?? DefaultLimit,
    };

    /// <summary>Selects failed messages: those of an addressee or a sender or, only with <c>all</c>, all of them.</summary>
    /// <param name="request">Its state and its topic narrow the selection.</param>
    /// <param name="defaultState">One of <see cref="FailedStates"/>.</param>
    /// <param name="others">Further given fields that need a selection.</param>
    /// <returns>Null if the request has the id of one message instead.</returns>
    public static FailedQuery? FailedMessages(IFailedSelection request, string defaultState, params string[] others)
    {
        To? to = Filter(request);
        To? from = Sender(request);
        if (MessagingFields.Given(("messageId", request.MessageId), ("selection", to ?? from), ("all", request.All)) is not [_])
            throw Bad("give exactly one of 'messageId', 'to', 'tag', 'role', 'anyWorker', 'subscriber', 'subscribers', 'from' and 'all'");
        if (request.MessageId is not null)
        {
            string[] narrowing =
                MessagingFields.Given(("state", request.State), ("topic", request.Topic), ("since", request.Since), ("until", request.Until));
            string? extra = narrowing.Concat(others).FirstOrDefault();
            return extra is null ? null : throw Bad($"'{extra}' applies only to a selection, and not to a 'messageId'");
        }

        string state = request.State ?? defaultState;
        return FailedStates.Contains(state)
            ? new()
            {
                To = to, From = from, State = QueueStateNames.Find(state), Topic = request.Topic, Since = TimeOf(request.Since),
                Until = TimeOf(request.Until),
            }
            : throw Bad($"'state' is '{Printable.Brief(state)}'; use one of {string.Join(", ", FailedStates)}");
    }

    private static DateTimeOffset? TimeOf(long? milliseconds) => milliseconds is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;

    // A name, an id, or * for all.
    private static To? Sender(IMessageSelection request) => request.From switch
    {
        null => default(To?),
        _ when Filter(request) is not null => throw Bad("'from' selects incoming messages, so it takes no addressee"),
        "*" => To.All,
        var from => To.Parse(from),
    };

    private static To? Filter(IMessageSelection request)
    {
        List<To> given = [];
        if (request.To is { } to)
            given.Add(To.Parse(to));
        if (request.Tag is { } tag)
            given.Add(MessagingFields.Tagged(tag));
        if (request.Role is { } role)
            given.Add(To.Role(role));
        if (request.AnyWorker)
            given.Add(To.Any);
        if (request.Subscriber is { } subscriber)
            given.Add(To.Subscriber(subscriber));
        if (request.Subscribers)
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
