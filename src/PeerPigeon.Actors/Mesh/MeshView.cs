using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Files;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Ports;
using PeerPigeon.Actors.Records;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The externally visible state and events of a mesh. The mesh actor writes the state, and any thread may read it.</summary>
internal sealed class MeshView
{
    private volatile MeshCounters? _counters;
    private ImmutableArray<MessageFeed> _feeds = [];

    /// <summary>Creates the view of a mesh that has not started yet.</summary>
    public MeshView(MeshStatus status) => Messaging = new(new OverlayView(status));

    /// <summary>Raised when the status changes.</summary>
    public event Action<MeshStatusChanged>? StatusChanged;

    /// <summary>Messages for the application.</summary>
    public event Action<MeshMessage>? MessageReceived;

    /// <summary>Bytes for the application.</summary>
    public event Action<MeshBinary>? BinaryReceived;

    /// <summary>Streams for the application.</summary>
    public event Action<MeshStream>? StreamReceived;

    /// <summary>Links that opened.</summary>
    public event Action<PeerLinked>? PeerConnected;

    /// <summary>Links that ended.</summary>
    public event Action<PeerUnlinked>? PeerDisconnected;

    /// <summary>Members that came into view.</summary>
    public event Action<MemberJoined>? MemberJoined;

    /// <summary>Members that are gone.</summary>
    public event Action<MemberLeft>? MemberLeft;

    /// <summary>Broadcasts that did not arrive.</summary>
    internal event Action<MessagesMissed>? MessagesMissed;

    /// <summary>Status changes for internal consumers. Raised inline, without waiting for the application's handlers.</summary>
    internal event Action<MeshStatusChanged>? StatusNoted;

    /// <summary>Opened links for internal consumers. Raised inline.</summary>
    internal event Action<PeerLinked>? LinkNoted;

    /// <summary>Delivered messages, for bridges: the frame, its content, whether it is verified, and its trail if it was bridged.</summary>
    internal event Action<GossipFrame, RawJson, bool, BridgeTrail?>? Delivered;

    /// <summary>The name of a mesh that was opened at run time; null for a declared one.</summary>
    internal string? Room { get; init; }

    /// <summary>The latest status, including the application's pending changes.</summary>
    public MeshStatus Status => Overlay.Status;

    /// <inheritdoc cref="MeshPorts.WallClock" />
    internal Func<DateTimeOffset>? WallClock { get; set; }

    /// <summary>The open links.</summary>
    public ImmutableArray<MeshPeer> Peers =>
        [.. Overlay.Links.SelectMany(links => links.Entries.Values, (links, entry) => Describe(entry, entry.Link!, links.Network))];

    /// <summary>The open links for busy sessions and streams.</summary>
    internal ImmutableArray<MeshPeer> OnDemandLinks =>
    [
        .. (_counters?.OnDemandLinks.Open ?? [])
            .Select(entry => Describe(entry, entry.Link!, Overlay.NameOf(entry.Link!.Network)) with { IsOnDemand = true }),
    ];

    /// <summary>The private networks of the mesh's key; null: it has none.</summary>
    public NetworkCiphers? Networks { get; init; }

    /// <summary>Records that each shard of the DHT holds here.</summary>
    public ImmutableArray<long> Shards => _counters?.Dht.HeldByShard ?? [];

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

    /// <summary>The feeds of the active <c>ReadMessagesAsync</c> calls.</summary>
    internal ImmutableArray<MessageFeed> Feeds => _feeds;

    /// <summary>Whether no link of any kind is open.</summary>
    internal bool IsAlone => Status.ConnectedCount == 0 && _counters?.OnDemandLinks.Open.Count is null or 0;

    /// <summary>Whether another member can be expected to answer. A peer that is offline, or whose hub is down, relies on its own copy.</summary>
    internal bool IsConnecting => Status is { IsActive: true } status && (status.ConnectedCount > 0 || !Overlay.IsHubLost || Overlay.ExpectsLanPeers);

    /// <summary>Whether the peer should be connected, but has no link and cannot reach its hub.</summary>
    internal bool IsCutOff => Status is { IsActive: true, IsLanOnly: false } && !IsConnecting;

    /// <summary>The tokens that were given in the URLs of hubs.</summary>
    internal HubUrlTokens HubTokens { get; init; } = new();

