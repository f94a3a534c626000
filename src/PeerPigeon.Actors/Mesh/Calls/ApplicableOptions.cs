using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Refuses the options that a kind of call cannot honour. Several kinds share each type of options.</summary>
internal static class ApplicableOptions
{
    private const string Requests = "AskAsync and AskAllAsync", Durable = "durable messages";

    public static void CheckPublication(CallOptions options)
    {
        const string Call = "PublishAsync";
        if (ReferenceEquals(options, CallOptions.Default))
            return;
        CheckRequestOptions(options, Call);
        CheckDurableOptions(options, Call);
    }

    public static void CheckRequest(CallOptions options)
    {
        const string Call = "AskAsync";
        CheckIncludeAbsent(options, Call);
        CheckDurableOptions(options, Call);
    }

    public static void CheckRequestToAll(CallOptions options)
    {
        const string Call = "AskAllAsync";
        CheckIdempotent(options, Call);
        CheckDurableOptions(options, Call);
    }

    public static void CheckDurableMessage(CallOptions options)
    {
        const string Call = "a durable message";
        CheckRequestOptions(options, Call);
        RefuseIf(options.InGlobal, "CallOptions.InGlobal", Call, "publications and requests");
        RefuseIf(
            options is { CancelOnWorkTimeout: true, TimeLimit: null }, "CallOptions.CancelOnWorkTimeout", "a message without a time limit",
            "messages with a WorkTimeout");
    }

    public static void CheckRecord(bool homeOnly, bool inGlobal) =>
        RefuseIf(homeOnly && inGlobal, "InGlobal", "a record with HomeOnly", "records that may be in the global network");

    public static void CheckBroadcast(SendOptions? options) =>
        RefuseIf(options is { AllowLegacyEncryption: true }, "SendOptions.AllowLegacyEncryption", "a broadcast", "direct messages");

    public static void CheckDirectMessage(SendOptions? options)
    {
        const string Call = "a direct message";
        RefuseIf(options?.Track is not null, "SendOptions.Track", Call, "broadcasts");
        RefuseIf(options?.Group is not null, "SendOptions.Group", Call, "broadcasts");
    }

    public static void CheckSubscription(ReceiveOptions options)
    {
        const string Call = "a subscription";
        RefuseIf(options.MaxConcurrency != ReceiveOptions.Default.MaxConcurrency, "ReceiveOptions.MaxConcurrency", Call, "handlers");
        CheckBatchSize(options, Call);
        CheckMonitor(options);
        if (options.AcceptDurable != true)
            CheckRetryOptions(options);
    }

    public static void CheckHandler(RequestHandler handler)
    {
        ReceiveOptions options = handler.Options;
        bool isSubscriber = options.Subscriber is not null;
        RefuseIf(isSubscriber && options.InGlobal, "ReceiveOptions.InGlobal", "the handler of a subscriber", "publications and requests");
        if (handler.BatchSize != options.MaxBatchSize)
            CheckBatchSize(options, "a handler of single messages");
        CheckMonitor(options);
        if (!handler.AcceptsDurable)
            CheckRetryOptions(options);
        if (options.AcceptsPublications && !isSubscriber)
            return;

        const string Call = "a handler that gets no publications", Uses = "subscriptions, and AddMeshHandler or AddHandler without a Subscriber";
        RefuseIf(options.Group is not null, "ReceiveOptions.Group", Call, Uses);
        RefuseIf(options.IsMonitor == true, "ReceiveOptions.IsMonitor", Call, Uses);
    }

    private static void CheckMonitor(ReceiveOptions options) =>
        RefuseIf(options is { IsMonitor: true, Group: not null }, "ReceiveOptions.IsMonitor", "a member of a group", "subscriptions without a Group");

    private static void CheckRetryOptions(ReceiveOptions options)
    {
        const string Call = "a receiver that gets no durable messages", Uses = "handlers, and subscriptions with AcceptDurable = true";
        RefuseIf(options.MaxAttempts is not null, "ReceiveOptions.MaxAttempts", Call, Uses);
        RefuseIf(options.MaxRetryDelay != ReceiveOptions.Default.MaxRetryDelay, "ReceiveOptions.MaxRetryDelay", Call, Uses);
    }

    private static void CheckRequestOptions(CallOptions options, string call)
    {
        RefuseIf(options.Timeout != CallOptions.Default.Timeout, "CallOptions.Timeout", call, Requests);
        CheckIdempotent(options, call);
        CheckIncludeAbsent(options, call);
    }

    private static void CheckDurableOptions(CallOptions options, string call)
    {
        RefuseIf(options.AcceptChangedId, "CallOptions.AcceptChangedId", call, Durable);
        RefuseIf(options.DeduplicationKey is not null, "CallOptions.DeduplicationKey", call, Durable);
        RefuseIf(options.MaxAttempts is not null, "CallOptions.MaxAttempts", call, Durable);
        RefuseIf(options.StrictOrder, "CallOptions.StrictOrder", call, Durable);
        RefuseIf(options.OrderingKey is not null, "CallOptions.OrderingKey", call, Durable);
        RefuseIf(options.NotBefore is not null, "CallOptions.NotBefore", call, Durable);
        RefuseIf(options.TimeLimit is not null, "CallOptions.WorkTimeout", call, Durable);
        RefuseIf(options.CancelOnWorkTimeout is not null, "CallOptions.CancelOnWorkTimeout", call, Durable);
    }

    private static void CheckIdempotent(CallOptions options, string call) =>
        RefuseIf(options.Idempotent, "CallOptions.Idempotent", call, "AskAsync");

    private static void CheckIncludeAbsent(CallOptions options, string call) =>
        RefuseIf(options.IncludeAbsent, "CallOptions.IncludeAbsent", call, "AskAllAsync");

    private static void CheckBatchSize(ReceiveOptions options, string call) =>
        RefuseIf(options.MaxBatchSize != ReceiveOptions.Default.MaxBatchSize, "ReceiveOptions.MaxBatchSize", call, "batch handlers");

    private static void RefuseIf(bool isSet, string option, string call, string uses)
    {
#pragma warning disable MA0015 // The message names the option, and the parameter is the caller's.
        if (isSet)
            throw new ArgumentException($"{option} does not apply to {call}, but only to {uses}; omit it, or use such a call");
#pragma warning restore MA0015
    }
}
