namespace PeerPigeon.Actors.Common;

/// <summary>The tags that identify the mesh on every span.</summary>
/// <param name="Home">The home network.</param>
/// <param name="Room">Null for a declared mesh.</param>
internal readonly record struct SpanTags(string Peer, string Network, string Home, string? Room)
{
    public static SpanTags Of(MeshStatus status, string? room) =>
        new(status.PeerId.ToString(), status.NetworkName.Value, status.OriginalNetworkName.Value, room);

    public KeyValuePair<string, object?>[] ToTags() =>
        [new("peerpigeon.peer", Peer), new("peerpigeon.network", Network), new("peerpigeon.home", Home), .. RoomTags.ForSpan(Room)];
}
