using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Identifies one version of a record, so that peers can check whether they hold it.</summary>
/// <param name="Key">The stored key.</param>
/// <param name="Position">The key's position on the ring.</param>
/// <param name="Timestamp">The record's timestamp.</param>
/// <param name="Publisher">The record's publisher.</param>
/// <param name="Mark">The fingerprint of content and proof.</param>
internal sealed record RecordVersion(string Key, RingPosition Position, long Timestamp, PeerId Publisher, UInt128 Mark);

/// <summary>The replication work for the records of one shard.</summary>
/// <param name="Tell">For each member, the versions it should hold but has not acknowledged.</param>
/// <param name="Drop">Keys to remove locally: this peer is not responsible for them, and all responsible members hold them.</param>
internal sealed record ReplicationPlan(ImmutableSortedDictionary<PeerId, ImmutableArray<RecordVersion>> Tell, ImmutableArray<string> Drop);

/// <summary>Tracks which members have acknowledged which records, and plans which versions to offer to which members.</summary>
/// <remarks>
/// An acknowledgement stays valid for a while, so there is no traffic while nothing changes. Members that have left or are no longer responsible are
/// forgotten, and get a new offer when they return. A record for which this peer is neither replica nor publisher is dropped only after every
/// responsible member has acknowledged it.
/// </remarks>
internal sealed class Replication
{
    private readonly int _replicas;
    private readonly TimeSpan _ackLifetime;
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Creates a tracker with no acknowledgements.</summary>
    /// <param name="replicas">The number of members responsible for each key.</param>
    /// <param name="believed">How long an acknowledgement stays valid.</param>
    public Replication(int replicas, TimeSpan believed)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(replicas, 1);
        _replicas = replicas;
        _ackLifetime = believed;
    }

    /// <summary>Computes which versions to offer and which records to drop now.</summary>
    /// <param name="records">Every record of the shard.</param>
    /// <param name="holders">The known members that store records.</param>
    /// <param name="now">The time.</param>
    public ReplicationPlan Plan(IEnumerable<RecordVersion> records, Holders holders, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(records);
        ArgumentNullException.ThrowIfNull(holders);
        var tell = new SortedDictionary<PeerId, ImmutableArray<RecordVersion>.Builder>();
        ImmutableArray<string>.Builder drop = ImmutableArray.CreateBuilder<string>();
        foreach (RecordVersion record in records)
        {
            ImmutableArray<PeerId> responsible = holders.Responsible(record.Position, _replicas, record.Publisher);
            Entry entry = FindOrAdd(record);
            entry.RetainOnly(responsible);
            bool isResponsible = record.Publisher.SameBytes(holders.Self) || responsible.Any(holders.Self.SameBytes);
            var missing = 0;
            foreach (PeerId peer in responsible)
            {
                if (peer.SameBytes(holders.Self) || entry.IsHeldBy(peer, now - _ackLifetime, countsOffers: isResponsible))
                    continue;
                missing++;
                if (!tell.TryGetValue(peer, out ImmutableArray<RecordVersion>.Builder? versions))
                    tell[peer] = versions = ImmutableArray.CreateBuilder<RecordVersion>();
                versions.Add(record);
            }

            if (!isResponsible && missing == 0 && responsible.Length == _replicas)
                drop.Add(record.Key);
        }

        return new(tell.ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.DrainToImmutable()), drop.DrainToImmutable());
    }

    /// <summary>Records that a member holds this version or a newer one.</summary>
    public void Held(PeerId peer, RecordVersion record, MonotonicTime now) => FindOrAdd(record).Add(peer, now, isOffer: false);

    /// <summary>Records that a member has sent or offered this version. That saves an offer to it, but does not allow dropping the record.</summary>
    /// <remarks>The member may be repairing the record as a reader, may not have it on its disk, or may be handing it over itself.</remarks>
    internal void Offered(PeerId peer, RecordVersion record, MonotonicTime now) => FindOrAdd(record).Add(peer, now, isOffer: true);

    /// <summary>Discards the acknowledgements of a member that restarted and may have lost its records.</summary>
    public void Forget(PeerId peer)
    {
        foreach (Entry entry in _entries.Values)
            entry.Remove(peer);
    }

    /// <summary>Stops tracking a record that is no longer stored here.</summary>
    public void Remove(string key) => _entries.Remove(key);

    private Entry FindOrAdd(RecordVersion record)
    {
        if (!_entries.TryGetValue(record.Key, out Entry? entry) || entry.Mark != record.Mark)
            _entries[record.Key] = entry = new(record.Mark);
        return entry;
    }

    // The acknowledgements of one record. There are only a few, so a list is smallest and fastest.
    private sealed class Entry(UInt128 mark)
    {
        private readonly List<(PeerId Peer, bool IsOffer, MonotonicTime At)> _acknowledged = [];

        public UInt128 Mark => mark;

        public bool IsHeldBy(PeerId peer, MonotonicTime since, bool countsOffers) =>
            IndexOf(peer) is >= 0 and var index && _acknowledged[index].At >= since && (countsOffers || !_acknowledged[index].IsOffer);

        public void Add(PeerId peer, MonotonicTime now, bool isOffer)
        {
            Remove(peer);
            _acknowledged.Add((peer, isOffer, now));
        }

        public void Remove(PeerId peer)
        {
            if (IndexOf(peer) is >= 0 and var index)
                _acknowledged.RemoveAt(index);
        }

        // Keeping only the responsible members bounds the size of the list.
        public void RetainOnly(ImmutableArray<PeerId> responsible) => _acknowledged.RemoveAll(holder => !responsible.Contains(holder.Peer));

        private int IndexOf(PeerId peer)
        {
            for (var i = 0; i < _acknowledged.Count; i++)
            {
                if (_acknowledged[i].Peer == peer)
                    return i;
            }

            return -1;
        }
    }
}
