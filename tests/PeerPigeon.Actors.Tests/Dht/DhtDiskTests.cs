using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>The DHT on a disk whose writes fail, temporarily or permanently.</summary>
public sealed class DhtDiskTests : IDisposable
{
    private readonly Disk _disk = new();
    private readonly DhtBench _bench;

    public DhtDiskTests() => _bench = new("peerpigeon.dht.shards = 1", _disk);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Failing_disk_logs_a_warning_at_once_and_then_once_a_minute_with_a_count()
    {
        List<string> warnings = _bench.Actors.Warnings();
        for (var i = 0; i < 30; i++)
        {
            Assert.Equal(MeshErrors.StoreFull, _bench.Put($"a{i}", "one").Only<MeshProtocol.Refused>().Code);
            _bench.Advance(1);
        }

        Assert.Contains("1 commits failed: no room", Assert.Single(warnings), StringComparison.Ordinal);
        _bench.Advance(31);
        Assert.Contains("29 commits failed", warnings[1], StringComparison.Ordinal);
        _disk.IsFull = false;
        _bench.Advance(600);
        Assert.Equal(2, warnings.Count);

        _disk.IsFull = true;
        _bench.Put("later", "one");
        Assert.Contains("1 commits failed", warnings[2], StringComparison.Ordinal);
    }

    [Fact]
    public void Recovered_disk_receives_the_queued_writes_without_a_restart()
    {
        FillUp();
        _disk.IsFull = false;
        _bench.Advance(600);
        Assert.Equal(0, _disk.Waiting);
        _bench.Put("b", "one").Only<DhtProtocol.PutDone>();
    }

    [Fact]
    public void Write_is_refused_at_most_once_after_the_disk_has_recovered()
    {
        FillUp();
        _disk.IsFull = false;
        _bench.Put("b", "one");
        _bench.Put("b", "one").Only<DhtProtocol.PutDone>();
    }

    [Fact]
    public void Digest_is_confirmed_only_for_a_record_that_is_on_the_disk()
    {
        PeerId member = VirtualActors.Peer(1);
        _bench.Know(member);
        DhtRecord record = _bench.Record("team:a", "one", member);
        RecordEntry entry = new(record.StoredKey, record.Timestamp, member, new ProvenRecord(record, RecordProof.Unsigned).Mark);
        RecordMessage.Digest digest = new(2, [entry, entry with { Timestamp = entry.Timestamp - 1, Mark = 1 }]);
        Assert.Empty(Answer<RecordMessage.Stored>(new RecordMessage.Store(1, [record.Encode()])).Kept);

        Assert.Empty(Answer<RecordMessage.Lacking>(digest).Kept);

        _disk.IsFull = false;
        _bench.Advance(600);
        Assert.Equal(2, Answer<RecordMessage.Lacking>(digest).Kept.Length);

        T Answer<T>(RecordMessage request)
        {
            _bench.Receive(member, request);
            return _bench.Requests().Select(sent => sent.Message).OfType<T>().Single();
        }
    }

    private void FillUp()
    {
        for (var i = 0; i <= Disk.MostWaiting; i++)
            Assert.Equal(MeshErrors.StoreFull, _bench.Put($"a{i}", "one").Only<MeshProtocol.Refused>().Code);
        Assert.Equal(Disk.MostWaiting, _disk.Waiting);
    }

    /// <summary>A fake disk that queues a bounded number of failed writes until the next attempt.</summary>
    private sealed class Disk : IRecordStorage
    {
        public const int MostWaiting = 40;

        public bool IsFull { get; set; } = true;

        public int Waiting { get; set; }

        public ValueTask<IRecordStore> OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice = 0, int slices = 1) =>
            new(new Store(this, new(rules, bounds, (_, _) => Waiting++)));

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class Store(Disk disk, MemoryRecordStore memory) : IRecordStore
    {
        public int Count => memory.Count;

        public long Bytes => memory.Bytes;

        public RecordVerdict Put(ProvenRecord incoming, DateTimeOffset now) =>
            disk.Waiting < Disk.MostWaiting ? memory.Put(incoming, now) : RecordVerdict.Full;

        public ProvenRecord? Get(DhtKey key, DateTimeOffset now) => memory.Get(key, now);

        public bool Remove(DhtKey key) => memory.Remove(key);

        public IReadOnlyList<ProvenRecord> Records() => memory.Records();

        public int Sweep(DateTimeOffset now) => memory.Sweep(now);

        public ValueTask<string?> CommitAsync()
        {
            if (disk.IsFull && disk.Waiting > 0)
                return new("no room");
            disk.Waiting = 0;
            return new((string?)null);
        }
    }
}
