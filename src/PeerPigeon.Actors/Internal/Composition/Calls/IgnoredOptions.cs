using System.Collections.Concurrent;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Features.Messaging;

namespace PeerPigeon.Actors.Internal.Composition.Calls;

/// <summary>Warns once about each option that a kind of call does not use. Several kinds share each type of options. Thread-safe.</summary>
internal sealed class IgnoredOptions
{
    private const string Requests = "AskAsync and AskAllAsync", Durable = "durable messages";

    private readonly ConcurrentDictionary<(string Option, string Call), bool> _reported = [];

    public DeferredLog Log { get; } = new();

    public void CheckPublication(CallOptions options)
    {
        const string Call = "PublishAsync";
        CheckRequestOptions(options, Call);
        CheckDurableOptions(options, Call);
    }

    public void CheckRequest(CallOptions options)
    {
        const string Call = "AskAsync";
        CheckIncludeAbsent(options, Call);
        CheckDurableOptions(options, Call);
    }

    public void CheckRequestToAll(CallOptions options)
    {
        const string Call = "AskAllAsync";
        CheckIdempotent(options, Call);
        CheckDurableOptions(options, Call);
    }

    public void CheckDurableMessage(CallOptions options)
    {
        const string Call = "a durable message";
        CheckRequestOptions(options, Call);
        ReportIf(options.InGlobal, "CallOptions.InGlobal", Call, "publications and requests");
    }

    public void CheckBroadcast(SendOptions? options) =>
        ReportIf(options is { AllowLegacyEncryption: true }, "SendOptions.AllowLegacyEncryption", "a broadcast", "direct messages");

    public void CheckDirectMessage(SendOptions? options)
    {
        const string Call = "a direct message";
        ReportIf(options?.Track is not null, "SendOptions.Track", Call, "broadcasts");
        ReportIf(options?.Group is not null, "SendOptions.Group", Call, "broadcasts");
    }

    public void CheckSubscription(ReceiveOptions options)
    {
        const string Call = "a subscription";
        ReportIf(options.MaxConcurrency != ReceiveOptions.Default.MaxConcurrency, "ReceiveOptions.MaxConcurrency", Call, "handlers");
        CheckBatchSize(options, Call);
    }

    public void CheckHandler(RequestHandler handler)
    {
        ReceiveOptions options = handler.Options;
        if (handler.BatchSize != options.MaxBatchSize)
            CheckBatchSize(options, "a handler of single messages");
        if (options.AcceptsPublications)
            return;

        const string Call = "a handler that gets no publications", Uses = "subscriptions, AddMeshHandler and AddHandler";
        ReportIf(options.Group is not null, "ReceiveOptions.Group", Call, Uses);
        ReportIf(options.IsMonitor == true, "ReceiveOptions.IsMonitor", Call, Uses);
    }

    private void CheckRequestOptions(CallOptions options, string call)
    {
        ReportIf(options.Timeout != CallOptions.Default.Timeout, "CallOptions.Timeout", call, Requests);
        CheckIdempotent(options, call);
        CheckIncludeAbsent(options, call);
    }

    private void CheckDurableOptions(CallOptions options, string call)
    {
        ReportIf(options.AcceptChangedId, "CallOptions.AcceptChangedId", call, Durable);
        ReportIf(options.DeduplicationKey is not null, "CallOptions.DeduplicationKey", call, Durable);
        ReportIf(options.MaxAttempts is not null, "CallOptions.MaxAttempts", call, Durable);
        ReportIf(options.StrictOrder, "CallOptions.StrictOrder", call, Durable);
        ReportIf(options.OrderingKey is not null, "CallOptions.OrderingKey", call, Durable);
        ReportIf(options.NotBefore is not null, "CallOptions.NotBefore", call, Durable);
        ReportIf(options.TimeLimit is not null, "CallOptions.WorkTimeout", call, Durable);
        ReportIf(options.CancelOnWorkTimeout is not null, "CallOptions.CancelOnWorkTimeout", call, Durable);
    }

    private void CheckIdempotent(CallOptions options, string call) => ReportIf(options.Idempotent, "CallOptions.Idempotent", call, "AskAsync");

    private void CheckIncludeAbsent(CallOptions options, string call) =>
        ReportIf(options.IncludeAbsent, "CallOptions.IncludeAbsent", call, "AskAllAsync");

    private void CheckBatchSize(ReceiveOptions options, string call) =>
        ReportIf(options.MaxBatchSize != ReceiveOptions.Default.MaxBatchSize, "ReceiveOptions.MaxBatchSize", call, "batch handlers");

    private void ReportIf(bool isSet, string option, string call, string uses)
    {
        if (isSet && _reported.TryAdd((option, call), true))
            Log.Add(MeshLog.OptionIgnored, option, call, uses);
    }
}
