using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Records.DhtShardProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Validates and stores the records that are written to a shard, and reports each change to the members that watch its key.</summary>
internal sealed class ShardWrites(ShardRecords records, ShardReplication replication)
{
    private readonly MeshContext _mesh = records.Mesh;
    private readonly IMeshClock _clock = records.Clock;

    public void Watch(Watch watch) => records.Watchers.Watch(watch.Key.Stored, watch.Peer, watch.Until, _clock.Now);

    public void Write(Write write)
    {
        DateTimeOffset now = _clock.UtcNow;
        DhtKey key = write.Record.Key;
        ProvenRecord? before = records.FindIntact(key, now);
        ProvenRecord incoming = Prove(write, before);

        // Other members refuse a hidden record, so it must not win over a later write of its key.
        if (before is not null && records.IsHidden(before) && incoming.Proof.Level == ProofLevel.Verified)
            records.Store.Remove(before.Record.Key);
        bool exceedsHeap = before is null && _mesh.Ports.Heap?.Admits(write.Record.Value.Utf8.Length) == false;
        RecordVerdict verdict = exceedsHeap || !FitsInMemory(incoming, before) ? RecordVerdict.Full : Put(incoming, now);
        Written reply = new(write.Number, verdict, records.Find(key, now));
        if (!verdict.IsHeld())
        {
            Refuse(reply);
            return;
        }

        if (verdict == RecordVerdict.Accept)
            OnChanged(key, incoming);
        if (write.Holder is { } holder && reply.Held is { } held)
            replication.OnOffered(holder, held);
        records.Commits.Add(reply);
    }

    // Signature verification dominates the cost of a write, so skip it if the identical record is already stored.
    private ProvenRecord Prove(Write write, ProvenRecord? held)
    {
        DhtRecord record = write.Record;
        if (write.Proof is { } proof)
            return new(record, proof);
        if (held is not null && held.Record.Fingerprint == record.Fingerprint && held.Record.Signature == record.Signature)
            return held;
        return new(record, _mesh.Ports.Verifier.Prove(record));
    }

    // A deletion or a renewal does not grow, and a record that loses to the stored one is refused for that reason.
    private bool FitsInMemory(ProvenRecord incoming, ProvenRecord? held)
    {
        if (_mesh.Ports.Memory is not { } memory || incoming.Record.IsTombstone)
            return true;
        if (held is null)
            return memory.Admits(MemoryRecordStore.SizeOf(incoming));
        return RecordOrder.Compare(incoming, held) <= 0 || memory.Admits(MemoryRecordStore.SizeOf(incoming) - MemoryRecordStore.SizeOf(held));
    }

    private RecordVerdict Put(ProvenRecord incoming, DateTimeOffset now)
    {
        RecordVerdict verdict = records.Store.Put(incoming, now);
        if (verdict != RecordVerdict.Full)
            return verdict;
        int erased = records.Erasure.MakeRoomFor(incoming.Record);
        return erased > 0 ? records.Store.Put(incoming, now) : verdict;
    }

    private void OnChanged(DhtKey key, ProvenRecord record)
    {
        records.Commits.OnChanged(key);
        records.CountUsage();
        replication.OnChanged(key);
        records.Dht.Tell(new Changed(record, records.Watchers.Of(record.Record.StoredKey, _clock.Now)));
    }

    private void Refuse(Written reply)
    {
        _mesh.Counters.Dht.Refuse(reply.Verdict);
        records.Dht.Tell(reply);
        if (reply.Verdict == RecordVerdict.Full)
            records.Commits.Flush();      // the store may be full of changes that a failing disk rejected, and the disk may have recovered
    }
}
