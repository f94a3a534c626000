using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Records;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.DhtProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The DHT of one network on one mesh: routes keys to shards, runs lookups and serves other peers (docs/internals/dht.md).
/// </summary>
/// <remarks>
/// A <i>record</i> is stored by the members whose ids are closest to its key. Each member divides its records among <i>shards</i>, which are actors.
/// It is a child of its network's actor and never looks up, stores, serves or mentions a key of another network. Lookups and writes continue through
/// callbacks, which run on this actor when a response arrives or a timeout expires.
/// </remarks>
internal sealed class DhtActor : GuardedActor, IWithTimers
{
    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly IActorRef _router;
    private readonly IActorRef? _membership;
    private readonly ILoggingAdapter _log;
    private readonly DhtMembers _members;
    private readonly LostHolders _lost;
    private readonly DhtShards _shards;
    private readonly DhtRequests _requests;
    private readonly DhtLookups _lookups;
    private readonly BackgroundLookups _background;
    private readonly IncomingDhtFrames _frames;
    private readonly MemberRequests _memberRequests;
    private readonly ReplicationScheduler _replication;
    private readonly RecordTransfers _transfers;
    private readonly Renewals _renewals;
    private readonly LegacyQueries _legacyQueries;
    private readonly LegacyRequests _legacyRequests;
    private readonly ApplicationCalls _calls;
    private readonly RecordReads _reads;
    private readonly RecordWrites _writes;
    private readonly WatchedKeys _watched;
    private readonly DiskWarnings _disk;
    private LinkTable _links = LinkTable.Empty;

    /// <summary>Creates the actor with no known members.</summary>
    /// <param name="mesh">The context of the local mesh.</param>
    /// <param name="network">The network whose records it manages.</param>
    /// <param name="router">The network's router.</param>
    /// <param name="members">The network's membership actor; if null, only neighbours are known.</param>
    public DhtActor(MeshContext mesh, NetworkName network, IActorRef router, IActorRef? members)
    {
        _log = mesh.LogOf(Context);
        _mesh = mesh;
        _network = network;
        _router = router;
        _membership = members;
        DhtSettings settings = mesh.Settings.Dht;
        Random random = mesh.Ports.NewRandom();
        var clock = new ActorClock(this, mesh.ClockOf(Context));
        var ticks = new DhtTicks(clock);

        _members = new(mesh.Self, () => _links);
        _lost = new(clock);
        _shards = new(settings.Shards, StartShard);
        var batcher = new DhtBatcher(mesh.Counters.Dht, router, clock);
        var requests = new DhtRequests(mesh, batcher, members, random, clock, ticks);
        _requests = requests;
        var checks = new RecordValidator(mesh, network, clock, scoring: Context.Parent);
        var rateLimiter = new RequestRateLimiter(settings, clock);
        _lookups = new(mesh, _members, _shards, requests, checks, clock, ticks);
        _background = new(settings, _lookups);

        var received = new ReceivedRecords(checks, _shards);
        var spreading = new RecordSpreading(requests, _shards, checks, received);
        var own = new OwnRecords(mesh, _shards);
        _renewals = new(mesh, own, _background, spreading, new RecordRekeying(mesh, network, members, clock), clock);
        _replication = new(mesh, _members, _shards, batcher, random, clock);
        _transfers = new(mesh, _shards, requests, received, clock, ticks);

        var adopted = new AdoptedRecords(mesh.Counters.Dht, _shards, spreading);
        _legacyQueries = new(mesh, () => _links, checks, random, clock, ticks);
        _legacyRequests = new(mesh, checks, rateLimiter, _lookups, _background, adopted, new LegacyRefusals(clock, _log), clock, Self);

        var keys = new RecordKeys(mesh.Ports.Key, network);
        _calls = new(mesh, network);
        _reads = new(settings, _calls, keys, _lookups, _members, _lost, _legacyQueries, adopted, clock, ticks);
        _writes = new(mesh, _calls, keys, _lookups, own, spreading, clock);
        _watched = new(settings, keys, _background, requests, checks, clock, _log);

        _memberRequests = new(settings, _members, _shards, batcher, requests, checks, received, _replication, clock);
        _frames = new(mesh, _members, batcher, rateLimiter, checks, requests, _memberRequests, _watched);
        _disk = new(network, clock, _log);
        ticks.Register(requests, _lookups, _legacyQueries, _reads, _transfers);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Put m: _writes.Put(m, Sender); break;
            case Get m: _reads.Get(m, Sender); break;
            case Delete m: _writes.Delete(m, Sender); break;
            case Subscribe m: _watched.Subscribe(m, Sender); break;
            case Unsubscribe m: _watched.Unsubscribe(m.Watch); break;
            case MembersProtocol.MembersChanged m: OnMembersChanged(m); break;
            case LinkTable m: OnLinks(m); break;
            case SendToLegacyPeers m: _legacyRequests.SendRecord(m.Record, _links.Legacy.Select(link => link.Actor)); break;
            case NeighbourSaid { Message: DhtMessage.Store store } m: _legacyRequests.OnStore(store.Record, m.Peer); break;
            case NeighbourSaid { Message: DhtMessage.Query query } m: _legacyRequests.OnQuery(query, m.Peer, Sender); break;
            case NeighbourSaid { Message: DhtMessage.Response answer } m: _legacyQueries.OnAnswer(answer, m.Peer); break;
            case NetworkRouterProtocol.Heard m: _frames.OnReceived(m); break;
            case NetworkRouterProtocol.LinkDatagramReceived m: OnReceivedOnLink(m); break;
            case LegacyRecordProtocol.FoundForLegacyPeer m: _legacyRequests.OnDocumentFound(m); break;
            case DhtShardProtocol.Reply m: _shards.OnReply(m, Sender); break;
            case DhtShardProtocol.Changed m: OnChanged(m); break;
            case DhtShardProtocol.Lacking m: _transfers.OnLacking(m.ByMember); break;
            case DhtShardProtocol.IsDue m: _renewals.OnDue(m.Record); break;
            case DhtShardProtocol.Damaged m: OnDamaged(m.Key); break;
            case DhtShardProtocol.NotDurable m: _disk.OnFailed(m.Error); break;
            case DhtShardProtocol.Restarted m: _shards.Abandon(Sender, m.LastRequest); _replication.AnnounceRecordLoss(); break;
            case DhtShardProtocol.Discarded m: _shards.Abandon(Sender, m.LastRequest); break;
            case Terminated m: OnShardLost(m.ActorRef); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the props for this actor.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef router, IActorRef? members) =>
        ActorFactory<DhtActor>.Props(() => new DhtActor(mesh, network, router, members));

