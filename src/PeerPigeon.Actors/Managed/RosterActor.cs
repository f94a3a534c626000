using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Administers a managed network, redeems invitations and polls the members. The links exchange the roster itself.</summary>
internal sealed class RosterActor : GuardedActor, IWithTimers, IWithUnboundedStash
{
    // How long a peer that has just started waits for another member's roster: an admin before it signs, and a newcomer before its calls fail.
    private static readonly TimeSpan CompareTimeout = TimeSpan.FromSeconds(10), SaveRetry = TimeSpan.FromSeconds(30);

    // How long calls that the stored roster forbids wait for a correction after a start, and a revocation of an admin for its comparison.
    private static readonly TimeSpan CorrectionTimeout = TimeSpan.FromSeconds(30), RevocationTimeout = TimeSpan.FromSeconds(20);

    // A long transfer arrives in several batches, and a later one may resolve what an earlier one seems to need.
    private static readonly TimeSpan ReviewDelay = TimeSpan.FromSeconds(1);

    private readonly ManagedNetwork _network;
    private readonly Memory _memory;
    private readonly ActorClock _clock;
    private readonly RosterAdministration _administration;
    private readonly InvitationRequests _requests;
    private readonly InvitationAnswers _answers;
    private readonly RosterPolls _polls;
    private readonly RosterComparisons _comparisons;
    private readonly HubUpdates _updates;
    private readonly RosterLog _log;
    private readonly RosterWatch? _watch;
    private bool _hasWaited, _isRecovering;

