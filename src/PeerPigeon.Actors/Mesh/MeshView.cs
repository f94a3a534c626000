using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Files;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The state that each feature of a mesh publishes. Any thread may read it.</summary>
internal sealed class MeshView
{
    private MeshRuntime _runtime = new();

    /// <summary>Creates the view of a mesh that has not started yet.</summary>
    public MeshView(MeshStatus status) => Messaging = new(new OverlayView(status));

    internal MeshEventSource Events { get; init; } = new();

    internal MeshRuntime Runtime => Volatile.Read(ref _runtime);

    /// <summary>The name of a mesh that was opened at run time; null for a declared one.</summary>
    internal string? Room { get; init; }

    /// <summary>The latest status, including the application's pending changes.</summary>
    public MeshStatus Status => Overlay.Status;

    /// <summary>The open links.</summary>
    public ImmutableArray<MeshPeer> Peers =>
        [.. Overlay.Links.SelectMany(links => links.Entries.Values, (links, entry) => Describe(entry, entry.Link!, links.Network))];

    /// <summary>The open links for busy sessions and streams.</summary>
    internal ImmutableArray<MeshPeer> OnDemandLinks =>
    [
        .. (Runtime.Counters?.OnDemandLinks.Open ?? [])
            .Select(entry => Describe(entry, entry.Link!, Overlay.NameOf(entry.Link!.Network)) with { IsOnDemand = true }),
    ];

    /// <summary>The private networks of the mesh's key; null: it has none.</summary>
    public NetworkCiphers? Networks { get; init; }

    /// <summary>Records that each shard of the DHT holds here.</summary>
    public ImmutableArray<long> Shards => Runtime.Counters?.Dht.HeldByShard ?? [];

    /// <summary>The members of the active network.</summary>
    public MeshMembers Members => Overlay.Members;

    internal OverlayView Overlay => Messaging.Overlay;

    internal MessagingView Messaging { get; }

    /// <inheritdoc cref="OverlayView.Managed" />
    internal ManagedNetwork? Managed { get => Overlay.Managed; init => Overlay.Managed = value; }

    /// <inheritdoc cref="MessagingView.Serializer" />
    internal MeshSerializer Serializer { get => Messaging.Serializer; init => Messaging.Serializer = value; }

    /// <inheritdoc cref="MessagingView.Endpoints" />
    internal EndpointRegistry Endpoints => Messaging.Endpoints;

    /// <inheritdoc cref="MessagingView.Ending" />
    internal MeshShutdown Ending => Messaging.Ending;

    internal EarlyStart EarlyStart => Messaging.EarlyStart;

    internal Documents.DocumentUpdates Updates { get; } = new();

    /// <summary>Whether no link of any kind is open.</summary>
    internal bool IsAlone => Status.ConnectedCount == 0 && Runtime.Counters?.OnDemandLinks.Open.Count is null or 0;

    /// <summary>Whether another member can be expected to answer. A peer that is offline, or whose hub is down, relies on its own copy.</summary>
    internal bool IsConnecting => Status is { IsActive: true } status && (status.ConnectedCount > 0 || !Overlay.IsHubLost || Overlay.ExpectsLanPeers);

    /// <summary>Whether the peer should be connected, but has no link and cannot reach its hub.</summary>
    internal bool IsCutOff => Status is { IsActive: true, IsLanOnly: false } && !IsConnecting;

    /// <summary>The tokens that were given in the URLs of hubs.</summary>
    internal HubUrlTokens HubTokens { get; init; } = new();

    internal void ChangeRuntime(Func<MeshRuntime, MeshRuntime> change) => ImmutableInterlocked.Update(ref _runtime, change);

    /// <summary>Adds the figures that change without an event to a status for the application.</summary>
    internal MeshStatus WithCounters(MeshStatus status) => Runtime.Counters is { } counters
        ? status with
        {
            Traffic = counters.Traffic.Totals,
            OnDemandLinkCount = counters.OnDemandLinks.Open.Count,
            Ports = Runtime.Ports?.Status ?? [],
            WaitingInOtherNetworks = Queue.Snapshot.OtherNetworks.Waiting,
            StorageLosses = Runtime.Stores?.Losses ?? [],
        }
        : status;

    /// <summary>Why the last write to the disk has failed; null if it has succeeded.</summary>
    internal Diagnosis? StorageFault => Runtime.Stores?.Fault;

    internal Diagnosis? StorageShortage => Documents.Snapshot.Shortage ?? Runtime.Stores?.Shortage;

    /// <summary>The state of the document store.</summary>
    internal DocumentsView Documents { get; } = new();

    internal QueueView Queue { get; } = new();

    /// <summary>Groups of PeerPigeon 1.1.3.</summary>
    internal GroupKeys Groups { get; } = new();

    /// <summary>The dependencies of outgoing streams; set when the mesh runs.</summary>
    internal TaskCompletionSource<StreamContext> Streams { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether a peer is a neighbour or a member. A leaf does not know all members, so it cannot rule any out.</summary>
    internal bool MayReach(PeerId peer) => Status.NodeType == NodeType.Leaf
        || Peers.Any(link => link.PeerId.SameBytes(peer)) || Members.Members.Any(member => member.PeerId.SameBytes(peer));

    private static MeshPeer Describe(LinkEntry entry, ILink link, NetworkName network) => new(
        entry.Peer, network, "connected", entry.IsOutgoing ? "outgoing" : "incoming", link.Kind, entry.OpenedAt.ToUnixTimeMilliseconds(),
        entry.Agent, link.BytesIn, link.BytesOut)
    {
        IsProven = link.IsProven,
        Path = link.IsRelayed ? MeshPeer.RelayPath : MeshPeer.DirectPath,
        RttMs = link.RoundTrip is { } roundTrip ? Math.Round(roundTrip.TotalMilliseconds, 2) : null,
        PathFault = (link as IRoamingLink)?.PathFault?.Cause,
        PathRemedy = (link as IRoamingLink)?.PathFault?.Remedy,
    };
}
