namespace PeerPigeon.Actors.Internal.Base.Diagnostics;

/// <summary>The tags that identify the mesh on every span.</summary>
/// <param name="Home">The home network.</param>
internal readonly record struct SpanTags(string Peer, string Network, string Home)
{
    public static SpanTags Of(MeshStatus status) => new(status.PeerId.ToString(), status.NetworkName.Value, status.OriginalNetworkName.Value);

    public KeyValuePair<string, object?>[] ToTags() =>
        [new("peerpigeon.peer", Peer), new("peerpigeon.network", Network), new("peerpigeon.home", Home)];
}