    private RosterActor(MeshContext mesh, ManagedNetwork network, OverlayView view, Memory memory)
    {
        ILoggingAdapter log = mesh.LogOf(Context);
        _network = network;
        _memory = memory;
        _clock = new(this, mesh.ClockOf(Context));
        _administration = new(network, () => _clock.UnixTime);
        _requests = new(network, Send, _clock, log);
        _answers = new(network, _administration, Send, () => IsCurrent, _clock);
        _polls = new(network, view, Send, _clock);
        _comparisons = new(network, view, Send, _clock);
        _updates = new(mesh, network, view, Send, uplinks => memory.Network?.Tell(uplinks), _clock);
        _log = new(mesh, network, _clock, log);
        _hasWaited = network.Roster.Members.Count <= 1 && !network.Roster.OpenInvitations.Any();
        network.Access.Report = _log.OnDenied;
        _watch = RosterWatch.Start(network, Self);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    private bool IsCurrent => _hasWaited || _network.HasCompared;

    public static Props Props(MeshContext mesh, ManagedNetwork network, OverlayView view)
    {
        Memory memory = new();
        return ActorFactory<RosterActor>.Props(() => new RosterActor(mesh, network, view, memory));
    }

    protected override void PreStart()
    {
        _clock.Once(nameof(CompareTimeout), CompareTimeout, () =>
        {
            _hasWaited = true;
            _network.Admission.FirstAttempt.TrySetResult();
            OnChanged();
        });
        _clock.Once(nameof(CorrectionTimeout), _hasWaited ? TimeSpan.Zero : CorrectionTimeout, () =>
        {
            if (_network.FirstComparison.TrySetResult())
                _network.Notify();
        });
        if (_memory.Network is not null)
            _requests.Start();
        OnChanged();
    }

    protected override void PostStop()
    {
        _watch?.Stop();
        _polls.Finish();
        _comparisons.Stop();
        _network.FirstComparison.TrySetResult();
        _network.Admission.FirstAttempt.TrySetResult();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RosterProtocol.Changed: OnChanged(); break;
            case RosterProtocol.Administer { IsForced: false } when !IsCurrent && _network.Admission.Error is null: Stash.Stash(); break;
            case RosterProtocol.Administer m: OnAdminister(m, Sender); break;
            case RosterProtocol.PollMembers: _polls.Start(Sender); break;
            case RosterProtocol.NetworkStarted m: _memory.Network = m.Network; _requests.Start(); break;
            case RosterProtocol.Discovered m: _requests.OnDiscovered(m.Peer); _updates.OnDiscovered(m.Peer); break;
            case RosterProtocol.Signal m: OnSignal(m); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    private void Send(RosterProtocol.Signal signal) => _memory.Network?.Tell(signal);

    private void OnChanged()
    {
        _log.OnChanged();
        _requests.OnChanged();
        _updates.OnChanged();
        _comparisons.Restart();
        if (IsCurrent)
            Stash.UnstashAll();
        if ((_network.Roster.IsAdmin(_network.Self) || _network.Recovery is not null) && !_clock.IsRunning(nameof(Review)))
            _clock.Once(nameof(Review), ReviewDelay, Review);
        if (_network.Clones.Members.Length > 0 && !_clock.IsRunning(_network.Clones))
            _clock.Once(_network.Clones, CloneDetector.Lifetime, SweepClones);
        if (!_network.Admission.IsPending)
            _network.Admission.FirstAttempt.TrySetResult();
        if (_network.Fault is null)
            _clock.Cancel(nameof(SaveRetry));
        else if (!_clock.IsRunning(nameof(SaveRetry)))
            _clock.Every(nameof(SaveRetry), SaveRetry, _network.Save);
    }

    private void SweepClones()
    {
        _network.Clones.Sweep();
        OnChanged();
    }

    private void Review()
    {
        if (IsCurrent && !_isRecovering && _network.Recovery is { } recovery)
        {
            _isRecovering = true;
            _comparisons.Begin(recovery.Admins, timeout: null, hasCompared => _isRecovering = hasCompared && Recover(recovery));
        }

        try
        {
            if (IsCurrent && _network.Roster.IsAdmin(_network.Self) && _network.Admission.Error is null)
                _administration.Repairs.IntersectPolicies();
        }
        catch (MeshException error)
        {
            _log.OnNotSaved(error.Message);      // the conflict is reported, and the next change tries again
        }

        _log.WarnOfProblems();
    }

    // The key is erased only when its removals are on the disk.
    private bool Recover(PendingRecovery recovery)
    {
        try
        {
            foreach (PeerId admin in recovery.Admins.Where(admin => _network.Roster.RemovalOf(admin) is not { Grant: null }))
                _administration.Override(admin, lastValid: null, recovery.Key);
            if (_network.Fault is null)
                _network.SetRecovery(null);
        }
        catch (Exception error) when (error is IOException or MeshException)
        {
            _log.OnNotSaved(error.Message);
        }

        return _network.Recovery is null;
    }

    private void OnAdminister(RosterProtocol.Administer call, IActorRef caller)
    {
        RosterEntry[] admins = call is { IsForced: false, Revoked: { } member }
            && _network.Roster.IsAdmin(_network.Self) && _network.Admission.Error is null
            ? Array.FindAll(_network.Access.FindAll(member), one => one.IsAdmin && one.Id != _network.Self)
            : [];
        if (admins.Length == 0)
        {
            caller.Tell(Administer(call));
            return;
        }

        _comparisons.Begin(Array.ConvertAll(admins, admin => admin.Id), RevocationTimeout, hasCompared => caller.Tell(
            hasCompared ? Administer(call) : new MeshProtocol.Refused(
                MeshErrors.NotConnected,
                $"nothing was changed: revoking admin '{admins[0].Name}' voids whatever it has signed that this peer lacks, and no other member has "
                + $"answered within {RevocationTimeout.TotalSeconds:0} s to compare rosters; try again when one is online, or force it (--force)")));
    }

    private object Administer(RosterProtocol.Administer call)
    {
        try
        {
            _network.Access.RequireAdmin();
            object? result = call.Run(_administration);
            return !_network.Read(journal => journal.HasUnsavedStatements) ? new RosterProtocol.Administered(result) : new MeshProtocol.Refused(
                MeshErrors.StoreFull,
                $"the change is in force, but is lost if this peer stops before another member has it: {_network.Fault}; free disk space");
        }
        catch (MeshException error)
        {
            return new MeshProtocol.Refused(error.Code, error.Message);
        }
    }

    private void OnSignal(RosterProtocol.Signal signal)
    {
        switch (signal.Message)
        {
            case RosterMessage.Redeem m: _answers.OnRequest(signal, m); break;
            case RosterMessage.Verdict m when m.Newcomer == _network.Self: _requests.OnVerdict(m); break;
            case RosterMessage.Verdict m: _answers.OnVerdict(signal, m); break;
            case RosterMessage.Removed m: OnRemoved(signal, m); break;
            case RosterMessage.Poll m when signal.ThroughMesh: _polls.OnPoll(signal.Peer, m); break;
            case RosterMessage.Poll m: _updates.OnPoll(signal.Peer, m); break;
            case RosterMessage.Seen m: OnSeen(signal, m); break;
            case RosterMessage.Behind m: _updates.OnBehind(signal.Peer, m); break;
            case RosterMessage.Update m: _updates.OnUpdate(signal.Peer, m); break;
        }
    }

    // An answer through the hub is not authenticated, and does not follow the member's statements.
    private void OnSeen(RosterProtocol.Signal signal, RosterMessage.Seen seen)
    {
        _updates.OnSeen(signal.Peer, seen);
        if (!signal.ThroughMesh)
            return;
        _polls.OnSeen(signal.Peer, seen);
        _comparisons.OnSeen(signal.Peer, seen);
    }

    // A member that refuses this peer may not know that the recovery key has voided the removal.
    private void OnRemoved(RosterProtocol.Signal signal, RosterMessage.Removed proof)
    {
        _network.OnRemoved(proof);
        _requests.OnRevoked(proof);
        if (_network.Admission.Error is null && _network.Read(journal => journal.Graph.LatestRecovery) is { } recovery)
            Send(signal with { Message = new RosterMessage.Summary([], [], KnowsReceiver: true, [], recovery.Encoded) });
    }

    /// <summary>The state that outlives a restart of the actor.</summary>
    private sealed class Memory
    {
        public IActorRef? Network { get; set; }
    }
}
