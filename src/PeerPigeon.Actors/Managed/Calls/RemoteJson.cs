using System.Text.Json;
using System.Text.Json.Serialization;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>An admin's request to another member (docs/internals/protocol.md, "Remote administration").</summary>
internal sealed record RemoteRequest(string Operation)
{
    public const string Status = "status", Usage = "usage", List = "list", Get = "get", Cancel = "cancel", Retry = "retry", RetryAll = "retry-all";
    public const string ClearLosses = "clear-losses";

    public string? MessageId { get; init; }

    public QueueQuery? Query { get; init; }

    public FailedQuery? Failed { get; init; }

    public TimeSpan? ExpiresIn { get; init; }
}

/// <summary>The answer to a <see cref="RemoteRequest"/>: an error, or the field of its operation.</summary>
internal sealed record RemoteReply
{
    public string? ErrorCode { get; init; }

    public string? Error { get; init; }

    public MeshRoster.MemberStatus? Status { get; init; }

    public QueueUsage? Usage { get; init; }

    public IReadOnlyList<QueuedMessage>? Messages { get; init; }

    public IReadOnlyList<string>? Losses { get; init; }

    public QueueState? State { get; init; }

    public int? Count { get; init; }
}

/// <summary>The JSON of both. It does not depend on the application's serializer, or on reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true, RespectNullableAnnotations = true, Converters = [typeof(PeerIdConverter), typeof(ToConverter)])]
[JsonSerializable(typeof(RemoteRequest))]
[JsonSerializable(typeof(RemoteReply))]
internal sealed partial class RemoteJson : JsonSerializerContext
{
    private sealed class PeerIdConverter : JsonConverter<PeerId>
    {
        public override PeerId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Protocol.PeerId.TryParse(reader.GetString(), out PeerId id) ? id : throw new JsonException("a peer id is malformed");

        public override void Write(Utf8JsonWriter writer, PeerId value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
    }

    // A name may look like a tag, so the first character says which it is.
    private sealed class ToConverter : JsonConverter<To>
    {
        public override To Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString() switch
        {
            ['1', .. var member] => PeerPigeon.Actors.To.Parse(member),
            ['*', .. var group] => PeerPigeon.Actors.To.ParseGroup(group),
            ['@', .. var subscriber] => PeerPigeon.Actors.To.ParseSubscriber(subscriber),
            _ => throw new JsonException("a selection of members is malformed"),
        };

        public override void Write(Utf8JsonWriter writer, To value, JsonSerializerOptions options) => writer.WriteStringValue(Format(value));

        private static string Format(To value) => value switch
        {
            { IsForSubscribers: true } => $"@{value.SubscriberName}",
            { IsSingle: true } => $"1{value.Label}",
            _ => $"*{value.Label}",
        };
    }
}
