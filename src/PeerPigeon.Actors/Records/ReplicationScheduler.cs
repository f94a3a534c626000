using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Schedules the shards' scans for missing replicas: after holders change, after records change, and periodically.</summary>
internal sealed class ReplicationScheduler
{
    private readonly MeshContext _mesh;
    private readonly DhtMembers _members;
    private readonly DhtShards _shards;
    private readonly DhtBatcher _batcher;
    private readonly Random _random;
    private readonly IActorClock _clock;
    private readonly TimeSpan _settle;
    private bool _mayHaveLostRecords;

    /// <summary>Subscribes to changes of the holders.</summary>
    /// <param name="members">Provides the holders.</param>
    /// <param name="shards">Run the scans.</param>
    /// <param name="batcher">Notifies other members when we may have lost records.</param>
    /// <param name="random">Adds jitter, so that members do not scan at the same time.</param>
    public ReplicationScheduler(MeshContext mesh, DhtMembers members, DhtShards shards, DhtBatcher batcher, Random random, IActorClock clock)
    {
        _mesh = mesh;
        _members = members;
        _shards = shards;
        _batcher = batcher;
        _random = random;
        _clock = clock;
        _settle = mesh.Settings.Dht.Settle;
        members.HoldersChanged += ScheduleScan;
        members.MemberStarted += OnMemberStarted;
    }

    /// <summary>Starts the periodic scan.</summary>
    public void Begin()
    {
        TimeSpan interval = _mesh.Settings.Dht.CheckInterval;
        _clock.Once("check", interval * (0.5 + _random.NextDouble()), () =>
        {
            ScanAll();
            _clock.Every("check", interval, ScanAll);
        });
    }

    /// <summary>Schedules a scan of changed records. The delay is long, because the writer usually replicates a record itself.</summary>
    public void OnRecordChanged()
    {
        if (!_clock.IsRunning("scan-changed"))
            _clock.Once(
                "scan-changed", _settle * (5 + (5 * _random.NextDouble())), () => _shards.Scan(_members.Holders, changedOnly: true));
    }

    /// <summary>Handles a member that restarted and may have lost its records.</summary>
    public void OnPeerRestarted(PeerId peer)
    {
        _shards.OnPeerRestarted(peer);
        ScheduleScan();
    }

    /// <summary>Notes that a local fault may have lost records. Other holders are notified as soon as any are known.</summary>
    public void OnFault() => _mayHaveLostRecords = true;

    /// <summary>Sends a pending loss notification once the membership reports other holders.</summary>
    public void OnMembers()
    {
        if (!_mayHaveLostRecords || _members.Holders.Count == 0)
            return;
        _mayHaveLostRecords = false;
        AnnounceRecordLoss();
    }

    /// <summary>Notifies nearby members that we may have lost our records. They notice a join by themselves, but not a local fault.</summary>
    public void AnnounceRecordLoss()
    {
        foreach (PeerId peer in _members.Holders.NearestOthers(RingPosition.OfPeer(_mesh.Self), 2 * DhtSettings.Replicas, _mesh.Self))
            _batcher.Tell(peer, new RecordMessage.Digest(0, []));
    }

    private void OnMemberStarted(PeerId peer)
    {
        if (!_shards.IsEmpty)
            OnPeerRestarted(peer);
    }

    private void ScanAll() => _shards.Scan(_members.Holders, changedOnly: false);

    private void ScheduleScan()
    {
        if (!_clock.IsRunning("scan-all"))
            _clock.Once("scan-all", _settle * (1 + _random.NextDouble()), ScanAll);
    }
}
