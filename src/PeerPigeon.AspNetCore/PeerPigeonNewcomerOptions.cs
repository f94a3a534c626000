using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Options for the newcomer endpoint: which mesh it serves, and which peers may join through it.</summary>
/// <remarks>Pass them to <c>MapPeerPigeonNewcomers</c>, or bind them to a configuration section with <c>Configure</c>.</remarks>
public sealed record PeerPigeonNewcomerOptions
{
    /// <summary>The name of the mesh, if the host has several; empty for the default mesh.</summary>
    public string Mesh { get; init; } = MeshRegistry.DefaultName;

    /// <summary>
    /// The token that newcomers must send as <c>Authorization: Bearer</c>, as for a hub; at least <see cref="PeerPigeonApiOptions.MinTokenLength"/>
    /// characters. Outside Development, it or <see cref="Everybody"/> is required. With neither, only peers on this machine are admitted.
    /// </summary>
    /// <remarks>It can differ from the API's token, which allows its holder to act as this peer.</remarks>
    public string? Token { get; init; }

    /// <summary>
    /// Whether to admit every client, like a hub without a token. Any peer that knows the network's name can then join it.
    /// </summary>
    public bool Everybody { get; init; }
}
