using PeerPigeon.Actors;

namespace PeerPigeon.TestKit;

/// <summary>Describes a peer in the message of a wait that has timed out.</summary>
internal static class PeerDescription
{
    public static string Of(IPeerPigeonMesh mesh, bool isRunning)
    {
        MeshStatus status = mesh.GetStatus();
        return $"{status.PeerId.ToString()[..8]} of {status.OriginalNetworkName}: {(isRunning ? "" : "crashed, was ")}"
            + $"{status.Fallback.State} in {status.NetworkName}, {status.ConnectedCount} links, "
            + $"hub {(status.Connected ? "connected" : "not connected")}";
    }
}
