using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>A message from the gateway to its pages. It is serialized once, however many pages get it.</summary>
/// <remarks>docs/internals/page-protocol.md describes each.</remarks>
internal sealed class PageMessage
{
    // The names, and the objects that keep a message in memory.
    private const int Overhead = 256;

    private PageMessage(string target, object?[] arguments, int valueBytes = 0)
    {
        Serialized = new(new InvocationMessage(target, arguments));
        Cost = Overhead + valueBytes;
    }

    public static PageMessage Leaving { get; } = new("leaving", []);

    public SerializedHubMessage Serialized { get; }

    /// <summary>The bytes that it counts in a page's queue.</summary>
    public int Cost { get; }

    public static PageMessage Joined(string user, int maxValueBytes, PageStatus status) => new("joined", [user, maxValueBytes, status]);

    public static PageMessage Closed(PageError reason) => new("closed", [reason]);

    public static PageMessage Published(string pattern, string topic, RawJson value, string? user, string? fromName) =>
        new("message", [pattern, topic, value, user, fromName], value.Utf8.Length);

    public static PageMessage Gap(string pattern) => new("gap", [pattern]);

    public static PageMessage Value(FeedKey feed, object? value) => new("value", [feed.Kind, feed.Name, value]);

    public static PageMessage Failed(FeedKey feed, PageError error) => new("failed", [feed.Kind, feed.Name, error]);

    public static PageMessage PresenceChanged(string[] joined, string[] left) =>
        new("presence", [joined, left], joined.Concat(left).Sum(user => user.Length));

    public static void Configure(JsonSerializerOptions json)
    {
        json.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
        json.Converters.Add(new RawJsonConverter());
    }

    private sealed class RawJsonConverter : JsonConverter<RawJson>
    {
        public override RawJson Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("a page's values are read as JsonElement");

        public override void Write(Utf8JsonWriter writer, RawJson value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.Utf8.Span, skipInputValidation: true);
    }
}

/// <summary>The network of a room, with the names of PeerPigeon 1.1.3.</summary>
internal sealed record PageStatus(string NetworkName, string OriginalNetworkName, bool IsInFallbackMode)
{
    public static PageStatus Of(MeshStatus status) => new(status.NetworkName.Value, status.OriginalNetworkName.Value, status.IsInFallbackMode);
}

/// <summary>The result of a page's call. An exception would lose its code, and SignalR would log each one as an error.</summary>
internal sealed record PageResult(RawJson? Value = null, PageError? Error = null)
{
    public static PageResult Done { get; } = new();
}

/// <summary>Why a page's call has failed, or its connection has ended.</summary>
/// <param name="Code">One of <see cref="MeshErrors"/>.</param>
/// <param name="Message">The cause and the remedy.</param>
/// <param name="MayHaveRun">Whether a handler may have run.</param>
internal sealed record PageError(string Code, string Message, bool MayHaveRun = false)
{
    public static PageError Stopping { get; } = new(MeshErrors.NotConnected, "this replica is stopping; connect again");

    public static PageError RightsChanged { get; } = new(MeshErrors.NotConnected, "the page's rights have changed; connect again");

    public static PageError RoomClosed { get; } = new(MeshErrors.NotFound, "the room has closed");

    public static PageError Of(MeshException error) =>
        new(error.Code, error.Message, MayHaveRun: error.Code is MeshErrors.OutcomeUnknown or MeshErrors.HandlerFailed);
}
