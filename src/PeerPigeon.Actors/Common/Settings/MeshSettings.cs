using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors;

/// <summary>The settings of a mesh: <c>peerpigeon.*</c>, parsed once.</summary>
/// <remarks>Each setting is documented in <c>reference.conf</c>.</remarks>
internal sealed record MeshSettings(
    TopologyRules Topology, TopologyTimes TopologyTimes, RouterSettings Router,
    LinkSettings Link, SignalingSettings Signaling, FallbackSettings Fallback)
{
    /// <summary>Which bridged messages are accepted.</summary>
    public required BridgeAcceptance Bridge { get; init; }

    /// <summary>The gossip settings.</summary>
    public required GossipRules Gossip { get; init; }

    /// <summary>The membership settings.</summary>
    public required MembersSettings Members { get; init; }

    /// <summary>The bounds of streams.</summary>
    public required StreamSettings Stream { get; init; }

    /// <summary>How records are looked up, kept and replicated.</summary>
    public required DhtSettings Dht { get; init; }

    /// <summary>How documents are kept and compared.</summary>
    public DocumentSettings Documents { get => field ?? DocumentSettings.Default; init; }

    /// <summary>The limits of durable messages.</summary>
    internal DurableSettings Durable { get => field ?? DurableSettings.Default; init; }

    /// <summary>The limits of topics and requests.</summary>
    internal MessagingSettings Messaging { get => field ?? MessagingSettings.Default; init; }

    /// <summary>The budget that the other limits have been fitted to.</summary>
    internal MemoryBudget Memory { get; init; } = MemoryBudget.Ample;

    /// <summary>Byte streams and forwarded ports.</summary>
    internal ServiceSettings Services { get => field ?? ServiceSettings.Default; init; }

    /// <summary>The number of rooms that have their own time series.</summary>
    internal int MaxMeteredRooms { get; init; }

    /// <summary>Whether this peer is a server, a leaf or an ordinary member.</summary>
    internal NodeType NodeType { get; init; }

    /// <inheritdoc cref="MeshOptions.IsTemporary" />
    internal bool IsTemporary { get; init; }

    /// <summary>Whether the state directory vanishes with this peer. A shared state path passes to another replica instead.</summary>
    internal bool IsStateTemporary { get; init; }

    /// <summary>The settings of LAN discovery; null if it is off.</summary>
    internal LanSettings? Lan { get; init; }

    /// <summary>The peer scoring settings.</summary>
    public required ScoringSettings Scoring { get; init; }

    /// <summary>
    /// The number of events queued for the application's handlers above which further events are dropped. Messages are never dropped.
    /// </summary>
    public int EventsWaiting { get; init; } = 10_000;

    /// <summary>The defaults that ship with this assembly.</summary>
    public static Config Reference { get; } =
        HoconConfig.FromResource("PeerPigeon.Actors.reference.conf", typeof(MeshSettings).Assembly);

    /// <summary>Copies the node type, and the LAN and topology settings, into a status.</summary>
    public MeshStatus Describe(MeshStatus status) => status with
    {
        NodeType = NodeType,
        LanPeerCount = Lan is null ? null : 0,
        AutoDiscovery = Topology.AutoDiscovery,
        EvictionStrategy = Topology.Eviction,
        XorRouting = Topology.XorRouting,
    };

    /// <summary>Reads and checks the settings.</summary>
    /// <param name="root">The system's configuration; missing values come from <see cref="Reference"/>.</param>
    /// <param name="options">Provides the link limits, and may override the node type.</param>
    /// <exception cref="ConfigurationException">A value is out of range or two contradict each other; the message names both.</exception>
    public static MeshSettings Parse(Config root, PeerOptions options) => Parse(root, options, MemoryBudget.AmpleBytes);

    /// <summary>Reads the settings for a process that may use so much memory. Simulations omit it, to run alike on every machine.</summary>
    internal static MeshSettings Parse(Config root, PeerOptions options, long processBytes)
    {
        ArgumentNullException.ThrowIfNull(root);
        ArgumentNullException.ThrowIfNull(options);
        return SettingsReader.Of(root).Parse(read => MemoryBudget.Read(read, processBytes).Apply(Read(read, options), options.StatePath is not null));
    }

    private static MeshSettings Read(SettingsReader read, PeerOptions options)
    {
        var rules = new TopologyRules
        {
            MinPeers = options.MinPeersOrDefault,
            MaxPeers = options.MaxPeersOrDefault,
            ReserveLinks = read.Count("topology.reserve-links", 0, 50),
            AutoDiscovery = read.Switch("topology.auto-discovery"),
            Eviction = read.Switch("topology.eviction"),
            XorRouting = read.Switch("topology.xor-routing"),
            AttemptTimeout = read.Time("topology.attempt-timeout"),
            OfferDelay = read.Time("topology.offer-patience"),
            JavaScriptOfferDelay = read.Time("topology.javascript-patience"),
            RetryBase = read.Time("topology.retry-base"),
            RetryCap = read.Time("topology.retry-cap"),
            SparePause = read.Time("topology.spare-pause"),
            MingleChance = read.Number("topology.mingle-chance", 0, 1),
            BeaconInterval = read.Time("topology.beacon-interval"),
            BeaconExpiry = read.Time("topology.beacon-expiry"),
            MergeProbe = read.Time("topology.merge-probe"),
            ShedAfter = read.Time("topology.shed-after"),
            KnownPeers = read.Count("topology.known-peers", 8, 100_000),
            KnownAge = read.Time("topology.known-age"),
            ServerLeaves = read.Count("topology.server-leaves", 0, 100_000),
            MemberLeaves = read.Count("topology.member-leaves", 0, 100_000),
        };
        rules = ScoringSettings.Apply(read, rules);
        SettingsReader.AtLeast("topology.retry-cap", rules.RetryCap, "topology.retry-base", rules.RetryBase);
        SettingsReader.AtLeast("topology.beacon-expiry", rules.BeaconExpiry, "twice topology.beacon-interval", rules.BeaconInterval * 2);
        if (options.MinPeersOrDefault > options.MaxPeersOrDefault)
            throw new ConfigurationException($"MinPeers ({options.MinPeersOrDefault}) must be at most MaxPeers ({options.MaxPeersOrDefault})");

        var router = new RouterSettings
        {
            SeenCapacity = read.Count("router.seen-capacity", 16, 100_000_000),
            SeenWindow = read.Time("router.seen-window"),
            ForgottenOrigins = read.Count("router.forgotten-origins", 1, 10_000_000),
            Routes = read.Count("router.routes", 1, 10_000_000),
            RouteAge = read.Time("router.route-age"),
            VerifiedRouteAge = read.Time("router.verified-route-age"),
            HopTimeout = read.Time("router.hop-timeout"),
            VerificationsPerSecond = read.Count("router.verifications-per-second", 1, 100_000),
            InTransit = read.Count("router.in-transit", 1, 1_000_000),
            InTransitBytes = read.Size("router.in-transit-bytes", 1024, 1L << 40),
            OutboxMessages = read.Count("outbox.messages", 1, 1_000_000),
            OutboxAge = read.Time("outbox.age"),
            AcknowledgeTimeout = read.Time("direct-message.acknowledge-timeout"),
            RetryAfter = read.Time("direct-message.retry-after"),
            SearchTimeout = read.Time("direct-message.search-timeout"),
            PendingDirect = read.Count("direct-message.pending", 1, 1_000_000),
            InFlight = read.Count("publications.in-flight", 1, 1_000_000),
        };
        var link = new LinkSettings(
            read.Time("link.probe-timeout"), read.Count("link.pending-headers", 1, 65_536),
            read.Size("link.queue-bytes", 1024, 1L << 30), read.Time("link.drain-interval"),
            read.Time("link.leave-timeout"))
        {
            BacklogBytes = read.Size("link.backlog-bytes", 0, 1L << 40),
            PacesPublishers = read.Switch("link.pace-publishers"),
            MinRate = read.Size("link.min-rate", 1, 1L << 40),
            StallTimeout = read.Time("link.stall-timeout"),
        };
        var reconnect = new ReconnectPolicy(read.Time("signaling.reconnect-base"), read.Time("signaling.reconnect-cap"));
        SettingsReader.AtLeast("signaling.reconnect-cap", reconnect.Cap, "signaling.reconnect-base", reconnect.Base);
        return new(
            rules,
            new TopologyTimes(read.Time("topology.tick"), read.Time("topology.gather")),
            router,
            link,
            new SignalingSettings(reconnect, read.Time("signaling.announce-after"), read.Time("signaling.settle-after-close"))
            {
                PreferEvery = read.Time("signaling.prefer-every"),
            },
            FallbackSettings.Read(read))
        {
            Bridge = BridgeAcceptance.Read(read),
            Messaging = MessagingSettings.Read(read),
            Services = ServiceSettings.Read(read, options),
            MaxMeteredRooms = read.Count("metrics.max-rooms", 0, 100_000),
            NodeType = options.NodeType ?? read.OneOf<NodeType>("node-type"),
            IsTemporary = options.IsTemporary == true,
            IsStateTemporary = options is { IsTemporary: true, HasSharedStatePath: false, IsManaged: false },
            Lan = LanSettings.Read(read, options),
            Stream = StreamSettings.Read(read),
            Scoring = ScoringSettings.Read(read),
            Gossip = GossipSettings.Read(read),
            Dht = DhtSettings.Read(read),
            Documents = DocumentSettings.Read(read, options.Buckets),
            Durable = DurableSettings.Read(read),
            Members = MembersSettings.Read(read),
            EventsWaiting = read.Count("events.waiting", 16, 10_000_000),
        };
    }
}

