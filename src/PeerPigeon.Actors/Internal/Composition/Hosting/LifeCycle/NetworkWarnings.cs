using Akka.Event;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>Warns of options with which a peer may end up in a network that its application has not meant.</summary>
internal static class NetworkWarnings
{
    /// <summary>Logs the warnings that are known at the start, and the one about a fallback when that happens.</summary>
    public static void Watch(PeerSetup peer, PeerPigeonMesh mesh, ILoggingAdapter log)
    {
        MeshOptions options = peer.Options;
        if (peer.NamesUnmanagedNetwork)
            MeshLog.ManagedNetworkNamed.To(log, options.NetworkName);

        if (options.IsGlobalByRoomName)
            MeshLog.RoomInGlobal.To(log);
        else if (options is { WasNetworkNameNull: true, GivenNetworkName: null })
            MeshLog.NetworkNameNull.To(log, mesh.OriginalNetworkName);

        WarnOfFirstFallback(mesh, log);
    }

    // Fallback is on by default. Warn a user who never chose it that messages meant for the home network will reach other peers.
    private static void WarnOfFirstFallback(PeerPigeonMesh mesh, ILoggingAdapter log)
    {
        mesh.View.StatusNoted += OnStatus;

        void OnStatus(MeshStatusChanged change)
        {
            if (change is not { Change: MeshStatusChange.Network, Status.IsInFallbackMode: true })
                return;
            mesh.View.StatusNoted -= OnStatus;
            if (!mesh.IsFallbackChosen)
                MeshLog.FellBackUnasked.To(log, change.Status.OriginalNetworkName);
        }
    }
}
