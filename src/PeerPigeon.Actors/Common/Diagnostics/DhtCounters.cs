using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>The DHT counters of one mesh, summed over its networks since it started. Thread-safe.</summary>
internal sealed class DhtCounters
{
    private readonly long[] _refused = new long[Enum.GetValues<RecordVerdict>().Length];
    private long _held;
    private int _shardsShortOfMemory;
    private long _lookups;
    private long _hops;
    private long _requests;
    private long _repaired;
    private long _replicated;
    private long _handedOver;
    private long _adopted;
    private long _legacyQueries;
    private long _deferred;
    private long _bytes;
    private long _written;
    private long _read;
    private long _readNothing;
    private long _commandsRefused;
    private readonly long[] _legacyOutcomes = new long[3];
    private long[]? _shards;

    /// <summary>Records held now.</summary>
    public long Held => Interlocked.Read(ref _held);

    /// <summary>Completed lookups.</summary>
    public long Lookups => Interlocked.Read(ref _lookups);

    /// <summary>The total hops of all lookups.</summary>
    public long LookupHops => Interlocked.Read(ref _hops);

    /// <summary>The total number of members that lookups queried.</summary>
    public long LookupRequests => Interlocked.Read(ref _requests);

    /// <summary>Records sent because a lookup showed that a holder lacked them.</summary>
    public long Repaired => Interlocked.Read(ref _repaired);

    /// <summary>Records that other holders took after a digest.</summary>
    public long Replicated => Interlocked.Read(ref _replicated);

    /// <summary>Records dropped locally because their responsible holders have them.</summary>
    public long HandedOver => Interlocked.Read(ref _handedOver);

    /// <summary>Records adopted from legacy neighbours.</summary>
    public long Adopted => Interlocked.Read(ref _adopted);

    /// <summary>Lookups that found nothing with native members, so that legacy neighbours were asked.</summary>
    public long NeighboursAsked => Interlocked.Read(ref _legacyQueries);

    /// <summary>Requests that were queued because the concurrency limit was reached.</summary>
    public long PutOff => Interlocked.Read(ref _deferred);

    /// <summary>Bytes of requests and responses sent, excluding the enclosing frames.</summary>
    public long BytesSent => Interlocked.Read(ref _bytes);

    /// <summary>Records refused for this reason.</summary>
    public long Refused(RecordVerdict verdict) => Interlocked.Read(ref _refused[(int)verdict]);

    internal void Refuse(RecordVerdict verdict)
    {
        Interlocked.Increment(ref _refused[(int)verdict]);
    }

    /// <summary>Records held now by each shard, in all networks; empty before the first shard has started.</summary>
    public ImmutableArray<long> HeldByShard => Volatile.Read(ref _shards) is { } shards ? [.. shards] : [];

    internal void AddHeld(int more, int shard, int shards)
    {
        Interlocked.Add(ref _held, more);
        long[] all = Volatile.Read(ref _shards) ?? Interlocked.CompareExchange(ref _shards, new long[shards], null) ?? _shards;
        Interlocked.Add(ref all[shard], more);
    }

    internal void CountLookup(int hops, int asked, TimeSpan took)
    {
        Interlocked.Increment(ref _lookups);
        Interlocked.Add(ref _hops, hops);
        Interlocked.Add(ref _requests, asked);
        MeshHistograms.LookupDuration.Record(took.TotalSeconds);
        MeshHistograms.LookupHops.Record(hops);
    }

    /// <summary>Puts and deletions of the application that were carried out.</summary>
    public long Written => Interlocked.Read(ref _written);

    /// <summary>Gets of the application that were answered, with a value or with none.</summary>
    public long Read => Interlocked.Read(ref _read);

    /// <summary>Gets that found no value.</summary>
    public long ReadNothing => Interlocked.Read(ref _readNothing);

    /// <summary>Puts, gets and deletions of the application that failed.</summary>
    public long CommandsRefused => Interlocked.Read(ref _commandsRefused);

    /// <summary>Queries to legacy neighbours by outcome: 0 found, 1 not found, 2 some neighbour timed out.</summary>
    internal long LegacyOutcomes(int outcome) => Interlocked.Read(ref _legacyOutcomes[outcome]);

    internal void CountWritten() => Interlocked.Increment(ref _written);

    internal void CountRead(bool isFound)
    {
        Interlocked.Increment(ref _read);
        if (!isFound)
            Interlocked.Increment(ref _readNothing);
    }

    internal void CountRefusedCommand() => Interlocked.Increment(ref _commandsRefused);

    internal void CountRepaired()
    {
        Interlocked.Increment(ref _repaired);
    }

    internal void CountReplicated(int records)
    {
        Interlocked.Add(ref _replicated, records);
    }

    internal void CountHandedOver()
    {
        Interlocked.Increment(ref _handedOver);
    }

    internal void CountAskedLegacy(bool found, bool allAnswered)
    {
        Interlocked.Increment(ref _legacyQueries);
        Interlocked.Increment(ref _legacyOutcomes[found ? 0 : allAnswered ? 1 : 2]);
    }

    /// <summary>The number of shards that nearly fill their share of the memory budget.</summary>
    internal int ShardsShortOfMemory => Volatile.Read(ref _shardsShortOfMemory);

    internal void AddShardsShortOfMemory(int more) => Interlocked.Add(ref _shardsShortOfMemory, more);

    internal void CountDeferred() => Interlocked.Increment(ref _deferred);

    internal void CountAdopted() => Interlocked.Increment(ref _adopted);

    internal void CountBytes(int bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
    }
}
