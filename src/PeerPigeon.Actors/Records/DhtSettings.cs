using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors;

/// <summary>The settings under <c>peerpigeon.dht</c>.</summary>
internal sealed record DhtSettings
{
    /// <summary>
    /// The number of members that hold a record besides its publisher. It must be the same on every member, so it is not configurable.
    /// </summary>
    public const int Replicas = 3;

    /// <summary>The timeout of a lookup for a legacy peer, which gives up after 5 s and waits for its slowest neighbour.</summary>
    public static TimeSpan NeighbourTimeout { get; } = TimeSpan.FromSeconds(3.3);

    /// <summary>The number of shards of the key space. Each has its own actor.</summary>
    public required int Shards { get; init; }

    /// <summary>The parameters of iterative lookups.</summary>
    public required LookupRules Lookup { get; init; }

    /// <summary>How long a member has to answer before it is asked again over another next hop.</summary>
    public required TimeSpan RequestTimeout { get; init; }

    /// <summary>The number of requests to a member before it counts as unreachable.</summary>
    public required int Tries { get; init; }

    /// <summary>How long a member that did not answer is left out of lookups.</summary>
    public required TimeSpan Unreachable { get; init; }

    /// <summary>The maximum number of concurrent requests.</summary>
    public required int Requests { get; init; }

    /// <summary>How long a lookup may take.</summary>
    public required TimeSpan LookupTimeout { get; init; }

    /// <summary>The maximum number of concurrent lookups.</summary>
    public required int Lookups { get; init; }

    /// <summary>The maximum number of concurrent queries from one legacy neighbour.</summary>
    public required int NeighbourQueries { get; init; }

    /// <summary>The delay between a membership change and the comparison of records.</summary>
    public required TimeSpan Settle { get; init; }

    /// <summary>The interval between scans of all records when nothing changes.</summary>
    public required TimeSpan CheckInterval { get; init; }

    /// <summary>How long a member's confirmation that it holds a record stays valid.</summary>
    public required TimeSpan Believed { get; init; }

    /// <summary>How often a publisher renews its records.</summary>
    public required TimeSpan Republish { get; init; }

    /// <summary>The maximum number of concurrent record transfers.</summary>
    public required int Transfers { get; init; }

    /// <summary>The rate limit for record transfers, in bytes per second.</summary>
    public required long TransferRate { get; init; }

    /// <summary>Bytes of records in one message.</summary>
    public required long BatchBytes { get; init; }

    /// <summary>Incoming requests accepted per second and link.</summary>
    public required int RequestsPerSecond { get; init; }

    /// <summary>The burst size for incoming requests per link.</summary>
    public required int RequestBurst { get; init; }

    /// <summary>The maximum number of keys watched by this application, and by other members in each shard.</summary>
    public required int Watches { get; init; }

    /// <summary>The maximum number of watchers that a holder notifies per key. Others see changes when they renew their watch.</summary>
    public required int Watchers { get; init; }

    /// <summary>How long holders send change notifications before a watch must be renewed.</summary>
    public required TimeSpan WatchLease { get; init; }

    /// <summary>The maximum size of a value, in bytes.</summary>
    public required long ValueBytes { get; init; }

    /// <summary>The capacity limits of one shard.</summary>
    public required StoreBounds Store { get; init; }

    /// <summary>The durability level of acknowledged writes on disk.</summary>
    public required DiskSync Sync { get; init; }

    /// <summary>How large the file in the state directory may become.</summary>
    public required long FileBytes { get; init; }

    internal static DhtSettings Read(SettingsReader read)
    {
        int shards = read.Count("dht.shards", 1, 1024);
        if (!System.Numerics.BitOperations.IsPow2(shards))
            throw new Akka.Configuration.ConfigurationException($"peerpigeon.dht.shards ({shards}) must be a power of two");
        var settings = new DhtSettings
        {
            Shards = shards,
            Lookup = new(
                read.Count("dht.lookup.alpha", 1, 16), read.Count("dht.lookup.width", Replicas, 16), read.Count("dht.lookup.most-asked", 8, 1000)),
            RequestTimeout = read.Time("dht.request.timeout"),
            Tries = read.Count("dht.request.tries", 1, 5),
            Unreachable = read.Time("dht.request.unreachable"),
            Requests = read.Count("dht.request.at-once", RequestWindow.Least, 65_536),
            LookupTimeout = read.Time("dht.lookup.timeout"),
            Lookups = read.Count("dht.lookup.at-once", 1, 65_536),
            NeighbourQueries = read.Count("dht.neighbour-queries", 1, 1024),
            Settle = read.Time("dht.replication.settle"),
            CheckInterval = read.Time("dht.replication.check-interval"),
            Believed = read.Time("dht.replication.believed"),
            Republish = read.Time("dht.replication.republish"),
            Transfers = read.Count("dht.replication.transfers", 1, 256),
            TransferRate = read.Size("dht.replication.bytes-per-second", 4096, 1L << 30),
            BatchBytes = read.Size("dht.replication.batch-bytes", 1024, 128 * 1024),
            RequestsPerSecond = read.Count("dht.requests.per-second", 1, 1_000_000),
            RequestBurst = read.Count("dht.requests.burst", 1, 1_000_000),
            Watches = read.Count("dht.watches", 1, 1_000_000),
            Watchers = read.Count("dht.watchers", 1, 10_000),
            WatchLease = read.Time("dht.watch-lease"),
            ValueBytes = read.Size("dht.value-bytes", 1024, 128 * 1024),
            Sync = read.OneOf<DiskSync>("dht.store.sync"),
            FileBytes = read.Size("dht.store.file-bytes", 65_536, 1L << 40),
            Store = new(read.Count("dht.store.records", 16, 100_000_000) / shards, read.Size("dht.store.bytes", 1 << 20, 1L << 40) / shards),
        };
        SettingsReader.AtLeast("dht.replication.believed", settings.Believed, "dht.replication.check-interval", settings.CheckInterval);
        SettingsReader.AtLeast("dht.lookup.timeout", settings.LookupTimeout, "dht.request.timeout", settings.RequestTimeout);
        return settings;
    }
}
