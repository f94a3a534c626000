using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Feed;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Display;

/// <summary>
/// The networks that the Network tab has buttons for: the quick networks, then those that this peer was in, the latest first, then those that the
/// hub lists, the fullest first.
/// </summary>
internal static class KnownNetworks
{
    /// <summary>Networks offered at most beside the quick networks; any other name can be typed.</summary>
    public const int MaxSuggested = 8;

    public static IReadOnlyList<string> Of(DashboardOptions options, MeshFeed feed, IEnumerable<NetworkListing> listed) => Of(
        options.QuickNetworks ?? DashboardOptions.DefaultQuickNetworks, feed.Mesh.OriginalNetworkName,
        feed.Changes.Snapshot().Reverse().Select(change => change.Network), MeshMemory.NetworksOf(feed.Mesh), listed);

    internal static IReadOnlyList<string> Of(
        IReadOnlyList<string> quick, NetworkName home, IEnumerable<NetworkName> visited, IEnumerable<PreferredNetwork> remembered,
        IEnumerable<NetworkListing> listed)
    {
        // A peer with a network key cannot join the open networks that the hub lists, nor be at home in "global".
        IEnumerable<NetworkListing> joinable = home.IsPrivate ? [] : listed;
        IEnumerable<string> others = visited.Prepend(home)
            .Concat(remembered.Select(network => network.Name))
            .Concat(
                joinable.OrderByDescending(network => network.Peers + network.Active).ThenBy(network => network.Name).Select(network => network.Name))
            .Select(network => network.Value)
            .Except(quick, StringComparer.Ordinal)
            .Take(MaxSuggested);
        return [.. quick.Union(others, StringComparer.Ordinal).Where(name => !home.IsPrivate || name != NetworkName.Global.Value)];
    }
}