/// <summary>When the topology is re-evaluated: <c>peerpigeon.topology.tick</c> and <c>.gather</c>.</summary>
internal sealed record TopologyTimes(TimeSpan Tick, TimeSpan Gather);

/// <summary>The settings under <c>peerpigeon.signaling</c>.</summary>
internal sealed record SignalingSettings(ReconnectPolicy Reconnect, TimeSpan AnnounceAfter, TimeSpan SettleAfterClose)
{
    /// <summary>How often a mesh on a secondary hub checks whether its first hub is back.</summary>
    public TimeSpan PreferEvery { get; init; } = TimeSpan.FromMinutes(1);
}

/// <summary>The settings under <c>peerpigeon.router</c>, <c>.outbox</c>, <c>.direct-message</c> and <c>.publications</c>.</summary>
internal sealed record RouterSettings
{
    /// <summary>Frame ids per generation.</summary>
    public required int SeenCapacity { get; init; }

    /// <summary>The minimum time for which an id is remembered.</summary>
    public required TimeSpan SeenWindow { get; init; }

    /// <summary>The number of origins, in each of two generations, for which the time of their latest evicted frame id is kept.</summary>
    public required int ForgottenOrigins { get; init; }

    /// <summary>The number of origins whose reverse route is kept.</summary>
    public required int Routes { get; init; }

