using System.Buffers.Text;
using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The hub's root actor. It assigns peer ids to sessions, tracks each session's network, and supervises the session and network actors. Forwarded
/// signals bypass it.
/// </summary>
internal sealed class HubActor : UntypedActor, IWithTimers
{
    public static Props Props(HubContext context, Random random) => Akka.Actor.Props.Create<HubActor>(context, random);

    private const string SessionPrefix = "session-";

    private readonly HubContext _context;
    private readonly Random _random;
    private readonly Dictionary<PeerId, DirectoryEntry> _directory = [];
    private readonly HubNetworks _networks;
    private readonly IdConflicts _conflicts;
    private readonly IActorRef? _ids;      // claims ids across the cluster; null in a single-process hub
    private readonly HubSync? _sync;    // replicates bans and unlisted names; null in a single-process hub
    private readonly KeepAliveSchedule _keepAlive = new();
    private IActorRef? _stopper;
    private bool _isRestarting;
    private long _serial;      // numbers sessions, networks and id conflicts

    private sealed record KeepAliveDue
    {
        public static readonly KeepAliveDue Instance = new();
    }

    private sealed record StopOverdue
    {
        public static readonly StopOverdue Instance = new();
    }

    public HubActor(HubContext context, Random random)
    {
        _context = context;
        _random = random;
        IActorRef homeCounts = Context.ActorOf(context.Cluster?.HomeCounts(context) ?? HomeCountsActor.Props(context), "home-counts");
        _networks = new HubNetworks(context.Settings, context.Counters, homeCounts, StartNetwork);
        _conflicts = new IdConflicts(context.Settings, () => ++_serial, (due, wait) => Timers.StartSingleTimer(due.Peer, due, wait));
        if (context.Cluster is not { } cluster)
            return;
        _ids = Context.ActorOf(cluster.Ids(context), "ids");
        _sync = new HubSync(context, _networks, Context.ActorOf(cluster.Sync(context), "news"), CloseAllBanned);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HubProtocol.Open m: OnOpen(m); break;
            case HubProtocol.Enter m: OnEnter(m); break;
            case HubProtocol.Leave m: OnLeave(m); break;
            case HubProtocol.Ended m: OnEnded(m); break;
            case HubProtocol.Responded m: _conflicts.OnResponded(m.Session); break;
            case HubProtocol.Proved m: OnProved(m.Session); break;
            case HubProtocol.Granted m: OnGranted(m.Session); break;
            case HubProtocol.RemoteClaim m: OnRemoteClaim(m.Session); break;
            case HubProtocol.Flooded m: OnFlooded(m.Session); break;
            case HubProtocol.Enforce m: OnEnforce(m.Ban); break;
            case IdConflicts.Due m: ApplyResult(_conflicts.OnDue(m)); break;
            case KeepAliveDue: OnKeepAliveDue(); break;
            case HubSyncMessages.GetNetworks: Sender.Tell(new HubSyncMessages.Networks(_networks.Listed, [.. _networks.Unlisted])); break;
            case HubSyncMessages.Renew: _sync!.Renew(); break;
            case IClusterMessage m: _sync!.Apply(m, Sender, Now, UtcNow); break;
            case HubProtocol.GetSnapshot: Sender.Tell(Snapshot()); break;
            case HubProtocol.GetPeers m: Sender.Tell(Latest(m.MaxCount)); break;
            case HubProtocol.Stop: OnStop(); break;
            case StopOverdue: ReportStopped(); break;
            default: Unhandled(message); break;
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private HubSettings Settings => _context.Settings;

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    private static DateTimeOffset UtcNow => Context.System.Scheduler.Now;

    protected override void PreStart()
    {
        ScheduleKeepAlive();
    }

    /// <inheritdoc />
    /// <remarks>A restart closes all sessions. The restarted actor handles the pending ones, except the one that caused the failure.</remarks>
    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        (message as HubProtocol.Open)?.Session.Refuse(1011, "Session ended");
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _context.Counters.AddSessions(-_directory.Count);
        if (_isRestarting)
            return;
        foreach (HubSession session in _context.PendingSessions.Close())
            _context.RefuseStopping(session);
    }

    /// <summary>
    /// A failed session actor stops and closes its socket. A network actor or the counts actor resumes: it drops the message and keeps its members.
    /// </summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        failure => Sender.Path.Name.StartsWith(SessionPrefix, StringComparison.Ordinal) ? Directive.Stop : Directive.Resume);

