using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Administers a managed network, redeems invitations and polls the members. The links exchange the roster itself.</summary>
internal sealed class RosterActor : GuardedActor, IWithTimers, IWithUnboundedStash
{
    // How long a peer that has just started waits for another member's roster: an admin before it signs, and a newcomer before its calls fail.
    private static readonly TimeSpan CompareTimeout = TimeSpan.FromSeconds(10), SaveRetry = TimeSpan.FromSeconds(30);

    private readonly ManagedNetwork _network;
    private readonly Memory _memory;
    private readonly ActorClock _clock;
    private readonly RosterAdministration _administration;
    private readonly InvitationRequests _requests;
    private readonly InvitationAnswers _answers;
    private readonly RosterPolls _polls;
    private readonly RosterLog _log;
    private readonly RosterWatch? _watch;
    private bool _hasWaited;

    private RosterActor(MeshContext mesh, ManagedNetwork network, OverlayView view, Memory memory)
    {
        ILoggingAdapter log = Context.GetLogger();
        (_network, _memory, _clock) = (network, memory, new(this, Context.System.Scheduler));
        _administration = new(network, () => mesh.Stamp(_clock.Now));
        _requests = new(mesh, network, Send, _clock, log);
        _answers = new(mesh, network, _administration, Send, () => IsCurrent, _clock);
        _polls = new(network, view, Send, _clock);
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
            Stash.UnstashAll();
            _network.Admission.FirstAttempt.TrySetResult();
        });
        if (_memory.Network is not null)
            _requests.Start();
        OnChanged();
    }

    protected override void PostStop()
    {
        _watch?.Stop();
        _polls.Finish();
        _network.Admission.FirstAttempt.TrySetResult();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RosterProtocol.Changed: OnChanged(); break;
            case RosterProtocol.Administer when !IsCurrent && _network.Admission.Error is null: Stash.Stash(); break;
            case RosterProtocol.Administer m: Sender.Tell(Administer(m)); break;
            case RosterProtocol.PollMembers: _polls.Start(Sender); break;
            case RosterProtocol.NetworkStarted m: _memory.Network = m.Network; _requests.Start(); break;
            case RosterProtocol.Discovered m: _requests.OnDiscovered(m.Peer); break;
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
        if (IsCurrent)
            Stash.UnstashAll();
        if (!_network.Admission.IsPending)
            _network.Admission.FirstAttempt.TrySetResult();
        if (_network.Fault is null)
            _clock.Cancel(nameof(SaveRetry));
        else if (!_clock.IsRunning(nameof(SaveRetry)))
            _clock.Every(nameof(SaveRetry), SaveRetry, _network.Save);
    }

    private object Administer(RosterProtocol.Administer call)
    {
        try
        {
            _network.Access.RequireAdmin();
            string? result = call.Run(_administration);
            return _network.Fault is not { } fault ? new RosterProtocol.Administered(result) : new MeshProtocol.Refused(
                MeshErrors.StoreFull, $"the change is in force, but is lost if this peer stops before another member has it: {fault}; free disk space");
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
            case RosterMessage.Seen m when signal.ThroughMesh: _polls.OnSeen(signal.Peer, m); break;
        }
    }

    // A member that refuses this peer may not know that the recovery key has voided the removal.
    private void OnRemoved(RosterProtocol.Signal signal, RosterMessage.Removed proof)
    {
        _network.Admission.OnRemoved(proof);
        if (_network.Admission.Error is null && _network.Read(journal => journal.Graph.LatestRecovery) is { } recovery)
            Send(signal with { Message = new RosterMessage.Summary([], [], KnowsReceiver: true, [], recovery.Encoded) });
    }

    /// <summary>The state that outlives a restart of the actor.</summary>
    private sealed class Memory
    {
        public IActorRef? Network { get; set; }
    }
}
