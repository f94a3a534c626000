namespace PeerPigeon.Protocol;

/// <summary>The names of the protocol features that a peer or native hub can declare. A feature is used only if it is declared.</summary>
/// <remarks><see cref="Level"/> implies several of them. They are still declared, because version 0.7.0 reads them.</remarks>
internal static class Capabilities
{
    /// <summary>Takes direct links: <see cref="DirectOffer"/>.</summary>
    public const string Direct = "direct/1";

    /// <summary>Signs its gossip frames.</summary>
    public const string Signatures = "signatures/1";

    /// <summary>Understands <see cref="LinkControl"/>: hello, goodbye, handover.</summary>
    public const string Topology = "topology/1";

    /// <summary>Answers a probe on a link with <see cref="LinkControl.Pong"/>.</summary>
    public const string Probe = "probe/1";

    /// <summary>A hub capability: it introduces a bounded sample of peers at first, and more of them later.</summary>
    public const string Introductions = "introductions/1";

    /// <summary>A hub capability: the holder of an id's key can take over that id's old session.</summary>
    public const string TakeOver = "take-over/1";

    /// <summary>A hub: is run by a member to admit newcomers to its network. It reaches only them and that member.</summary>
    public const string Newcomers = "newcomers/1";

    /// <summary>A hub sends the peer counts of a network, and a peer wants to receive them.</summary>
    public const string Counts = "counts/1";

    /// <summary>Supports the membership protocol: <see cref="Subtypes.Member"/>.</summary>
    public const string Members = "members/1";

    /// <summary>Supports lazy gossip: full frames on tree links, ids on the others.</summary>
    public const string LazyGossip = "gossip/1";

    /// <summary>Holds records of the DHT and answers for them: <see cref="Subtypes.Dht"/>.</summary>
    public const string Dht = "dht/1";

    /// <summary>
    /// Supports batched DHT messages and busy responses:
    /// <see cref="RecordMessage.Batch"/>, <see cref="RecordMessage.Busy"/>.
    /// </summary>
    public const string DhtBatches = "dht-batch/1";

    /// <summary>
    /// Acknowledges routed frames hop by hop, and answers route searches: <see cref="LinkControl.Taken"/>, <see cref="Subtypes.Search"/>.
    /// </summary>
    public const string Routing = "routing/1";

    /// <summary>Verifies batch signatures: <see cref="SignatureTree"/>.</summary>
    public const string SharedSignatures = "shared-signatures/1";

    /// <summary>
    /// Takes messages about records without a signature from a neighbour whose link is sealed: <see cref="LinkControl.Records"/>.
    /// </summary>
    public const string LinkRecords = "link-records/1";

    /// <summary>Decrypts direct messages that are encrypted for the key in its announcement: <see cref="SealedContent"/>.</summary>
    public const string Hpke = "hpke/1";

    /// <summary>Has all documents of its home network: <see cref="Subtypes.Document"/>, <see cref="RecordMessage.Documents"/>.</summary>
    public const string Documents = "storage/1";

    /// <summary>Orders documents by causality, and confirms which of them are on its disk.</summary>
    public const string CausalDocuments = "storage/2";

    /// <summary>Follows the document changes of its partners instead of floods, and knows buckets and custodians.</summary>
    internal const string DocumentFeeds = "storage/3";

    /// <summary>Stores documents on a disk, and so is preferred as a custodian.</summary>
    internal const string Disk = "disk/1";

    /// <summary>Accepts notices that broadcasts are queued for it, or were skipped.</summary>
    public const string Backlog = "backlog/1";

    /// <summary>Takes streams that resume and are confirmed, also over a link that is opened for them.</summary>
    public const string Streams = "streams/1";

    /// <summary>Keeps a directory of member profiles, and accepts sessions for topics and requests.</summary>
    public const string Messaging = "messaging/1";

    /// <summary>A hub: replies to <see cref="SignalKind.IceServers"/>.</summary>
    public const string IceServers = "ice-servers/1";

    /// <summary>A hub: relays the encrypted packets of links that have no direct path.</summary>
    public const string Relay = "relay/1";

    /// <summary>Accepts links that are opened for sessions.</summary>
    internal const string SessionLinks = "session-links/1";

    /// <summary>Reads headers, profiles, subscription groups and sequence numbers in sessions, and accepts sessions without a profile.</summary>
    internal const string Messaging2 = "messaging/2";

    /// <summary>Exchanges durable messages in sessions.</summary>
    internal const string Queue = "queue/1";

    /// <summary>Needs no periodic beacons or member digests on its links.</summary>
    internal const string Quiet = "quiet/1";

    /// <summary>Is a server: accepts links from many leaves.</summary>
    internal const string Server = "server/1";

    /// <summary>Is a leaf: links to servers, and forwards nothing for other members while it has such a link.</summary>
    internal const string Leaf = "leaf/1";

    /// <summary>To a hub: needs exact <c>network-counts</c> only while its home network is small.</summary>
    internal const string CoarseCounts = "coarse-counts/1";

    /// <summary>Its home network is managed, and it enforces the roster.</summary>
    internal const string Roster = "roster/1";

    /// <summary>Its home is "global". Without this, a member of that network may be in fallback, whatever else it declares.</summary>
    internal const string Resident = "resident/1";

    /// <summary>Reads binary frames.</summary>
    internal const string Binary = "binary/1";

    /// <summary>The protocol level of this version, which <see cref="PeerFeatures"/> reads.</summary>
    /// <remarks>
    /// Released versions refuse a list of more than <see cref="ProtocolLimits.MaxCapabilities"/>, so a release raises this number instead of
    /// adding names.
    /// </remarks>
    internal const string Level = "level/8";

    internal static readonly JsonFieldNames Known = new(
        Direct, Signatures, Topology, Probe, Introductions, TakeOver, Counts, Members, LazyGossip, Dht, Routing, DhtBatches, SharedSignatures,
        LinkRecords, Hpke, Documents, Newcomers, IceServers, Relay, Backlog, Streams, CausalDocuments, Messaging,
        SessionLinks, Quiet, Server, Leaf, CoarseCounts, Messaging2, DocumentFeeds, Disk, Queue, Binary, Level);
}
