using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The options and the trace context of a row. They share one JSON column, so that a new option needs no migration.</summary>
internal sealed partial record StoredOptions(
    IReadOnlyDictionary<string, string>? Headers, int? MaxAttempts, bool StrictOrder, bool AcceptChangedId, TimeSpan? WorkTimeout,
    string? TraceParent, string? TraceState, bool? CancelOnWorkTimeout)
{
    /// <summary>Ends the JSON of a row with an ordering key. Version 0.6.0 would ignore the key, but cannot parse this, and fails the row.</summary>
    public const string KeyedSuffix = ",\"strictOrder\":\"by orderingKey\"}";

    /// <summary>Ends the JSON of a row that <see cref="IsScheduled"/>, which has no ordering key.</summary>
    public const string ScheduledSuffix = "\"isScheduled\":true}";

    /// <summary>The <see cref="RoomRows.Tag"/> of the room that has added the row. Queries expect it at the start of the JSON.</summary>
    [JsonPropertyOrder(-2)]
    public string? Room { get; init; }

    /// <summary>Whether the room had just opened, and had not yet discarded the rows of a deleted predecessor. Queries expect it second.</summary>
    [JsonPropertyOrder(-1)]
    public bool Early { get; init; }

    public string? OrderingKey { get; init; }

    /// <summary>The subscribers that have handled an event, so that the next sender of its row leaves them out.</summary>
    public string[]? HandledBy { get; init; }

    /// <summary>Whether the row was added with a due time, which its state no longer shows once it is due. Queries expect it last.</summary>
    [JsonPropertyOrder(1)]
    public bool IsScheduled { get; init; }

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
    /// <exception cref="FormatException">The same for a row with an ordering key, so that it is not taken for one that 0.6.0 has failed.</exception>
    public static StoredOptions Parse(string json)
    {
        if (!json.EndsWith(KeyedSuffix, StringComparison.Ordinal))
            return Deserialize(json);
        try
        {
            return Deserialize($"{json[..^KeyedSuffix.Length]}}}");
        }
        catch (JsonException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    public string ToJson()
    {
        string json = JsonSerializer.Serialize(this, Json.Default.StoredOptions);
        return OrderingKey is null ? json : json[..^1] + KeyedSuffix;
    }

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

        // With the key of the failed message, the mesh might take a retry for a repetition.
        DeduplicationKey = $"{OutboxKey.Of(row.Id)}/{row.Retries.ToString(CultureInfo.InvariantCulture)}",
        ReceiverKey = OutboxKey.Of(row.Id),
        CreatedAt = row.CreatedAt,
        HandledBy = [.. (HandledBy ?? []).Where(name => TopicInterest.ValidateSubscriber(name) is null).Distinct()],
        Network = network,
    };

    /// <summary>Continues the trace in which the message was added.</summary>
    public Activity? StartSpan() => ActivityContext.TryParse(TraceParent, TraceState, out ActivityContext parent)
        ? MeshActivities.Source.StartActivity("peerpigeon.outbox", ActivityKind.Internal, parent)
        : null;

    private static StoredOptions Deserialize(string json) =>
        JsonSerializer.Deserialize(json, Json.Default.StoredOptions) ?? throw new JsonException("the options are null");

    // Setting the timeout, even to its default, would also limit the handler of a named message.
    private CallOptions Initial() => WorkTimeout is { } limit ? new() { WorkTimeout = limit } : CallOptions.Default;

    [JsonSerializable(typeof(StoredOptions))]
    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
    private sealed partial class Json : JsonSerializerContext;
}
