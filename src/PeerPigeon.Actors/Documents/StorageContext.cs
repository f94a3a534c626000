using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The dependencies that the storage actor passes to its components.</summary>
/// <param name="View">The status and members of the mesh.</param>
/// <param name="Documents">Exposes the state, and holds the change subscribers.</param>
/// <param name="Networks">The actor that forwards messages to the home network's router.</param>
/// <param name="Memory">Links and members.</param>
/// <param name="Random">Generates replica ids and selects members.</param>
/// <param name="Self">The storage actor, which receives the results of storage operations.</param>
internal sealed record StorageContext(
    MeshContext Mesh, OverlayView View, DocumentsView Documents, IActorRef Networks, StorageMemory Memory, IActorClock Clock, Random Random,
    IActorRef Self, ILoggingAdapter Log)
{
    /// <summary>The bucket of the components. <see cref="Memory"/> has only its keepers, and <see cref="Clock"/> only its timers.</summary>
    public Bucket Bucket { get; init; } = null!;

    /// <summary>Shared by all buckets of the home network.</summary>
    public SyncTransport Transport { get; init; } = null!;

    /// <summary>The policy for <see cref="Bucket"/>; null unless the network is managed.</summary>
    public BucketAccess? Access { get; init; }

    /// <summary>Shared by all buckets; null unless the network is managed.</summary>
    public LateWrites? LateWrites { get; init; }

    /// <summary>The subscribers to a home network. Those that began after the application left it must not learn of its last changes.</summary>
    public IEnumerable<IDocumentFeed> FeedsOf(NetworkName home) =>
        Documents.Feeds.Where(feed => home == View.Status.OriginalNetworkName || feed.Switches < View.Switches);

    /// <summary>Whether a member may prune the documents of departed ones.</summary>
    public bool IsOperator(PeerId member) => Mesh.Settings.Documents.Operators.Contains(member) || Mesh.Ports.Managed?.Roster.IsAdmin(member) == true;
}