    /// <summary>The lifetime of a route learned from an unverified frame.</summary>
    public required TimeSpan RouteAge { get; init; }

    /// <summary>The lifetime of a route learned from a signed announcement.</summary>
    public required TimeSpan VerifiedRouteAge { get; init; }

    /// <summary>How long a neighbour has to acknowledge a routed frame.</summary>
    public required TimeSpan HopTimeout { get; init; }

    /// <summary>Signature checks per second for responses to other peers' route searches.</summary>
    public required int VerificationsPerSecond { get; init; }

    /// <summary>Routed frames that may be kept until the next hop acknowledges them.</summary>
    public required int InTransit { get; init; }

    /// <summary>The maximum total size of those frames, in bytes.</summary>
    public required long InTransitBytes { get; init; }

    /// <summary>Publications that may wait for a link.</summary>
    public required int OutboxMessages { get; init; }

    /// <summary>How long a publication may wait for a link.</summary>
    public required TimeSpan OutboxAge { get; init; }

    /// <summary>How long a native peer has to acknowledge.</summary>
    public required TimeSpan AcknowledgeTimeout { get; init; }

    /// <summary>The delay before an unacknowledged direct message is retried over other links.</summary>
    public required TimeSpan RetryAfter { get; init; }

    /// <summary>How long a search may go unanswered.</summary>
    public required TimeSpan SearchTimeout { get; init; }

    /// <summary>Direct messages that may wait for their acknowledgement.</summary>
    public required int PendingDirect { get; init; }

    /// <summary>The maximum number of concurrent publications in one mesh.</summary>
    public required int InFlight { get; init; }
}