    /// <inheritdoc />
    protected override void PreStart()
    {
        _router.Tell(UnicastDispatcher.ServeRecords(Self));
        _membership?.Tell(new MembersProtocol.Subscribe(Self));
        _replication.Begin();
        if (_mesh.Ports.Records is not MemoryRecordStorage memory || memory.Knows(_network))
            _shards.StartAll();
    }

    /// <inheritdoc />
    /// <remarks>A failed shard restarts with what its store still contains; the other shards are not affected.</remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(3, TimeSpan.FromMinutes(1), static _ => Directive.Restart);

    /// <inheritdoc />
    protected override void PostStop()
    {
        _lookups.End();
        _calls.FailAll();
        // Keep in-memory records across a fault: they may be the only copies.
        if (_mesh.Ports.Records is MemoryRecordStorage memory && !HasFailed && !_mesh.Fault.IsSet)
            memory.Forget(_network);
    }

    /// <inheritdoc />
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _replication.OnFault();
    }

    private IActorRef StartShard(int slice) => Context.Watch(Context.ActorOf(DhtShardActor.Props(_mesh, _network, slice), $"shard-{slice}"));

    // Release only after handling, so that a neighbour that sends too fast gets backpressure.
    private void OnReceivedOnLink(NetworkRouterProtocol.LinkDatagramReceived received)
    {
        try
        {
            _frames.OnReceived(received);
        }
        finally
        {
            received.Inbound.Release();
        }
    }

    private void OnLinks(LinkTable links)
    {
        LinkTable before = _links;
        _links = links;
        foreach (LinkChange change in links.ChangesSince(before))
        {
            if (change is LinkChange.Opened { Entry.Capabilities: null })
                _mesh.ReceiverOf(UnicastKind.Document)?.Tell(new LegacyRecordProtocol.LegacyLinked(_network), Self);
            if (change is LinkChange.Opened)
                continue;
            _legacyQueries.OnGone(change.Entry.Peer);     // closed or identified: either way it is no longer a legacy neighbour
            _members.RecomputeHolders();
            if (change is LinkChange.Closed)
                _requests.OnLinkLost(change.Entry.Peer);
        }
    }

    private void OnMembersChanged(MembersProtocol.MembersChanged changed)
    {
        _lost.OnMembers(_members.Known, changed);
        _members.OnMembers(changed.Members);
        _replication.OnMembers();
        _watched.OnMembers(changed.Members.Length);
    }

    private void OnShardLost(IActorRef shard)
    {
        int slice = _shards.Remove(shard);
        MeshLog.ShardLost.To(_log, slice, _network);
    }

    // Holders do not replicate a record to its publisher, which needs it for renewals.
    private void OnDamaged(DhtKey key)
    {
        MeshLog.RecordsDamaged.To(_log, $"record '{key.Stored}' was damaged on the disk, and is lost unless another member has it");
        _background.Start(key, static () => false, search =>
        {
            if (search.Best is { } best)
                _shards.Write(best.Record, holder: null, static _ => { });
        });
    }

    // Notifies local and remote watchers of the key, and schedules replication to the other holders.
    private void OnChanged(DhtShardProtocol.Changed changed)
    {
        _watched.OnChanged(changed.Record);
        _memberRequests.NotifyWatchers(changed.Watchers, changed.Record.Record);
        _replication.OnRecordChanged();
    }
}
