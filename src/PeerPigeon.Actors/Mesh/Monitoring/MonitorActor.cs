using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Keeps the member table and the list of problems, reports those to the servers, and follows the hubs of a managed network.</summary>
internal sealed class MonitorActor : GuardedActor, IWithTimers
{
    // Long enough for a hub or a server to restart.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30), RivalLifetime = TimeSpan.FromMinutes(10);

    // A single mistyped command must not leave a problem until the next restart.
    private static readonly TimeSpan RoleProblemLifetime = TimeSpan.FromMinutes(10);

    // Nothing signals that a clock was set or that disk space was freed. The disk can also be filled by other programs.
    private static readonly TimeSpan OpenProblemCheck = TimeSpan.FromSeconds(30), IdleCheck = TimeSpan.FromHours(1);

    // Each report is an announcement, so a problem that comes and goes must not cause many.
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    private readonly MeshContext _mesh;
    private readonly MeshView _view;
    private readonly ActorClock _clock;
    private readonly ProblemList _problems;
    private readonly OutdatedReports _outdated;
    private readonly MemberTracker _members;
    private readonly RosterWatch? _watch;
    private readonly ILoggingAdapter _log;
    private ImmutableArray<Uri> _hubs;

    private MonitorActor(MeshContext mesh, MeshView view)
    {
        _log = mesh.LogOf(Context);
        _mesh = mesh;
        _view = view;
        _hubs = mesh.Hubs;
        _clock = new(this, mesh.ClockOf(Context));
        _outdated = new(mesh, _log, _clock, Review);
        _problems = new(mesh, view, _outdated, _clock);
        view.ChangeRuntime(runtime => runtime with { Problems = _problems });
        _members = new(mesh, view.Overlay, _clock);
        _watch = RosterWatch.Start(mesh.Ports.Managed, Self);
        IActorRef self = Self;
        mesh.Ports.Heap?.ShortageBegan = () => self.Tell(new MonitorProtocol.Review(), ActorRefs.NoSender);
        mesh.Ports.Memory?.ShortageBegan = () => _clock.Next(OnRoomRefused);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MeshContext mesh, MeshView view) => ActorFactory<MonitorActor>.Props(() => new MonitorActor(mesh, view));

    protected override void PostStop() => _watch?.Stop();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MembersProtocol.MembersChanged m: _members.OnMembers(m); ReviewKey(m); ReviewVersions(m); Review(); break;
            case NetworkProtocol.NetworkReset m: OnLeft(m.Network); break;
            case SignalingProtocol.HubJoined m: OnHubJoined(m.Hub); Review(); break;
            case SignalingProtocol.HubLost m: OnHubLost(m); Review(); break;
            case RosterProtocol.Changed: _members.Review(); PublishHubs(); Review(); break;
            case MonitorProtocol.ProbeFailed m: OnProbeFailed(m); break;
            case MonitorProtocol.PeerOutdated m: _outdated.OnAttempt(m.Peer, m.Agent); Review(); break;
            case MonitorProtocol.RoleUnmanaged m: OnRoleUnmanaged(m.Role); Review(); break;
            case MonitorProtocol.Review: Review(); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    // A managed network hands its keys to the members by itself.
    private void ReviewKey(MembersProtocol.MembersChanged changed)
    {
        if (!changed.Network.IsPrivate || _view.Managed is not null)
            return;
        bool lacksKey = changed.Members.Any(member => member.HasUnreadableProfile);
        if (lacksKey && !_problems.LacksKey)
            MeshLog.KeyOutdated.To(_log, changed.Network);
        _problems.LacksKey = lacksKey;
    }

    private void ReviewVersions(MembersProtocol.MembersChanged changed)
    {
        if (changed.Network == _view.Status.OriginalNetworkName)
            _outdated.OnListed(changed.Outdated);
    }

    private void OnLeft(NetworkName network)
    {
        _outdated.OnListed([]);
        _members.OnLeft(network);
        if (network.IsPrivate)
            _problems.LacksKey = false;
    }

    private void OnHubJoined(Uri hub)
    {
        _problems.HubFailures.Forget(hub);
        _problems.OutdatedHub = null;
        try
        {
            _mesh.Ports.Managed?.Hubs.OnJoined(_view.HubTokens.Restore(hub));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            MeshLog.RosterNotSaved.To(_log, error.Message);
        }

        PublishHubs();
    }

    private void OnHubLost(SignalingProtocol.HubLost lost)
    {
        _problems.HubFailures.Record(lost.Hub, lost.Reason);
        if (lost.Cause == HubLoss.Outdated)
            _problems.OutdatedHub = lost.Reason;
        if (lost.Cause != HubLoss.IdInUse)
            return;
        _problems.IsRivalled = true;
        _clock.Once(nameof(RivalLifetime), RivalLifetime, () => _problems.IsRivalled = false);
    }

    private void OnProbeFailed(MonitorProtocol.ProbeFailed probe)
    {
        bool isFirst = _problems.HubFailures.Record(probe.Hub, probe.Reason);
        if (isFirst)
            MeshLog.HubLost.To(_log, HubAddress.Redact(probe.Hub), probe.Reason);
    }

    private void OnRoomRefused()
    {
        MeshLog.RoomShortOfMemory.To(_log, _mesh.Ports.Memory!.Shortage);
        Review();
    }

    private void OnRoleUnmanaged(string role)
    {
        _problems.UnmanagedRole = role;
        _clock.Once(nameof(RoleProblemLifetime), RoleProblemLifetime, () => _problems.UnmanagedRole = null);
    }

    private void PublishHubs()
    {
        if (_mesh.Ports.Managed is not { } network)
            return;
        ImmutableArray<Uri> hubs = [.. network.Hubs.All.Select(_view.HubTokens.Remove)];
        if (!hubs.SequenceEqual(_hubs))
        {
            _hubs = hubs;
            Context.Parent.Tell(new SignalingProtocol.SetHubs(hubs));
        }
    }

    private void Review()
    {
        MeshStatus status = _view.Status;
        bool lacksHub = status is { IsActive: true, Connected: false, IsLanOnly: false, Hub.IsOwnAddress: false } || _problems.IsAtReserve;
        AwaitGrace(nameof(ProblemList.LacksHub), lacksHub, _problems.LacksHub, value => _problems.LacksHub = value);
        AwaitGrace(nameof(ProblemList.LacksServer), _view.Overlay.AwaitsServer, _problems.LacksServer, value => _problems.LacksServer = value);
        if (!_clock.IsRunning(nameof(Report)) && HasServer(status))
            _clock.Once(nameof(Report), ReportDelay, Report);
    }

    private void AwaitGrace(string key, bool holds, bool isReported, Action<bool> report)
    {
        if (!holds)
        {
            _clock.Cancel(key);
            report(false);
        }
        else if (!isReported && !_clock.IsRunning(key))
        {
            _clock.Once(key, Grace, () =>
            {
                report(true);
                Review();
            });
        }
    }

    private bool HasServer(MeshStatus status) =>
        status.IsActive && _mesh.Ports.Members.HasServer(status.OriginalNetworkName, _mesh.Ports.Managed?.Roster);

    // A server that receives the report is reachable, so the lack of a server is not reported to it.
    private void Report()
    {
        ImmutableArray<string> codes = [.. _problems.Read().Select(problem => problem.Code).Distinct().Except([MeshStatus.Problem.NoServer])];
        _view.Endpoints.ReportProblems(codes);
        _clock.Once(nameof(Review), codes.IsEmpty ? IdleCheck : OpenProblemCheck, Review);
    }
}
