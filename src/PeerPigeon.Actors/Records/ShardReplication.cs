using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using static PeerPigeon.Actors.Records.DhtShardProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Finds the members that lack a shard's records, and hands over the records that now belong to other members.</summary>
internal sealed class ShardReplication(ShardRecords records)
{
    // The maximum number of changed records that are replicated early; the rest wait for the next full scan.
    private const int MaxRecentlyChanged = 4096;

    private readonly MeshContext _mesh = records.Mesh;
    private readonly IMeshClock _clock = records.Clock;
    private readonly List<DhtKey> _recentlyChanged = [];

    public void OnChanged(DhtKey key)
    {
        if (_recentlyChanged.Count < MaxRecentlyChanged)
            _recentlyChanged.Add(key);
    }

    /// <summary>A member has offered a record, and so need not be sent it.</summary>
    public void OnOffered(PeerId holder, ProvenRecord held)
    {
        // Tracking the holders of records that are not loaded would take the memory that leaving them on disk saves.
        if (records.IsLoaded(held))
            records.Replication.Offered(holder, DhtShards.VersionOf(held), _clock.Now);
    }

    public void OnHeldBy(HeldBy held)
    {
        foreach (RecordVersion version in held.Versions)
            records.Replication.Held(held.Peer, version, _clock.Now);
    }

    public Compared Compare(Compare compare)
    {
        ProvenRecord? held = records.Find(compare.Key);
        if (held is null)
            return new(compare.Number, IsHeld: false, Better: null);
        bool isSame = held.Mark == compare.Entry.Mark;
        bool isBetter = !isSame && IsNewer(held.Record, compare.Entry);
        if (isSame)
            OnOffered(compare.Holder, held);

        // The member may drop its copy on this answer. Without a confirmation it sends the record, and the reply to that waits for the commit.
        bool isHeld = (isSame || isBetter) && records.Commits.IsDurable(compare.Key);
        return new(compare.Number, isHeld, isBetter ? held : null);
    }

    /// <summary>Replicates the records that have changed since the last scan.</summary>
    public void ScanChanged(Holders holders) => Replicate(TakeChanged(_clock.UtcNow), holders);

    /// <summary>Replicates all records, erases the expired ones, and reports those of this peer that need a renewal.</summary>
    public void ScanAll(Holders holders)
    {
        DateTimeOffset now = _clock.UtcNow;
        long unixTime = now.ToUnixTimeMilliseconds();
        TakeChanged(now);
        IEnumerable<ProvenRecord> unloaded = (records.Store as PartlyLoadedRecordStore)?.ScanNextPage(records.Erasure.ErasableBefore) ?? [];
        IReadOnlyList<ProvenRecord> loaded = records.Store.Records();
        DhtRecord[] expired = [.. loaded.Select(held => held.Record).Where(record => record.Expires <= unixTime)];
        foreach (DhtRecord record in expired)
            records.Replication.Remove(record.StoredKey);
        records.Erasure.Erase(expired);

        ProvenRecord[] live = [.. loaded.Where(IsLive)];
        Replicate(live, holders);
        foreach (ProvenRecord due in live.Concat(unloaded.Where(IsLive)).Where(held => IsDueForRenewal(held, unixTime)))
            records.Dht.Tell(new IsDue(due));
        records.Watchers.Sweep(_clock.Now);
        records.Commits.Flush();

        bool IsLive(ProvenRecord held) => held.Record.Expires > unixTime && !records.IsHidden(held);
    }

    private static bool IsNewer(DhtRecord held, RecordEntry other) =>
        !held.Key.IsFrozen && (held.Timestamp, held.Publisher).CompareTo((other.Timestamp, other.Publisher)) > 0;

    private ProvenRecord[] TakeChanged(DateTimeOffset now)
    {
        ProvenRecord[] changed = [.. _recentlyChanged.Select(key => records.Find(key, now)).OfType<ProvenRecord>().Where(records.IsLoaded)];
        _recentlyChanged.Clear();
        return changed;
    }

    private void Replicate(ProvenRecord[] scanned, Holders holders)
    {
        ReplicationPlan plan = records.Replication.Plan(scanned.Select(DhtShards.VersionOf), holders, _clock.Now);
        SortedSet<string> handedOver = new(plan.Drop, StringComparer.Ordinal);
        foreach (ProvenRecord held in scanned.Where(held => handedOver.Contains(held.Record.StoredKey)))
        {
            records.Remove(held.Record.Key);
            _mesh.Counters.Dht.CountHandedOver();
        }

        records.CountUsage();
        if (handedOver.Count > 0)
            records.Commits.Flush();
        if (!plan.Tell.IsEmpty)
            records.Dht.Tell(new Lacking(plan.Tell));
    }

    private bool IsDueForRenewal(ProvenRecord held, long unixTime)
    {
        bool isRenewable = !held.Record.IsTombstone && OwnRecords.IsKeptAlive(_mesh, held);
        return isRenewable && unixTime - held.Record.Timestamp >= _mesh.Settings.Dht.Republish.TotalMilliseconds;
    }
}
