using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Records.DhtShardProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>The open store of a <see cref="DhtShardActor"/>, with the state that is kept for its records. Reads see only valid records.</summary>
internal sealed class ShardRecords
{
    private readonly NetworkName _network;
    private readonly ShardUsage _usage;

    public ShardRecords(MeshContext mesh, NetworkName network, IRecordStore store, ShardUsage usage, IActorContext shard)
    {
        _network = network;
        _usage = usage;
        Mesh = mesh;
        Store = store;
        Dht = shard.Parent;
        Clock = mesh.ClockOf(shard);
        Commits = new(store, shard.Self, Dht);
        Erasure = new(mesh, store, Clock);
        Replication = new(DhtSettings.Replicas, mesh.Settings.Dht.Believed);
        Watchers = new(mesh.Settings.Dht, mesh.Counters);
    }

    public MeshContext Mesh { get; }

    public IRecordStore Store { get; }

    /// <summary>The <see cref="DhtActor"/>.</summary>
    public IActorRef Dht { get; }

    public IMeshClock Clock { get; }

    public ShardCommits Commits { get; }

    public RecordErasure Erasure { get; }

    /// <summary>Which members are known to hold which records.</summary>
    public Replication Replication { get; }

    public KeyWatchers Watchers { get; }

    /// <summary>The record of a key, unless it has expired or is damaged or hidden.</summary>
    public ProvenRecord? Find(DhtKey key) => Find(key, Clock.UtcNow);

    /// <inheritdoc cref="Find(DhtKey)" />
    public ProvenRecord? Find(DhtKey key, DateTimeOffset now)
    {
        ProvenRecord? held = FindIntact(key, now);
        return held is null || IsHidden(held) ? null : held;
    }

    /// <summary>The record of a key, even if it is hidden. A damaged one is removed and reported.</summary>
    /// <remarks>
    /// A row has no checksum, so a damaged value would be returned as verified, and its publisher would sign it again in a renewal. The signature is
    /// checked on first use, because checking all of them would delay the start.
    /// </remarks>
    public ProvenRecord? FindIntact(DhtKey key, DateTimeOffset now)
    {
        ProvenRecord? held = Store.Get(key, now);
        if (held is not { NeedsCheck: true })
            return held;
        if (Mesh.Ports.Verifier.Prove(held.Record).Level != ProofLevel.Forged)
        {
            held.NeedsCheck = false;
            return held;
        }

        Remove(key);
        CountUsage();
        Commits.Flush();
        Dht.Tell(new Damaged(key));
        return null;
    }

    /// <summary>Whether the roster has removed the publisher, or forbids its records. They are kept, because the policy may be corrected.</summary>
    /// <remarks>An unknown publisher's record stays visible, because the roster may be incomplete.</remarks>
    public bool IsHidden(ProvenRecord held)
    {
        if (Mesh.ManagedIn(_network)?.Roster is not { } roster)
            return false;
        PeerId publisher = held.Record.Publisher;
        return roster.RemovalOf(publisher) is not null || roster.Find(publisher)?.Allows(Permission.Use, PolicyFeatures.Records) == false;
    }

    /// <summary>False for a record that is only on disk, because the file has more records than fit in memory.</summary>
    public bool IsLoaded(ProvenRecord held) => Store is not PartlyLoadedRecordStore partly || partly.IsLoaded(held.Record.Key);

    public void Remove(DhtKey key)
    {
        Store.Remove(key);
        Replication.Remove(key.Stored);
    }

    public void CountUsage() => _usage.Count(Store);
}
