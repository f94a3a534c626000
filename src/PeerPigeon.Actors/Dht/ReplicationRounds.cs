using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Schedules the shards' scans for missing replicas: after holders change, after records change, and periodically.</summary>
internal sealed class ReplicationRounds
{
    private readonly MeshContext _mesh;
    private readonly DhtMembers _members;
    private readonly DhtShards _shards;
    private readonly DhtMail _mail;
    private readonly Random _random;
    private readonly IActorClock _clock;
    private readonly TimeSpan _settle;
    private bool _mayHaveLostRecords;

    /// <summary>Subscribes to changes of the holders.</summary>
    /// <param name="mesh">The context of the local mesh.</param>
    /// <param name="members">Provides the holders.</param>
    /// <param name="shards">Run the scans.</param>
    /// <param name="mail">Notifies other members when we may have lost records.</param>
    /// <param name="random">Adds jitter, so that members do not scan at the same time.</param>
    /// <param name="clock">Runs the timers.</param>
    public ReplicationRounds(MeshContext mesh, DhtMembers members, DhtShards shards, DhtMail mail, Random random, IActorClock clock)
    {
        (_mesh, _members, _shards, _mail, _random, _clock, _settle) = (mesh, members, shards, mail, random, clock, mesh.Settings.Dht.Settle);
        members.HoldersChanged += LookSoon;
        members.Begun += OnMemberBegun;
    }

    /// <summary>Starts the periodic scan.</summary>
    public void Begin()
    {
        TimeSpan interval = _mesh.Settings.Dht.CheckInterval;
        _clock.Once("check", interval * (0.5 + _random.NextDouble()), () =>
        {
            LookThroughAll();
            _clock.Every("check", interval, LookThroughAll);
        });
    }

    /// <summary>Schedules a scan of changed records. The delay is long, because the writer usually replicates a record itself.</summary>
    public void OnRecordChanged()
    {
        if (!_clock.IsRunning("look-through-later"))
            _clock.Once(
                "look-through-later", _settle * (5 + (5 * _random.NextDouble())), () => _shards.LookThrough(_members.Holders, changedOnly: true));
    }

    /// <summary>Handles a member that restarted and may have lost its records.</summary>
    public void OnBegunAnew(PeerId peer)
    {
        _shards.OnBegunAnew(peer);
        LookSoon();
    }

    /// <summary>Notes that a local fault may have lost records. Other holders are notified as soon as any are known.</summary>
    public void OnFault() => _mayHaveLostRecords = true;

    /// <summary>Sends a pending loss notification once the membership reports other holders.</summary>
    public void OnMembers()
    {
        if (!_mayHaveLostRecords || _members.Holders.Count == 0)
            return;
        _mayHaveLostRecords = false;
        TellOfLoss();
    }

    /// <summary>Notifies nearby members that we may have lost our records. They notice a join by themselves, but not a local fault.</summary>
    public void TellOfLoss()
    {
        foreach (PeerId peer in _members.Holders.NearestOthers(RingPosition.OfPeer(_mesh.Self), 2 * DhtSettings.Replicas, _mesh.Self))
            _mail.Tell(peer, new RecordMessage.Digest(0, []));
    }

    private void OnMemberBegun(PeerId peer)
    {
        if (!_shards.IsEmpty)
            OnBegunAnew(peer);
    }

    private void LookThroughAll() => _shards.LookThrough(_members.Holders, changedOnly: false);

    private void LookSoon()
    {
        if (!_clock.IsRunning("look-through"))
            _clock.Once("look-through", _settle * (1 + _random.NextDouble()), LookThroughAll);
    }
}
