using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The extension point for clustering. It supplies actors that replace the hub's local ones and accept the same messages. A single-process hub has no
/// implementation and pays nothing for it.
/// </summary>
internal interface IHubCluster
{
    /// <summary>
    /// Whether this process is currently a cluster member. If not, it refuses clients, because they could not find peers at other processes.
    /// </summary>
    bool IsMember { get; }

    /// <summary>Called when the hub starts.</summary>
    void Start(HubContext context);

    /// <summary>The actor that claims peer ids across the cluster. It handles <see cref="IdProtocol"/>.</summary>
    Props Ids(HubContext context);

    /// <summary>The replacement for a <see cref="HubNetworkActor"/>. It handles <see cref="NetworkProtocol"/>.</summary>
    Props Network(NetworkName network, HubContext context);

    /// <summary>The replacement for the <see cref="HomeCountsActor"/>. It handles <see cref="HomeCountsProtocol"/>.</summary>
    Props HomeCounts(HubContext context);

    /// <summary>The actor that carries <see cref="HubSyncMessages"/> messages between the local hub and the other processes.</summary>
    Props Sync(HubContext context);

    /// <summary>Queries the networks of the other processes, skipping those that do not reply.</summary>
    Task<IReadOnlyList<HubSyncMessages.Networks>> AskOthersAsync();
}
