using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Fallback;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.FallbackProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Switches a mesh between its home network and the global network. It collects facts about home, evaluates <see cref="FallbackPolicy"/> and performs
/// the resulting effects (docs/internals/flows.md, "A fallback, from decision to switch").
/// </summary>
/// <remarks>No other actor makes routers escalate or return home. It has no children.</remarks>
public sealed class FallbackSupervisorActor : GuardedActor, IWithTimers
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan ClockNoise = TimeSpan.FromMilliseconds(100);

    private readonly MeshContext _mesh;
    private readonly MeshClock _clock;
    private readonly IActorRef _signaling;
    private readonly IActorRef _networks;
    private readonly IActorRef _globalRouter;
    private readonly FallbackMemory _memory;
    private readonly Random _random;
    private readonly ILoggingAdapter _log;
    private HomeFacts _facts;
    private FallbackState? _state;      // null while no network is monitored
    private Assessed? _reported;
    private MonotonicTime? _due;
    private DateTimeOffset _startDate;

    private FallbackSupervisorActor(MeshContext mesh, IActorRef networks, IActorRef signaling, IActorRef globalRouter, FallbackMemory memory)
    {
        _log = mesh.LogOf(Context);
        _clock = mesh.ClockOf(Context);
        _mesh = mesh;
        _networks = networks;
        _signaling = signaling;
        _globalRouter = globalRouter;
        _memory = memory;
        _random = mesh.Ports.NewRandom();
        _facts = new(mesh, Home, memory, _clock.Now);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Watch m: OnWatch(m); break;
            case Unwatch: OnUnwatch(); break;
            case Allow m: OnAllow(m); break;
            case SignalingProtocol.HubJoined m: _facts.On(m, _clock.Now); Evaluate(); break;
            case SignalingProtocol.HubMoved m: _facts.On(m, _clock.Now); Evaluate(); break;
            case SignalingProtocol.HubLost: _facts.OnHubLost(_clock.Now); Evaluate(); break;
            case SignalingProtocol.SignalHeard m when _facts.On(m.Message, _clock.Now): Evaluate(); break;
            case SignalingProtocol.SignalHeard: break;
            case NetworkProtocol.PeersCounted m: _facts.On(m, _clock.Now); Evaluate(); break;
            case LinkTable m: OnLinks(m); break;
            case NetworkProtocol.NetworkReset m: OnLinks(LinkTable.Empty with { Network = m.Network }); break;
            case NetworkProtocol.PeerJoined m: OnLinks(m.Links); break;
            case NetworkProtocol.PeerGone m: OnLinks(m.Links); break;
            case Check: OnCheck(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private FallbackRules Rules => _mesh.Settings.Fallback.Rules;

    private NetworkName Home => _memory.Watched?.Home ?? NetworkName.Global;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    internal static Props Props(MeshContext mesh, IActorRef networks, IActorRef signaling, IActorRef globalRouter)
    {
        FallbackMemory memory = new();
        return ActorFactory<FallbackSupervisorActor>.Props(() => new FallbackSupervisorActor(mesh, networks, signaling, globalRouter, memory));
    }

    /// <inheritdoc />
    /// <remarks>A restart discards earlier decisions: the peer returns home, and falls back again if the policy requires it.</remarks>
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        if (_memory.Watched is { } watched)
        {
            _state = FallbackState.Start(_clock.Now);
            Assessed assessed = Assess(_facts.Count(_clock.Now, out _), check: null);
            if (_memory.IsInGlobal)
                ReturnHome(LinkReasons.InternalFault, assessed);
            else if (!Home.IsGlobal)
                LeaveGlobal(atOnce: false);     // it may have been joined already
            Connect(watched);
            Evaluate();
        }

        Context.Parent.Tell(new Allowed { Number = _memory.LastAllowNumber });     // the Allow command may have caused the failure
    }

    private void OnWatch(Watch watch)
    {
        bool isSameHome = _state is not null && Home == watch.Home;
        _memory.Watched = watch;
        if (!isSameHome)
            Reset();
        Connect(watch);
        Evaluate();
    }

    private void Reset()
    {
        _memory.Reset();
        _facts = new(_mesh, Home, _memory, _clock.Now);
        _state = FallbackState.Start(_clock.Now);
        _reported = null;
    }

    private void Connect(Watch watch) => _signaling.Tell(new SignalingProtocol.Connect(
        watch.Hub, _state!.IsSessionInGlobal ? NetworkName.Global : watch.Home, watch.Home, watch.Unlisted));

    private void OnUnwatch()
    {
        _memory.Watched = null;
        _state = null;
        _due = null;
        Timers.CancelAll();
    }

    private void OnAllow(Allow allow)
    {
        _memory.LastAllowNumber = allow.Number;
        if (_memory.Watched is { } watched)
            _memory.Watched = watched with { Allowed = allow.IsAllowed };
        Evaluate();
        Sender.Tell(new Allowed { Number = allow.Number });
    }

    private void OnLinks(LinkTable links)
    {
        _facts.On(links, isAway: _state is not { IsSessionInGlobal: false }, _clock.Now);
        Evaluate();
    }

    private void OnCheck()
    {
        _due = null;
        Evaluate();
    }

    private void Evaluate()
    {
        if (_state is null || _memory.Watched is not { } watched)
            return;
        MonotonicTime now = _clock.Now;
        HomeCensus.Numbers numbers = _facts.Count(now, out MonotonicTime? nextChange);
        FallbackHealth health = _facts.Health(numbers, watched.Allowed);
        (FallbackState next, var effects, MonotonicTime? deadline) = FallbackPolicy.Evaluate(_state, health, Rules, _random, now);
        bool wasInGlobal = _state.IsInGlobal;
        if (next.Phase != _state.Phase)
            MeshLog.FallbackChanged.To(_log, watched.Home, _state.Phase, next.Phase, numbers.Home, numbers.IsKnown ? "" : " or more");
        _state = next;
        Assessed assessed = Assess(numbers, deadline);
        foreach (FallbackEffect effect in effects)
            Perform(effect, wasInGlobal, numbers, assessed);
        Report(assessed);
        ScheduleCheck(MonotonicTime.Earlier(deadline, nextChange), now);
    }

    private Assessed Assess(HomeCensus.Numbers numbers, MonotonicTime? check) => new(
        new FallbackStatus(_state!.Phase, numbers.IsKnown ? numbers.Home : null, DateOf(_state.Since), DateOf(check))
        {
            UnreachableHomePeers = _facts.CountUnreachable(_clock.Now),
        },
        _facts.HubCount);

    // The two clocks are not read at the same instant, and that noise must not look like a change of the status.
    private long? DateOf(MonotonicTime? time)
    {
        DateTimeOffset startDate = _clock.ToUtc(MonotonicTime.Start);
        if ((startDate - _startDate).Duration() > ClockNoise)
            _startDate = startDate;
        return (_startDate + (time - MonotonicTime.Start))?.ToUnixTimeMilliseconds();
    }

    // Each move has two steps. Enter joins a network beside the active one, and Activate switches the messages to it once it has a link.
    private void Perform(FallbackEffect effect, bool wasInGlobal, HomeCensus.Numbers numbers, Assessed assessed)
    {
        switch (effect)
        {
            case FallbackEffect.EnterGlobal:
                Enter(NetworkName.Global);
                break;
            case FallbackEffect.EnterHome:
                Enter(Home);
                break;
            case FallbackEffect.ActivateGlobal:
                Switch(
                    NetworkName.Global,
                    $"fell back to '{NetworkName.Global}': '{Home}' has {TooFew(numbers.Home, assessed.Status.UnreachableHomePeers)}",
                    assessed,
                    [new NetworkProtocol.ToRouter(Home, new NetworkRouterProtocol.Escalate(_globalRouter)), new NetworkProtocol.RestNetwork(Home)]);
                break;
            case FallbackEffect.ActivateHome when wasInGlobal:
                ReturnHome($"it has {Peers(numbers.Return)} again", assessed);
                break;

            // The fallback was called off before the switch.
            case FallbackEffect.ActivateHome:
                LeaveGlobal(atOnce: false);
                break;
            case FallbackEffect.EndGlobal:
                LeaveGlobal(atOnce: true);
                Enter(Home);
                if (wasInGlobal)
                    ReturnHome("fallback is forbidden", assessed);
                break;
        }
    }

    private void Enter(NetworkName network)
    {
        _networks.Tell(new NetworkProtocol.JoinNetwork(network));
        _signaling.Tell(new SignalingProtocol.Move(network));
    }

    private void LeaveGlobal(bool atOnce) => _networks.Tell(new NetworkProtocol.LeaveNetwork(NetworkName.Global, atOnce, _globalRouter));

    // The home router notifies the global router after its last escalated message. The global router then leaves "global".
    // The command to suspend home may still be on its way through the mesh, so the one to resume it takes the same path.
    private void ReturnHome(string reason, Assessed assessed) => Switch(
        Home, $"back home in '{Home}': {reason}", assessed,
        [new NetworkProtocol.JoinNetwork(Home), new NetworkProtocol.ToRouter(Home, new NetworkRouterProtocol.ReturnHome())]);

    // The mesh actor changes the active network and forwards the commands in one step, so no message falls between the two.
    private void Switch(NetworkName network, string reason, Assessed assessed, ImmutableArray<NetworkProtocol.ICommand> commands)
    {
        _reported = assessed;
        _memory.IsInGlobal = network != Home;
        Context.Parent.Tell(new Switched(network, reason, assessed, commands));
    }

    private string TooFew(int reachable, int unreachable) => unreachable == 0 ? $"{Peers(reachable)}, fewer than {Rules.Threshold}"
        : reachable == 0 ? $"{Peers(unreachable)}, none reachable"
        : $"{Peers(reachable + unreachable)}, only {reachable} reachable";

    private static string Peers(int count) => Plural.Of(count, "peer");

    private void Report(Assessed assessed)
    {
        if (assessed == _reported)
            return;
        _reported = assessed;
        Context.Parent.Tell(assessed);
    }

    private void ScheduleCheck(MonotonicTime? due, MonotonicTime now)
    {
        if (due == _due)
            return;
        _due = due;
        if (due is not { } at)
            Timers.Cancel("check");
        else
            Timers.StartSingleTimer("check", Check.Instance, at - now > MinDelay ? at - now : MinDelay);
    }

    private sealed class Check : IDeadLetterSuppression
    {
        public static readonly Check Instance = new();
    }
}
