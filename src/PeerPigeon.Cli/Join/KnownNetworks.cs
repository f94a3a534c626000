using PeerPigeon.Actors;
using PeerPigeon.Dashboard;

namespace PeerPigeon.Cli.Join;

/// <summary>Network names for tab completion: this peer's networks, the presets of PeerPigeon 1.1.3, and the hub's list.</summary>
internal sealed class KnownNetworks(IPeerPigeonMesh mesh, TimeProvider time)
{
    // How long the hub's list is cached.
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(30);

    private string[] _listed = [];
    private long? _refreshedAt;

    /// <summary>Returns the cached names. A stale list is refreshed in the background for the next call.</summary>
    public IEnumerable<string> Names()
    {
        if (_refreshedAt is not { } asked || time.GetElapsedTime(asked) > CacheLifetime)
        {
            _refreshedAt = time.GetTimestamp();
            _ = RefreshAsync();
        }

        return [.. DashboardOptions.DefaultQuickNetworks, mesh.OriginalNetworkName.Value, mesh.NetworkName.Value, .. Volatile.Read(ref _listed)];
    }

    private async Task RefreshAsync()
    {
        try
        {
            Volatile.Write(ref _listed, [.. (await mesh.ListNetworksAsync()).Select(network => network.Name.Value)]);
        }
        catch (MeshException)
        {
            // There is no hub, or it has no list. The other names are still offered.
        }
    }
}
