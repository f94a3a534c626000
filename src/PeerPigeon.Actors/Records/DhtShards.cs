using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Records.DhtShardProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Routes operations on local records to the shard actor for the key's slice, and starts shards on demand.</summary>
/// <remarks>An in-memory shard that was never written to is empty, so reads do not start it.</remarks>
/// <param name="slices">Slices of the key space.</param>
/// <param name="start">Starts the actor of a slice.</param>
internal sealed class DhtShards(int slices, Func<int, IActorRef> start)
{
    private readonly IActorRef?[] _started = new IActorRef?[slices];
    private readonly Dictionary<long, (IActorRef Shard, Action<Reply> Then, bool IsOwnWrite)> _pending = [];
    private long _requests;

    /// <summary>Returns the metadata that identifies a version of a record.</summary>
    public static RecordVersion VersionOf(ProvenRecord held) =>
        new(held.Record.StoredKey, held.Record.Key.Position, held.Record.Timestamp, held.Record.Publisher, held.Mark);

    /// <summary>Whether no shard has started, so no records are stored here.</summary>
    public bool IsEmpty => Array.TrueForAll(_started, static shard => shard is null);

    /// <summary>Starts all shards. This is needed when the store may contain records from an earlier run.</summary>
    public void StartAll()
    {
        for (var slice = 0; slice < slices; slice++)
            Of(slice);
    }

    /// <summary>Removes a terminated shard; the next write starts it again.</summary>
    /// <returns>Its slice.</returns>
    public int Remove(IActorRef shard)
    {
        int slice = Array.IndexOf(_started, shard);
        _started[slice] = null;
        Abandon(shard, lastRequest: long.MaxValue);
        return slice;
    }

    /// <summary>Runs the continuation of a request. The shard is checked because numbers start over when the DHT restarts.</summary>
    public void OnReply(Reply reply, IActorRef shard)
    {
        if (_pending.TryGetValue(reply.Number, out var pending) && pending.Shard.Equals(shard) && _pending.Remove(reply.Number))
            pending.Then(reply);
    }

    /// <summary>Forgets the requests that a failed shard will not answer.</summary>
    /// <remarks>This peer's own writes have no deadline, so they fail now. Other operations time out.</remarks>
    public void Abandon(IActorRef shard, long lastRequest)
    {
        foreach (long number in _pending.Where(pair => pair.Key <= lastRequest && pair.Value.Shard.Equals(shard)).Select(pair => pair.Key).ToArray())
        {
            if (_pending.Remove(number, out var pending) && pending.IsOwnWrite)
                pending.Then(new Written(number, RecordVerdict.Full, Held: null));
        }
    }

    public void Read(DhtKey key, Action<ProvenRecord?> then)
    {
        if (Find(key.Position) is { } shard)
            Ask<ReadDone>(shard, new Read(key), reply => then(reply.Record));
        else
            then(null);
    }

    /// <summary>Reads the given records, skipping any that are no longer stored.</summary>
    public void ReadAll(ImmutableArray<RecordVersion> versions, Action<List<ProvenRecord>> then)
    {
        var records = new List<ProvenRecord>();
        int left = versions.Length;
        if (left == 0)
            then(records);
        foreach (RecordVersion version in versions)
        {
            if (DhtKey.TryParse(version.Key, out DhtKey? key, out _))
                Read(key, Take);
            else
                Take(null);
        }

        void Take(ProvenRecord? held)
        {
            if (held is not null)
                records.Add(held);
            left--;
            if (left == 0)
                then(records);
        }
    }

    /// <summary>Validates a record and stores it if it wins over the current one.</summary>
    /// <param name="record">The unvalidated record.</param>
    /// <param name="holder">A member that already has the record and need not be sent it.</param>
    /// <param name="then">Called once the record is durable or rejected.</param>
    public void Write(DhtRecord record, PeerId? holder, Action<Written> then) =>
        Ask(Of(SliceOf(record.Key.Position)), new Write(record, holder), then);

    /// <summary>Writes a record that this peer has just created, without verifying its signature.</summary>
    public void WriteOwn(DhtRecord record, RecordProof proof, Action<Written> then) =>
        Ask(Of(SliceOf(record.Key.Position)), new Write(record, Holder: null) { Proof = proof }, then);

    /// <summary>Compares another member's records with the local ones.</summary>
    public void Compare(DhtKey key, RecordEntry entry, PeerId holder, Action<Compared> then)
    {
        if (Find(key.Position) is { } shard)
            Ask(shard, new Compare(key, entry, holder), then);
        else
            then(new Compared(Number: 0, IsHeld: false, Better: null));
    }

    /// <summary>Registers a member for change notifications on a key until the given time.</summary>
    public void Watch(PeerId peer, DhtKey key, MonotonicTime until) => Of(SliceOf(key.Position)).Tell(new Watch(peer, key, until));

    /// <summary>Has each shard scan its records for missing replicas, records to hand over and expired records.</summary>
    public void Scan(Holders holders, bool changedOnly)
    {
        foreach (IActorRef? shard in _started)
            shard?.Tell(new Scan(holders, changedOnly));
    }

    /// <summary>Forgets which records a member holds, because it may have lost them.</summary>
    public void OnPeerRestarted(PeerId peer)
    {
        foreach (IActorRef? shard in _started)
            shard?.Tell(new PeerRestarted(peer));
    }

    /// <summary>Notes that a member accepted one of our records.</summary>
    public void OnHeldBy(PeerId peer, DhtRecord record) =>
        OnHeldBy(peer, new ProvenRecord(record, record.Signature is null ? RecordProof.Unsigned : new(ProofLevel.Verified, record.Publisher)));

    /// <summary>Notes that a member accepted a locally stored record.</summary>
    public void OnHeldBy(PeerId peer, ProvenRecord held) => Find(held.Record.Key.Position)?.Tell(new HeldBy(peer, [VersionOf(held)]));

    /// <summary>A member holds these versions, or newer ones.</summary>
    public void OnHeldBy(PeerId peer, ImmutableArray<RecordVersion> versions)
    {
        foreach (IGrouping<int, RecordVersion> slice in versions.GroupBy(version => SliceOf(version.Position)))
            _started[slice.Key]?.Tell(new HeldBy(peer, [.. slice]));
    }

    private void Ask<TReply>(IActorRef shard, Request request, Action<TReply> then) where TReply : Reply
    {
        _pending[++_requests] = (shard, reply => then((TReply)reply), request is Write { Proof: not null });
        shard.Tell(request with { Number = _requests });
    }

    private int SliceOf(RingPosition position) => position.Slice(slices);

    private IActorRef? Find(RingPosition position) => _started[SliceOf(position)];

    private IActorRef Of(int slice) => _started[slice] ??= start(slice);
}
