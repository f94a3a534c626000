using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>
/// Lets new peers bootstrap through a member of the network instead of a standalone hub. In ASP.NET Core, use <c>MapPeerPigeonNewcomers</c>.
/// </summary>
internal static class MeshNewcomers
{
    /// <summary>Attaches a mesh to a bootstrap hub for new peers, in addition to its regular hub.</summary>
    /// <param name="mesh">The mesh. It stays attached until it leaves its home network or the connection closes.</param>
    /// <param name="hub">An open connection, which the mesh takes ownership of. The hub declares
    /// <see cref="Protocol.Capabilities.Newcomers"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotConnected"/>: the mesh is not in a network. The connection is closed.</exception>
    /// <exception cref="ArgumentException">The mesh is not a <see cref="PeerPigeonMesh"/>.</exception>
    public static async Task MeetAsync(IPeerPigeonMesh mesh, ISignalingConnection hub, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(hub);
        if (mesh is not PeerPigeonMesh implementation)
        {
            throw new ArgumentException(
                $"{mesh?.GetType().Name ?? "null"} cannot accept joining peers; pass a mesh created by WithPeerPigeon", nameof(mesh));
        }

        try
        {
            await implementation.MeetNewcomersAsync(hub, cancellationToken);
        }
        catch
        {
            hub.Close("the mesh is not in a network");
            throw;
        }
    }
}
