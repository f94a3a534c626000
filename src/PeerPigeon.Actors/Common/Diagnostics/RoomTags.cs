namespace PeerPigeon.Actors.Common;

/// <summary>The tags that name a room in spans and metrics. A declared mesh has none.</summary>
internal static class RoomTags
{
    public const string SpanKey = "peerpigeon.room", MetricKey = "room";

    /// <summary>The metrics' tag of the rooms beyond <c>metrics.max-rooms</c>.</summary>
    public const string OtherRooms = "(other)";

    /// <summary>Whether a measurement names a room. That tag is always the last one.</summary>
    public static bool IsIn(ReadOnlySpan<KeyValuePair<string, object?>> tags) => tags is [.., { Key: MetricKey }];

    public static KeyValuePair<string, object?>[] ForSpan(string? room) => room is null ? [] : [new(SpanKey, room)];
}