    private void OnOpen(HubProtocol.Open open)
    {
        HubSession session = open.Session;
        if (!_context.PendingSessions.TryTake(session))
            return;
        if (_stopper is not null)
            Refuse(session, Refusal.Stopping, null, 1000, "Server shutting down");
        else if (!PeerId.TryParse(open.PeerId, out PeerId peer))
            Refuse(session, Refusal.InvalidPeerId, null, 1008, "Invalid peerId format");
        else if (_directory.TryGetValue(peer, out DirectoryEntry? entry))
            Hold(session, entry.Session, isNew: true);
        else if (_directory.Count >= Settings.Limits.Connections)
            Refuse(session, Refusal.Connections, peer, 1008, "Maximum connections reached");
        else
        {
            Start(session, peer);
            if (_ids is null)
                Accept(session);
            else
                _ids.Tell(new IdProtocol.Claim(session));
        }
    }

    // Meanwhile the session may have ended, or another session may have taken its id.
    private void OnGranted(HubSession session)
    {
        if (session.IsFinished || IsPresent(session) || _stopper is not null)
            return;
        if (_directory.TryGetValue(session.Peer, out DirectoryEntry? entry))
            Hold(session, entry.Session, isNew: false);
        else if (_directory.Count < Settings.Limits.Connections)
            Accept(session);
        else
            End(session, Refusal.Connections, "Maximum connections reached");
    }

    // The local owner of the id may have disconnected meanwhile.
    private void OnRemoteClaim(HubSession remote)
    {
        if (_directory.TryGetValue(remote.Peer, out DirectoryEntry? entry))
            Hold(remote, entry.Session, isNew: false);
        else
            Accept(remote);
    }

    private void OnProved(HubSession session)
    {
        if (_conflicts.OnProved(session) is { } conflict)
            ApplyResult(conflict);
        else
            _ids?.Tell(new IdProtocol.Proved(session));      // the id is in use at another process
    }

    // Holds a second socket for an id that is in use, until the conflict is resolved.
    private void Hold(HubSession newcomer, HubSession current, bool isNew)
    {
        bool hasConflict = _conflicts.HasConflict(current.Peer);
        if (!_conflicts.TryHold(newcomer, current))
        {
            if (isNew)
                Refuse(newcomer, Refusal.HeldConnections, current.Peer, 1008, CloseReasons.AlreadyConnected);
            else
                End(newcomer, Refusal.HeldConnections, CloseReasons.AlreadyConnected);
            return;
        }

        if (isNew)
            Start(newcomer, current.Peer);
        newcomer.Actor.Tell(new SessionProtocol.Challenge(Nonce()));
        if (!hasConflict)
            current.Probe(Self);
    }

    private void ApplyResult(IdConflicts.Result? conflict)
    {
        if (conflict is null)
            return;
        Timers.Cancel(conflict.Peer);
        if (conflict.Winner is { } winner)
        {
            if (_directory.TryGetValue(conflict.Peer, out DirectoryEntry? entry))
                Replace(entry);
            Accept(winner);
        }

        foreach (HubSession loser in conflict.Losers)
            End(loser, Refusal.PeerAlreadyConnected, CloseReasons.AlreadyConnected);
    }

    private void End(HubSession session, Refusal reason, string text)
    {
        Count(reason, session.Peer);
        session.Actor.Tell(new SessionProtocol.End(1008, text));
    }

    // The old session leaves the directory at once, so that its socket has no further effect.
    private void Replace(DirectoryEntry entry)
    {
        _context.Counters.AddTakenOver();
        entry.Session.Actor.Tell(new SessionProtocol.End(1008, CloseReasons.Replaced));
        Remove(entry, CloseReasons.Replaced);
    }

    private void Start(HubSession session, PeerId peer)
    {
        session.Peer = peer;
        session.Attach(Context.ActorOf(SessionActor.Props(session, _context), $"{SessionPrefix}{++_serial}"));
    }

    // The actor's name does not give the network away: paths appear in logs, and a network may be unlisted.
    private IActorRef StartNetwork(NetworkName name) =>
        Context.ActorOf(
            _context.Cluster?.Network(name, _context) ?? HubNetworkActor.Props(name, _context, _random.Next()), $"network-{++_serial}");

    private void Accept(HubSession session)
    {
        if (session.IsRemote)
        {
            session.Actor.Tell(SessionProtocol.Accept.Instance);      // its own process registers the id
            return;
        }

        DateTimeOffset utcNow = UtcNow;
        _ids?.Tell(new IdProtocol.Accepted(session));
        _directory.Add(session.Peer, new DirectoryEntry(session, utcNow));
        _keepAlive.Add(session);
        session.Actor.Tell(SessionProtocol.Accept.Instance);
        _context.Counters.AddSessions(1);
        Publish(new SessionOpened(utcNow, session.Peer));
        if (_context.Limiter.IsBanned(session.Lease?.Address, session.Peer, utcNow))      // banned while it waited
            CloseBanned(session);
    }

    private void OnFlooded(HubSession session)
    {
        foreach (HubBan ban in _context.Limiter.OnFlood(session.Lease?.Address, session.Peer, UtcNow))
            OnEnforce(ban);
    }

