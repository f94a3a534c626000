namespace PeerPigeon.Core;

/// <summary>The settings by which one network of a mesh chooses its links.</summary>
internal sealed record TopologyRules
{
    /// <summary>Links below which the mesh looks for more.</summary>
    public required int MinPeers { get; init; }

    /// <summary>The maximum number of links, not counting reserve links.</summary>
    public required int MaxPeers { get; init; }

    /// <summary>
    /// Links above <see cref="MaxPeers"/> for a newcomer with fewer than two, a legacy peer in need, or another component. Default 2.
    /// </summary>
    public int ReserveLinks { get; init; } = 2;

    /// <summary>Whether to link with peers that were discovered.</summary>
    public bool AutoDiscovery { get; init; } = true;

    /// <summary>Whether a full mesh gives up its farthest link for a nearer peer.</summary>
    public bool Eviction { get; init; } = true;

    /// <summary>Whether <see cref="NearLinks"/> go to the peers nearest by XOR; the others are random.</summary>
    public bool XorRouting { get; init; } = true;

    /// <summary>Whether this peer has a transport that legacy peers support. Default false.</summary>
    public bool OffersToJavaScript { get; init; }

    /// <summary>
    /// The probability, per evaluation, that a peer with legacy neighbours offers a link to another legacy peer. Default 0.2.
    /// </summary>
    public double MingleChance { get; init; } = 0.2;

    /// <summary>How long an offer may wait for its link. Default 10 s, as in 1.1.3.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a peer waits for the offer of a native one with a greater id before it offers itself. Default 2 s.</summary>
    public TimeSpan OfferDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long to wait for a newly discovered legacy peer's own offer before offering, although only the greater id's offer creates a link. Default
    /// 1 s. If the offers cross, the legacy peer drops the link after ten seconds, when its own offer times out.
    /// </summary>
    public TimeSpan JavaScriptOfferDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Pause before the same peer is offered to again; doubles with each failure up to <see cref="RetryCap"/>. Default 1 s.</summary>
    public TimeSpan RetryBase { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Largest pause before the same peer is offered to again, while links are needed. Default 30 s.</summary>
    public TimeSpan RetryCap { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Pause after a full peer refused, before another native one is offered to, while there are two links and
    /// <see cref="MinPeers"/>. Default 5 s.
    /// </summary>
    public TimeSpan SparePause { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The interval between a leader's beacons. Default 4 s.</summary>
    public TimeSpan BeaconInterval { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>The time without a beacon after which the leader of a component is considered lost. Default 10 s.</summary>
    public TimeSpan BeaconExpiry { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The longest delay between a leader's probes for another component. The first delay is a quarter of it. Default 8 s.</summary>
    public TimeSpan MergeProbe { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>How long the link count may exceed <see cref="MaxPeers"/> before a redundant link is handed over. Default 1 s.</summary>
    public TimeSpan ShedAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of known peers. The least recently seen unlinked peer is evicted first. Default 256.</summary>
    public int KnownPeers { get; init; } = 256;

    /// <summary>How long after it was last seen an unlinked peer is evicted from a full table. Default 5 min, as in 1.1.3.</summary>
    public TimeSpan KnownAge { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The number of frames arriving only over other links after which a link is idle; 0 disables the check.</summary>
    public int BarrenFrames { get; init; }

    /// <summary>Whether links must forward gossip to stay open: the defence against idle links is on.</summary>
    public bool RequiresRelaying => BarrenFrames > 0;

    /// <summary>How long a link must have forwarded nothing before it is idle. Default 10 s.</summary>
    public TimeSpan BarrenAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The minimum interval between closing two idle links. Default 2 s.</summary>
    public TimeSpan ReliefPause { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long the peer of a closed idle link is banned. Default 2 min.</summary>
    public TimeSpan ShunFor { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>How long a link counts as forwarding after it last forwarded a frame. Default 15 s.</summary>
    public TimeSpan BearingFor { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The initial and maximum delay between attempts to find a forwarding link, while there are fewer than two. Default 4 s and 16 s.
    /// </summary>
    public TimeSpan TrialBase { get; init; } = TimeSpan.FromSeconds(4);

    /// <inheritdoc cref="TrialBase" />
    public TimeSpan TrialCap { get; init; } = TimeSpan.FromSeconds(16);

    /// <summary>The maximum number of incoming links that have not forwarded anything yet.</summary>
    public int UnprovenLinks { get; init; } = 2;

    /// <summary>The share of <see cref="MaxPeers"/> for unsolicited peers, which no hub or neighbour introduced; at least one link.</summary>
    public double StrangerShare { get; init; } = 0.25;

    /// <summary>
    /// The number of links that a mesh seeks: <see cref="MaxPeers"/> up to 3, and 70 % of a higher limit, so that a newcomer finds room.
    /// </summary>
    public int TargetLinks => MaxPeers <= 3 ? MaxPeers : Math.Max(3, (int)Math.Ceiling(0.7 * MaxPeers));

    /// <summary>
    /// Of <see cref="TargetLinks"/>, those that go to the nearest peers by XOR: a third. More of them and the network falls into clusters,
    /// with twice the hops from end to end at 1,000 peers.
    /// </summary>
    public int NearLinks => TargetLinks / 3;

    /// <summary>The number of leaves that a server accepts.</summary>
    internal int ServerLeaves { get; init; } = 2048;

    /// <summary>The number of leaves that an ordinary member accepts.</summary>
    internal int MemberLeaves { get; init; } = 16;

    /// <summary>How long beacons continue after a wake notice.</summary>
    internal TimeSpan BeaconPeriod => BeaconInterval * 2.5;

    /// <summary>The maximum number of links, including reserve links.</summary>
    internal int MaxLinksWithReserve => MaxPeers + ReserveLinks;
}
