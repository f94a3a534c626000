using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Validates and stores the records that members send in requests and responses.</summary>
internal sealed class ReceivedRecords(RecordValidator checks, DhtShards shards)
{
    /// <summary>Validates a record and writes it to its shard.</summary>
    /// <param name="json">The encoded record.</param>
    /// <param name="from">The sender, which therefore holds the record.</param>
    /// <param name="originator">The peer to penalize if it is forged.</param>
    /// <param name="then">Receives the result of the write.</param>
    /// <returns>False if the record is malformed or of another network; the callback is then not called.</returns>
    public bool TryTake(RawJson json, PeerId from, PeerId? originator, Action<DhtRecord, DhtShardProtocol.Written> then)
    {
        if (!checks.TryRecord(json, originator, out DhtRecord? record))
            return false;
        shards.Write(record, from, written =>
        {
            checks.OnVerdict(written.Verdict, originator);
            then(record, written);
        });
        return true;
    }

    /// <summary>Stores the records that a member returned as newer than the ones we sent or offered.</summary>
    /// <param name="originator">The peer to penalize if one is forged.</param>
    public void TakeBetter(ImmutableArray<RawJson> records, PeerId from, PeerId? originator)
    {
        foreach (RawJson json in records)
            TryTake(json, from, originator, static (_, _) => { });
    }
}