    /// <summary>Where the events are raised.</summary>
    internal IHandlers Handlers { get; init; } = InlineHandlers.Instance;

    internal void Add(MessageFeed feed) => ImmutableInterlocked.Update(ref _feeds, static (feeds, feed) => feeds.Add(feed), feed);

    internal void Remove(MessageFeed feed) => ImmutableInterlocked.Update(ref _feeds, static (feeds, feed) => feeds.Remove(feed), feed);

    internal void SetCounters(MeshCounters counters) => _counters = counters;

    /// <summary>Adds the figures that change without an event to a status for the application.</summary>
    internal MeshStatus WithCounters(MeshStatus status) => _counters is { } counters
        ? status with
        {
            Traffic = counters.Traffic.Totals,
            OnDemandLinkCount = counters.OnDemandLinks.Open.Count,
            Ports = Ports?.Status ?? [],
            WaitingInOtherNetworks = Queue.OtherNetworks.Waiting,
            StorageLosses = Stores?.Losses ?? [],
        }
        : status;

    /// <summary>Null in a simulation.</summary>
    internal ForwardedPorts? Ports { get; set; }

    /// <summary>Null without a state directory.</summary>
    internal IStateStores? Stores { get; set; }

    /// <summary>Why the last write to the disk has failed; null if it has succeeded.</summary>
    internal Diagnosis? StorageFault => Stores?.Fault;

    /// <inheritdoc cref="MeshSettings.Memory" />
    internal MemoryBudget Budget { get; set; } = MemoryBudget.Ample;

    /// <inheritdoc cref="MeshPorts.Heap" />
    internal HeapGuard? Heap { get; set; }

    internal Diagnosis? StorageShortage => Documents.Shortage ?? Stores?.Shortage;

    /// <summary>Null until the mesh runs.</summary>
    internal ProblemList? Problems { get; set; }

    /// <summary>Null until the mesh runs.</summary>
    internal MemberTableView? MemberTable { get; set; }

    /// <summary>The state of the document store.</summary>
    internal DocumentsView Documents { get; } = new();

    internal QueueView Queue { get; } = new();

    /// <summary>Groups of PeerPigeon 1.1.3.</summary>
    internal GroupKeys Groups { get; } = new();

    /// <summary>Encrypts records for selected readers; null until the mesh runs.</summary>
    internal RecordReaders? Readers { get; set; }

    /// <summary>The dependencies of outgoing streams; set when the mesh runs.</summary>
    internal TaskCompletionSource<StreamContext> Streams { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether a peer is a neighbour or a member. A leaf does not know all members, so it cannot rule any out.</summary>
    internal bool MayReach(PeerId peer) => Status.NodeType == NodeType.Leaf
        || Peers.Any(link => link.PeerId.SameBytes(peer)) || Members.Members.Any(member => member.PeerId.SameBytes(peer));

    internal void RaiseInline(MeshStatusChanged change) => StatusNoted?.Invoke(change);

    internal void RaiseInline(PeerLinked linked) => LinkNoted?.Invoke(linked);

    internal void Raise(MeshStatusChanged change) => StatusChanged?.Invoke(change);

    internal void Raise(MeshMessage message) => MessageReceived?.Invoke(message);

    internal void RaiseDelivered(GossipFrame frame, RawJson content, bool verified, BridgeTrail? trail) =>
        Delivered?.Invoke(frame, content, verified, trail);

    internal void Raise(MeshBinary binary) => BinaryReceived?.Invoke(binary);

    /// <summary>Whether the application has a handler for incoming streams.</summary>
    internal bool HasStreamReader => StreamReceived is not null;

    internal void Raise(MeshStream stream) => StreamReceived?.Invoke(stream);

    internal void Raise(PeerLinked linked) => PeerConnected?.Invoke(linked);

    internal void Raise(MemberJoined joined) => MemberJoined?.Invoke(joined);

    internal void Raise(MessagesMissed missed) => MessagesMissed?.Invoke(missed);

    internal void Raise(MemberLeft left) => MemberLeft?.Invoke(left);

    internal void Raise(PeerUnlinked unlinked) => PeerDisconnected?.Invoke(unlinked);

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
