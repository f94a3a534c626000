using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Records;

/// <summary>A shard's share of the mesh's gauges: the records that it holds, and whether it is short of memory.</summary>
internal sealed class ShardUsage(MeshContext mesh, int slice)
{
    private const double NearlyFull = 0.8;

    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private int _held;
    private long _bytes;
    private bool _isShortOfMemory;

    public void Count(IRecordStore store)
    {
        mesh.Counters.Dht.AddHeld(store.Count - _held, slice, _settings.Shards);
        _held = store.Count;
        mesh.Ports.Memory?.Add(MemoryUse.Records, store.Bytes - _bytes);
        _bytes = store.Bytes;

        bool isShortOfMemory = mesh.Settings.Memory.LimitsRecords && store.Bytes >= _settings.Store.MaxBytes * NearlyFull;
        if (isShortOfMemory == _isShortOfMemory)
            return;
        _isShortOfMemory = isShortOfMemory;
        mesh.Counters.Dht.AddShardsShortOfMemory(isShortOfMemory ? 1 : -1);
        mesh.Monitor?.Tell(new MonitorProtocol.Review());
    }

    /// <summary>Takes the share out of the gauges, because the shard has stopped.</summary>
    public void Clear()
    {
        mesh.Counters.Dht.AddHeld(-_held, slice, _settings.Shards);
        mesh.Ports.Memory?.Add(MemoryUse.Records, -_bytes);
        if (_isShortOfMemory)
            mesh.Counters.Dht.AddShardsShortOfMemory(-1);
    }
}
