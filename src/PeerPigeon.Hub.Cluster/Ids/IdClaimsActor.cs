using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Ensures that each peer id belongs to one session in the whole cluster, by claiming it at the id's registry. If the process with the registry or
/// the id fails silently, the id is granted after about the time in which a single-process hub would replace an unresponsive session.
/// </summary>
internal sealed class IdClaimsActor : UntypedActor, IWithTimers
{
    // A running registry replies within milliseconds.
    private static readonly TimeSpan RegistryTimeout = TimeSpan.FromSeconds(1);

    // A claim older than this was delayed while the registry was unreachable, and may be outdated.
    private static readonly TimeSpan MaxClaimAge = TimeSpan.FromSeconds(2);

    // Allows for a round trip to another process.
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    // A claim sent to a registry that was just stopping is lost, so unconfirmed claims are resent.
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(2);

    // Sessions are numbered from 1. A query with this number is only a heartbeat, and its id is ignored.
    private const long NoSession = 0;
    private static readonly PeerId AnyId = PeerId.FromBytes(new byte[PeerId.ByteLength]);

    private readonly HubSettings _settings;
    private readonly IActorRef _registries;
    private readonly Func<IReadOnlyCollection<ActorSelection>> _others;
    private readonly IActorRef _hub = Context.Parent;
    private readonly HeldIds _held = new();
    private readonly HeartbeatMonitor _heartbeats;
    private readonly Dictionary<long, IdClaim> _claims = [];
    private readonly Dictionary<(IActorRef Process, long Number), HubSession> _remoteClaims = [];
    private readonly Dictionary<PeerId, MonotonicTime> _unconfirmed = [];      // ids in use here that no registry has confirmed
    private readonly IActorRef?[] _registryActors = new IActorRef?[IdRegistry.Count];
    private bool _isCheckScheduled;

    public IdClaimsActor(HubContext context, IActorRef registries, Func<IReadOnlyCollection<ActorSelection>> others)
    {
        _settings = context.Settings;
        _registries = registries;
        _others = others;
        _heartbeats = new(context.Settings.TakeOverWait);
    }

    /// <param name="context">What the hub's actors share.</param>
    /// <param name="registries">The shard region of the <see cref="IdRegistryActor"/> entities.</param>
    /// <param name="others">The actors of this kind at other processes that can be reached.</param>
    public static Props Props(HubContext context, IActorRef registries, Func<IReadOnlyCollection<ActorSelection>> others) =>
        Akka.Actor.Props.Create<IdClaimsActor>(context, registries, others);

    private sealed record RemoteClaimEnded((IActorRef Process, long Number) Key);

    private sealed record HeartbeatDue
    {
        public static readonly HeartbeatDue Instance = new();
    }

    private sealed record CheckClaims
    {
        public static readonly CheckClaims Instance = new();
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    private static DateTimeOffset UtcNow => Context.System.Scheduler.Now;

