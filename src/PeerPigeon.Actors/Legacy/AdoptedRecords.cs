using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Adopts records from legacy peers: stores them locally and replicates them to native members.</summary>
internal sealed class AdoptedRecords(DhtCounters counters, DhtShards shards, RecordSpreading spreading)
{
    /// <summary>Stores a record locally and sends it to its holders.</summary>
    /// <param name="lookup">A completed lookup of its key.</param>
    public void Adopt(DhtRecord record, Lookup lookup) => shards.Write(record, holder: null, written =>
    {
        if (written.Verdict != RecordVerdict.Accept)
            return;
        counters.CountAdopted();
        spreading.Spread(record, lookup, static _ => { });
    });
}
