using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The root actor of one local peer. It supervises the peer's other actors (<see cref="MeshChildren"/>), passes the API's calls to them
/// (<see cref="CallRouter"/>), and turns their events into the peer's status.
/// </summary>
internal sealed class MeshActor : GuardedActor, IWithUnboundedStash
{
    private readonly MeshActorContext _context;
    private readonly MeshChildren _children;
    private readonly Deliveries _deliveries;
    private readonly CallRouter _calls;
    private readonly HubEvents _hub;
    private readonly MeshConnection _connection;
    private readonly NetworkEvents _networks;
    private Phase _phase;
    private long _fallbackChoice;      // the number of the latest Allow that was sent to the fallback supervisor
    private bool _isRestarting;

    private MeshActor(MeshContext mesh, MeshView view, bool unlisted, RetainedMeshState retained)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ArgumentNullException.ThrowIfNull(view);
        _context = new(mesh, view, unlisted, retained, Context);
        _children = _context.Children;
        retained.Bridged ??= new(_context.Mesh, _context.Clock);
        _deliveries = new(_context.Mesh, view, retained.Bridged, _context.Log);
        HomeCounter home = new(_context);
        _hub = new(_context);
        _connection = new(_context, _hub, home);
        _calls = new(_context, _connection);
        _networks = new(_context, _connection, home);
    }

    /// <summary>Events are handled in every phase. The API's commands are handled only while running, and otherwise wait in order.</summary>
    private enum Phase
    {
        Running,

        /// <summary>The fallback supervisor has yet to confirm whether "global" may be used. Once forbidden, nothing may go out there.</summary>
        ApplyingFallbackChoice,

        /// <summary>The actor has restarted, and its mailbox may still hold events of the former children, about links that are gone.</summary>
        Recovering,
    }

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh, MeshView view, bool unlisted)
    {
        RetainedMeshState retained = new();
        return ActorFactory<MeshActor>.Props(() => new MeshActor(mesh, view, unlisted, retained));
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkRouterProtocol.Deliver m: _deliveries.Deliver(m, Sender); break;
            case NetworkProtocol.BinaryArrived m: _deliveries.Deliver(m); break;
            case NetworkProtocol.StreamArrived m: _deliveries.Deliver(m.Stream); break;

            // These never wait: each names its network, or goes to an actor that chooses the network itself.
            case MessagingProtocol.ICommand or CommandQueue: _children.Messaging.Forward(message); break;
            case RosterProtocol.Administer or RosterProtocol.PollMembers: _context.Mesh.Roster!.Forward(message); break;
            case NetworkProtocol.ToRouter m: _context.Dispatch.Send(m, Sender); break;
            case NetworkProtocol.ToDht m: _context.Dispatch.Send(m, Sender); break;

            case ICommand when _phase != Phase.Running: Stash.Stash(); break;
            case ICommand m: OnCommand(m); break;
            case FallbackProtocol.Allowed m when Sender.Equals(_children.Fallback): OnFallbackChoiceApplied(m.Number); break;
            case Recover: OnRecover(); break;
            default: OnEvent(message); break;
        }
    }

    /// <inheritdoc />
    /// <remarks>A failure of the networks actor restarts the whole mesh. Other children restart on their own and retain their inputs.</remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        error => Sender.Equals(_children.Networks) ? Directive.Escalate : Akka.Actor.SupervisorStrategy.DefaultDecider.Decide(error));

    private protected override void OnFault() => _context.Mesh.Fault.Set();

    /// <inheritdoc />
    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        _connection.CompleteDisconnect();      // all children stop now
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _phase = Phase.Recovering;
        Self.Tell(Recover.Instance);
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        if (!_isRestarting)
            _context.View.Ending.End();
    }

    private void OnCommand(ICommand command)
    {
        switch (command)
        {
            case ConnectMesh m: Sender.Tell(_connection.Connect(m.Hub)); break;
            case DisconnectMesh: _connection.Disconnect(Sender); break;
            case ChangeNetwork m: ReplyIfAsked(_connection.ChangeHome(m)); break;
            case AllowFallback m: OnAllowFallback(m); break;
            case ListNetworks: _hub.ListNetworks(Sender, Self); break;
            default: OnCall(command); break;
        }
    }

    private void OnCall(ICommand call)
    {
        if (!_calls.TryRoute(call, Sender))
            Unhandled(call);
    }

    private void OnEvent(object message)
    {
        bool isHandled = _networks.TryHandle(message) || _hub.TryHandle(message) || _connection.TryHandle(message);
        if (!isHandled)
            Unhandled(message);
    }

    private void OnAllowFallback(AllowFallback command)
    {
        _context.Report.Change(
            MeshStatusChange.Setting,
            command.Allow ? "fallback to the global network is allowed" : "fallback to the global network is forbidden",
            _context.Status with { AllowGlobalFallback = command.Allow });
        _context.View.Overlay.CompleteChange(command.Number);
        _phase = Phase.ApplyingFallbackChoice;
        _fallbackChoice++;
        _children.Fallback.Tell(new FallbackProtocol.Allow(command.Allow) { Number = _fallbackChoice });
        ReplyIfAsked(new Done());
    }

    private void OnFallbackChoiceApplied(long number)
    {
        if (_phase == Phase.ApplyingFallbackChoice && number == _fallbackChoice)
            Run();
    }

    private void OnRecover()
    {
        Run();
        _connection.Recover();
    }

    private void Run()
    {
        _phase = Phase.Running;
        Stash.UnstashAll();
    }

    // SetNetworkName and SetAllowGlobalFallback await no reply, so one would be logged as a dead letter.
    private void ReplyIfAsked(object reply)
    {
        if (!Sender.IsNobody() && !Sender.Equals(Context.System.DeadLetters))
            Sender.Tell(reply);
    }

    /// <summary>Sent to self after a restart. It arrives after the last messages of the previous children.</summary>
    private sealed class Recover
    {
        public static readonly Recover Instance = new();
    }
}