    /// <inheritdoc />
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ProcessReconnected));
        Timers.StartPeriodicTimer(nameof(HeartbeatDue), HeartbeatDue.Instance, HeartbeatMonitor.Interval);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case IdProtocol.Claim m: OnClaim(m.Session); break;
            case IdProtocol.Accepted m: _held.Set(m.Session); break;
            case IdProtocol.Proved m: OnProved(m.Session); break;
            case IdProtocol.Ended m: OnEnded(m.Session); break;
            case IdMessages.Granted m: OnGranted(m); break;
            case IdMessages.Repeat m: OnRepeat(m); break;
            case IdMessages.Yielded m when _claims.TryGetValue(m.Number, out IdClaim? claim): Seize(m.Number, claim.Session); break;
            case IdMessages.Unknown m when _claims.TryGetValue(m.Number, out IdClaim? claim): OnUnknown(m.Number, claim); break;
            case IdMessages.Unknown { Number: NoSession }: _heartbeats.OnAnswered(Sender, Now); break;
            case IdMessages.Yielded or IdMessages.Unknown: break;      // the session has gone, or has its id
            case IdMessages.Lost m: OnLost(m.Peer); break;
            case IdMessages.Contend m: OnContend(m); break;
            case IdMessages.Challenge m: OnChallenge(m); break;
            case IdMessages.Refused m: OnRefused(m); break;
            case IdMessages.Proved m when _remoteClaims.TryGetValue((Sender, m.Number), out HubSession? remote):
                _hub.Tell(new HubProtocol.Proved(remote));
                break;
            case IdMessages.Withdrawn m when _remoteClaims.Remove((Sender, m.Number), out HubSession? remote):
                _hub.Tell(new HubProtocol.Ended(remote, ""));
                Context.Stop(remote.Actor);
                break;
            case IdMessages.Proved or IdMessages.Withdrawn: break;      // the conflict is already resolved
            case RemoteClaimEnded m: _remoteClaims.Remove(m.Key); break;
            case HeartbeatDue: SendHeartbeats(); break;
            case CheckClaims: OnCheckClaims(); break;
            case Terminated m: Reregister(place => place.Equals(m.ActorRef)); break;
            case ProcessReconnected m: Reregister(place => place.Path.Address.Equals(m.Address)); break;
            default: Unhandled(message); break;
        }
    }

    private void OnClaim(HubSession session)
    {
        MonotonicTime now = Now;
        IdClaim claim = new(session, now + RegistryTimeout, now + _settings.TakeOverWait + Margin);
        _claims.Add(session.Number, claim);
        Claim(session, isSettled: false);
        if (_heartbeats.IsAnyMissing(now))
            AskOthers(session.Number, claim, Others());
        ScheduleCheck();
    }

    private void OnGranted(IdMessages.Granted granted)
    {
        TrackRegistry(granted.Peer, Sender);
        _unconfirmed.Remove(granted.Peer);
        if (_claims.Remove(granted.Number, out IdClaim? claim))
        {
            Hold(claim.Session);
            _hub.Tell(new HubProtocol.Granted(claim.Session));
        }
        else
            ReleaseUnused(granted.Peer);      // the session has ended meanwhile
    }

    // A registry restarts elsewhere when its process goes, and needs our ids again. It may reply before the old one's Terminated arrives.
    private void TrackRegistry(PeerId peer, IActorRef actor)
    {
        int registry = IdRegistry.Of(peer);
        IActorRef? before = _registryActors[registry];
        if (actor.Equals(before))
            return;
        Context.Watch(actor);
        _registryActors[registry] = actor;
        if (before is not null)
            Reregister(registry);
    }

    private void Reregister(Func<IActorRef, bool> isMeant)
    {
        for (var registry = 0; registry < IdRegistry.Count; registry++)
        {
            if (_registryActors[registry] is { } place && isMeant(place))
                Reregister(registry);
        }
    }

    private void Reregister(int registry)
    {
        foreach (HubSession session in _held.In(registry))
            ClaimUntilConfirmed(session, isSettled: false);
    }

    private void ClaimUntilConfirmed(HubSession session, bool isSettled)
    {
        Claim(session, isSettled);
        _unconfirmed[session.Peer] = Now + ResendAfter;
        ScheduleCheck();
    }

    private void Claim(HubSession session, bool isSettled) => _registries.Tell(
        new IdMessages.Claim(session.Peer, session.Number, isSettled, UtcNow.ToUnixTimeMilliseconds(), IsRepeated: false));

    private void OnRepeat(IdMessages.Repeat repeat)
    {
        if (_held.Find(repeat.Peer) is not { } session || session.Number != repeat.Number)
            return;
        if (UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(repeat.SentAt) <= MaxClaimAge)
            Sender.Tell(new IdMessages.Claim(repeat.Peer, repeat.Number, IsSettled: true, repeat.SentAt, IsRepeated: true));
        else
            Claim(session, isSettled: false);      // another session may have legitimately taken the id meanwhile
    }

    // If no reachable process holds the id, take it: a session at an unreachable process would not answer a ping either.
    private void OnUnknown(long number, IdClaim claim)
    {
        claim.NonHolders.Add(HeartbeatMonitor.PathOf(Sender));
        if (claim.NonHolders.Count == claim.Asked)
            SeizeIfUnknown(number, claim, Others());
    }

    // A process may have become unreachable or silent since it was asked.
    private void SeizeIfUnknown(long number, IdClaim claim, (ActorSelection[] Answering, int Silent) others)
    {
        if (claim.AskAt is null && claim.Holder is null && claim.NonHolders.Count + others.Silent > 0
            && others.Answering.All(other => claim.NonHolders.Contains(HeartbeatMonitor.PathOf(other))))
            Seize(number, claim.Session);
    }

    private (ActorSelection[] Answering, int Silent) Others()
    {
        MonotonicTime now = Now;
        IReadOnlyCollection<ActorSelection> all = _others();
        ActorSelection[] answering = [.. all.Where(other => !_heartbeats.IsSilent(other, now))];
        return (answering, all.Count - answering.Length);
    }

    private void OnEnded(HubSession session)
    {
        if (session.IsRemote)
            return;
        if (_claims.Remove(session.Number, out IdClaim? claim))
            claim.Holder?.Tell(new IdMessages.Withdrawn(session.Peer, session.Number));
        _held.Remove(session);
        ReleaseUnused(session.Peer);
    }

    private void ReleaseUnused(PeerId peer)
    {
        if (_held.Find(peer) is null && !_claims.Values.Any(claim => claim.Session.Peer == peer))
            _registries.Tell(new IdMessages.Release(peer));
    }

    private void OnLost(PeerId peer) => _held.Find(peer)?.Actor.Tell(new SessionProtocol.End(1008, CloseReasons.Replaced));

    private void OnContend(IdMessages.Contend contend)
    {
        if (Sender.Equals(Self) || _remoteClaims.ContainsKey((Sender, contend.Number)))
            return;
        if (contend.IsAsked && (contend.Number == NoSession || _held.Find(contend.Peer) is null))
        {
            Sender.Tell(new IdMessages.Unknown(contend.Peer, contend.Number));
            return;
        }

        HubSession remote = new(RemoteClaimActor.NoSocket.Instance, unhandledLimit: 1) { Peer = contend.Peer, IsRemote = true };
        IActorRef actor = Context.ActorOf(RemoteClaimActor.Props(contend.Peer, contend.Number, Sender));
        remote.Attach(actor);
        _remoteClaims.Add((Sender, contend.Number), remote);
        Context.WatchWith(actor, new RemoteClaimEnded((Sender, contend.Number)));
        _hub.Tell(new HubProtocol.RemoteClaim(remote));
    }

    private void OnChallenge(IdMessages.Challenge challenge)
    {
        if (!_claims.TryGetValue(challenge.Number, out IdClaim? claim))
        {
            // The session already holds its id here, and so does one elsewhere: the processes were partitioned for a while.
            if (_held.Find(challenge.Peer) is not { } session || session.Number != challenge.Number)
            {
                Sender.Tell(new IdMessages.Withdrawn(challenge.Peer, challenge.Number));
                return;
            }

            _claims.Add(challenge.Number, claim = new(session, Now, Now));
            ScheduleCheck();
        }

        claim.Holder = Sender;
        claim.AskAt = null;
        claim.Due = Now + _settings.TakeOverWait + _settings.ProofWait + Margin + Margin;
        claim.Session.Actor.Tell(new SessionProtocol.Challenge(challenge.Nonce));
    }

    private void OnProved(HubSession session)
    {
        if (!session.IsRemote && _claims.TryGetValue(session.Number, out IdClaim? claim))
            claim.Holder?.Tell(new IdMessages.Proved(session.Peer, session.Number));
    }

    private void OnRefused(IdMessages.Refused refused)
    {
        if (_claims.Remove(refused.Number, out IdClaim? claim))
            claim.Session.Actor.Tell(new SessionProtocol.End(1008, CloseReasons.AlreadyConnected));
    }

    private void SendHeartbeats()
    {
        IReadOnlyCollection<ActorSelection> others = _others();
        _heartbeats.OnAsked(others, Now);
        foreach (ActorSelection other in others)
            other.Tell(new IdMessages.Contend(AnyId, NoSession, IsAsked: true), Self);
    }

    private void ScheduleCheck()
    {
        if (_isCheckScheduled)
            return;
        _isCheckScheduled = true;
        Timers.StartSingleTimer("look", CheckClaims.Instance, CheckInterval);
    }

    private void OnCheckClaims()
    {
        _isCheckScheduled = false;
        MonotonicTime now = Now;
        (ActorSelection[] Answering, int Silent) others = _claims.Count == 0 ? ([], 0) : Others();
        bool isOneMissing = _heartbeats.IsAnyMissing(now);
        foreach ((long number, IdClaim claim) in _claims.ToArray())
        {
            if (claim.Due <= now)
                Seize(number, claim.Session);
            else if (claim.AskAt <= now || (claim.AskAt is not null && isOneMissing))
                AskOthers(number, claim, others);
            else
                SeizeIfUnknown(number, claim, others);
        }

        ResendUnconfirmed(now);
        if (_claims.Count + _unconfirmed.Count > 0)
            ScheduleCheck();
    }

    private void ResendUnconfirmed(MonotonicTime now)
    {
        foreach (PeerId peer in _unconfirmed.Where(id => id.Value <= now).Select(id => id.Key).ToArray())
        {
            if (_held.Find(peer) is { } session)
            {
                _unconfirmed[peer] = now + ResendAfter;
                Claim(session, isSettled: false);
            }
            else
                _unconfirmed.Remove(peer);
        }
    }

    private void AskOthers(long number, IdClaim claim, (ActorSelection[] Answering, int Silent) others)
    {
        claim.AskAt = null;
        claim.Asked = others.Answering.Length;
        foreach (ActorSelection other in others.Answering)
            other.Tell(new IdMessages.Contend(claim.Session.Peer, number, IsAsked: true), Self);
    }

    // Another local session with this id may have been faster. The hub actor decides between them.
    private void Hold(HubSession session)
    {
        if (_held.Find(session.Peer) is null)
            _held.Set(session);
    }

    private void Seize(long number, HubSession session)
    {
        _claims.Remove(number);
        Hold(session);
        ClaimUntilConfirmed(session, isSettled: true);
        _hub.Tell(new HubProtocol.Granted(session));
    }
}