    private void OnEnforce(HubBan ban)
    {
        _sync?.Publish(ban);
        CloseAllBanned(ban);
    }

    private void CloseAllBanned(HubBan ban)
    {
        Publish(new ClientBanned(UtcNow, ban));
        foreach (DirectoryEntry entry in _directory.Values.Where(entry => ban.Covers(entry.Session.Lease?.Address, entry.Session.Peer)))
            CloseBanned(entry.Session);
    }

    private static void CloseBanned(HubSession session) => session.Actor.Tell(new SessionProtocol.End(1008, "Banned"));

    private void OnEnter(HubProtocol.Enter enter)
    {
        DateTimeOffset utcNow = UtcNow;
        if (!IsPresent(enter.Session))
            return;
        _sync?.Publish(enter.Announcement);
        if (_networks.Enter(enter.Session, enter.Announcement, Now, utcNow))
            Publish(new SessionEntered(utcNow, enter.Session.Peer, _networks.VisibleOf(enter.Session.Peer)));
    }

    private void OnLeave(HubProtocol.Leave leave)
    {
        if (IsPresent(leave.Session))
            _networks.Leave(leave.Session.Peer, leave.Goodbye, Now);
    }

    private void OnEnded(HubProtocol.Ended ended)
    {
        if (_directory.TryGetValue(ended.Session.Peer, out DirectoryEntry? entry) && entry.Session == ended.Session)
            Remove(entry, ended.Reason);
        ApplyResult(_conflicts.OnEnded(ended.Session));
        _ids?.Tell(new IdProtocol.Ended(ended.Session));      // after the conflict is resolved, so that a local winner keeps the id
        if (_stopper is not null && _directory.Count == 0)
            ReportStopped();
    }

    private void Remove(DirectoryEntry entry, string reason)
    {
        DateTimeOffset utcNow = UtcNow;
        PeerId peer = entry.Session.Peer;
        NetworkName? network = _networks.VisibleOf(peer);
        _networks.Leave(peer, goodbye: null, Now);
        _directory.Remove(peer);
        _context.Counters.AddSessions(-1);
        Publish(new SessionClosed(utcNow, peer, network, reason));
    }

    private bool IsPresent(HubSession session) => _directory.TryGetValue(session.Peer, out DirectoryEntry? entry) && entry.Session == session;

    private void OnKeepAliveDue()
    {
        foreach (HubSession session in _keepAlive.Take(IsPresent))
            session.Actor.Tell(SessionProtocol.KeepAlive.Instance);
        _networks.Expire(Now);
        ScheduleKeepAlive();
    }

    private void ScheduleKeepAlive() => Timers.StartSingleTimer("keep-alive", KeepAliveDue.Instance, Settings.KeepAlive / _keepAlive.Slices);

    private void OnStop()
    {
        _stopper = Sender;
        foreach (IActorRef child in Context.GetChildren())
        {
            if (child.Path.Name.StartsWith(SessionPrefix, StringComparison.Ordinal))
                child.Tell(new SessionProtocol.End(1000, "Server shutting down"));
        }

        if (_directory.Count == 0)
            ReportStopped();
        else
            Timers.StartSingleTimer("stop", StopOverdue.Instance, Settings.StopWait);
    }

    private void ReportStopped()
    {
        _stopper?.Tell(HubProtocol.Stopped.Instance);
        Context.Stop(Self);
    }

    private HubSnapshot Snapshot()
    {
        ImmutableArray<RegisteredHub> hubs =
        [
            .. _networks.Hubs.Select(hub => new RegisteredHub(
                hub.Session.Peer, hub.Active, _directory[hub.Session.Peer].ConnectedAt, hub.AnnouncedAt, hub.Announcement.Public)),
        ];
        return new HubSnapshot(_directory.Count, _networks.Count, hubs, _networks.Listed);
    }

    private ImmutableArray<ConnectedPeer> Latest(int most) =>
    [
        .. _directory.Values.OrderByDescending(entry => entry.ConnectedAt).ThenBy(entry => entry.Session.Peer).Take(most)
            .Select(entry => new ConnectedPeer(
                entry.Session.Peer, entry.ConnectedAt, _networks.VisibleOf(entry.Session.Peer), _networks.IsInAny(entry.Session.Peer))),
    ];

    private void Refuse(HubSession session, Refusal reason, PeerId? peer, int code, string text)
    {
        Count(reason, peer);
        session.Refuse(code, text);
    }

    private void Count(Refusal reason, PeerId? peer)
    {
        _context.Counters.Refuse(reason);
        Publish(new ClientRejected(UtcNow, reason, peer));
    }

    private static void Publish(HubEvent hubEvent) => Context.System.EventStream.Publish(hubEvent);

    private string Nonce()
    {
        Span<byte> bytes = stackalloc byte[16];
        _random.NextBytes(bytes);
        return Base64Url.EncodeToString(bytes);
    }
}
