using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Starts, stops and supervises one <see cref="NetworkActor"/> for each network that the mesh is in, and forwards commands to them.
/// </summary>
internal sealed class NetworksActor : GuardedActor, IWithTimers
{
    /// <summary>A network whose actor fails twice within this time is not joined again at once.</summary>
    private static readonly TimeSpan RepeatedFaultWindow = TimeSpan.FromSeconds(10);

    /// <summary>The delay before rejoining after a repeated failure.</summary>
    private static readonly TimeSpan RejoinAfter = TimeSpan.FromSeconds(1);

    private readonly MeshContext _mesh;
    private readonly IActorRef _signaling;
    private readonly SortedDictionary<NetworkName, IActorRef> _networks = [];
    private readonly SortedDictionary<NetworkName, Leaving> _leaving = [];
    private readonly SortedDictionary<NetworkName, MonotonicTime> _faults = [];
    private readonly RetainedCommands _commands = new();
    private readonly NetworkMemories _memories;
    private NetworkName? _home;
    private IActorRef? _leaver;
    private HubAvailability _hub = new(IsGone: false);
    private SpareHubs _spares = SpareHubs.None;

    private NetworksActor(MeshContext mesh, IActorRef signaling, NetworkMemories memories)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        _mesh = mesh;
        _signaling = signaling;
        _memories = memories;
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        if (message is ICommand command)
            _commands.Record(command);
        switch (message)
        {
            case TakeSignal m: OnSignal(m); break;
            case ToRouter m: Forward(m.Network, m, new NetworkRouterProtocol.PublishFailed(MeshErrors.NotConnected, NotJoined(m.Network))); break;
            case ToDht m: Forward(m.Network, m, new MeshProtocol.Refused(MeshErrors.NotConnected, NotJoined(m.Network))); break;
            case Locate m: Find(m.Network)?.Forward(m); break;
            case SetHome m: _home = m.Home; break;
            case SendBinaryTo m: Forward(m.Network, m, new RemotePeerProtocol.BinaryTaken(Transport.SendOutcome.Closed)); break;
            case OpenStreamTo m: Forward(m.Network, m, NoLinkTo(m.To)); break;
            case HubAvailability m: OnHubAvailability(m); break;
            case SpareHubs m: _spares = m; Find(_home ?? default)?.Tell(m); break;
            case MembersWanted m: Find(_home ?? default)?.Tell(m); break;
            case MeetNewcomers m: Forward(m.Network, m, new MeshProtocol.Refused(MeshErrors.NotConnected, NotJoined(m.Network))); break;
            case JoinNetwork m: OnJoin(m); break;
            case Rejoin m: OnRejoin(m.Network); break;
            case RestNetwork m: Find(m.Network)?.Tell(m); break;
            case LeaveNetwork m: OnLeave(m); break;
            case LeaveAll: OnLeaveAll(); break;
            case Terminated m: OnTerminated(m); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    internal static Props Props(MeshContext mesh, IActorRef signaling, NetworkMemories memories) =>
        ActorFactory<NetworksActor>.Props(() => new NetworksActor(mesh, signaling, memories));

    /// <inheritdoc />
    /// <remarks>A network whose actor fails ends, and is joined again, whatever it was doing.</remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    // A failure of this actor restarts the whole mesh.
    private protected override void OnFault() => _mesh.Fault.Set();

    private void OnJoin(JoinNetwork join)
    {
        Timers.Cancel(join.Network);
        if (_leaving.TryGetValue(join.Network, out Leaving? leaving))
            _leaving[join.Network] = leaving with { Rejoin = true };
        else if (_networks.TryGetValue(join.Network, out IActorRef? network))
            network.Tell(join);
        else
        {
            // No new actor is created while the previous one is stopping, so the memory is never shared.
            NetworkMemory memory = _memories.Of(join.Network, () => new(_mesh.Settings.Router, _mesh.ClockOf(Context).Now));
            MeshContext mesh = _mesh.In(join.Network, _home ?? join.Network);
            network = Context.Watch(Context.ActorOf(
                NetworkActor.Props(mesh, join.Network, Context.Parent, _signaling, memory), Uri.EscapeDataString(join.Network.Value)));
            _networks[join.Network] = network;
            network.Tell(_hub);
            if (!_spares.Hubs.IsEmpty)
                network.Tell(_spares);
            foreach (ICommand retained in _commands.Of(join.Network))
                network.Tell(retained);
        }
    }

    private void OnHubAvailability(HubAvailability availability)
    {
        _hub = availability;
        foreach (IActorRef network in _networks.Values)
            network.Tell(availability);
    }

    private void RejoinSoon(NetworkName network)
    {
        MonotonicTime now = _mesh.ClockOf(Context).Now;
        bool isFirst = now - _faults.GetValueOrDefault(network) >= RepeatedFaultWindow;
        _faults[network] = now;
        if (isFirst)
            OnRejoin(network);
        else
            Timers.StartSingleTimer(network, new Rejoin(network), RejoinAfter);
    }

    // Announce again, for peers that forgot this one or gave up on it in the meantime.
    private void OnRejoin(NetworkName network)
    {
        OnJoin(new JoinNetwork(network));
        _signaling.Tell(new SignalingProtocol.AnnounceAgain(network));
    }

    private void OnLeave(LeaveNetwork leave)
    {
        Timers.Cancel(leave.Network);
        if (_leaving.TryGetValue(leave.Network, out Leaving? leaving))
        {
            _leaving[leave.Network] = leaving with { Rejoin = false };
            if (leave.AtOnce)
                leaving.Actor.Tell(leave);
        }
        else if (_networks.Remove(leave.Network, out IActorRef? network))
        {
            _leaving[leave.Network] = new(network, Rejoin: false);
            network.Tell(leave);
        }
    }

    private void OnLeaveAll()
    {
        _leaver = Sender;
        Timers.CancelAll();
        foreach (NetworkName network in _networks.Keys.ToArray())
            OnLeave(new LeaveNetwork(network));
        foreach ((NetworkName network, Leaving leaving) in _leaving.ToArray())
            _leaving[network] = leaving with { Rejoin = false };
        ReportAllLeft();
    }

    private void ReportAllLeft()
    {
        if (_leaver is null || _networks.Count + _leaving.Count > 0)
            return;
        _leaver.Tell(new AllLeft());
        _leaver = null;
    }

    // A network has been left when its actor and all descendants have stopped, which closes every link.
    private void OnTerminated(Terminated terminated)
    {
        NetworkName network = _networks.Concat(_leaving.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Actor)))
            .First(pair => pair.Value.Equals(terminated.ActorRef)).Key;
        bool isFault = _networks.Remove(network);
        Context.Parent.Tell(new NetworkReset(network, isFault ? LinkReasons.InternalFault : LinkReasons.LeftNetwork));
        if (isFault)
            RejoinSoon(network);
        else if (_leaving.Remove(network, out Leaving? leaving) && leaving.Rejoin)
            OnJoin(new JoinNetwork(network));
        ReportAllLeft();
    }

    private void OnSignal(TakeSignal signal)
    {
        if (Find(signal.Message.Network ?? NetworkName.Global) is { } network)
            network.Tell(signal);
        else
            _mesh.Counters.Drop(DropReason.SignalOfOtherNetwork);
    }

    private void Forward(NetworkName network, ICommand command, object otherwise)
    {
        if (Find(network) is { } actor)
            actor.Forward(command);
        else
            Sender.Tell(otherwise);
    }

    private static string NotJoined(NetworkName network) => $"the mesh is not in network '{network}'; connect first";

    private IActorRef? Find(NetworkName network) => _networks.GetValueOrDefault(network);

    private sealed record Leaving(IActorRef Actor, bool Rejoin);

    private sealed record Rejoin(NetworkName Network) : IDeadLetterSuppression;
}
