using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The options and the trace context of a row. They share one JSON column. What queries need also has a column.</summary>
internal sealed partial record StoredOptions(
    IReadOnlyDictionary<string, string>? Headers, int? MaxAttempts, bool StrictOrder, bool AcceptChangedId, TimeSpan? WorkTimeout,
    string? TraceParent, string? TraceState, bool? CancelOnWorkTimeout)
{
    public string? OrderingKey { get; init; }

    /// <summary>Whether no earlier row of its addressee may be left out when it is enqueued.</summary>
    [JsonIgnore]
    public bool IsOrdered => StrictOrder || OrderingKey is not null;

    public static StoredOptions Of(CallOptions options, TopicPayload payload) => new(
        options.Headers.Count > 0 ? options.Headers : null, options.MaxAttempts, options.StrictOrder, options.AcceptChangedId, options.TimeLimit,
        payload.TraceParent.Length > 0 ? payload.TraceParent : null, payload.TraceState.Length > 0 ? payload.TraceState : null,
        options.CancelOnWorkTimeout)
    {
        OrderingKey = options.OrderingKey,
    };

    /// <exception cref="JsonException">The text is malformed.</exception>
    public static StoredOptions Parse(string json) =>
        JsonSerializer.Deserialize(FormerOptions.Unwrap(json), Json.Default.StoredOptions) ?? throw new JsonException("the options are null");

    public string ToJson() => JsonSerializer.Serialize(this, Json.Default.StoredOptions);

    /// <exception cref="ArgumentException">A value is not valid.</exception>
    public CallOptions ToCallOptions(OutboxMessage row, NetworkName network) => Initial() with
    {
        Headers = Headers ?? MessageHeaders.None,
        MaxAttempts = MaxAttempts,
        StrictOrder = StrictOrder,
        OrderingKey = OrderingKey,
        AcceptChangedId = AcceptChangedId,
        CancelOnWorkTimeout = CancelOnWorkTimeout == false ? false : null,      // the default, true, is refused without a timeout
        Serializer = PayloadSerializer.Raw,
        DeduplicationKey = OutboxKey.OfCopy(row),
        ReceiverKey = OutboxKey.Of(row.Id),
        CreatedAt = row.CreatedAt,
        Network = network,
    };

    /// <summary>Continues the trace in which the message was added.</summary>
    public Activity? StartSpan() => ActivityContext.TryParse(TraceParent, TraceState, out ActivityContext parent)
        ? MeshActivities.Source.StartActivity("peerpigeon.outbox", ActivityKind.Internal, parent)
        : null;

    // Setting the timeout, even to its default, would also limit the handler of a named message.
    private CallOptions Initial() => WorkTimeout is { } limit ? new() { WorkTimeout = limit } : CallOptions.Default;

    [JsonSerializable(typeof(StoredOptions))]
    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
    private sealed partial class Json : JsonSerializerContext;
}
