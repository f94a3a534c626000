using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors;

/// <summary>The connection to one remote peer in one network. It takes each connection attempt from its handshake to the end of its link.</summary>
/// <remarks>
/// Two attempts can exist at once: a peer that lost its end of the link sends a new offer, and the new link replaces the old one when it opens. The
/// traffic of the open link is handled by <see cref="ReceivedFrames"/>, <see cref="SentFrames"/> and <see cref="LinkStreams"/>.
/// </remarks>
public sealed class RemotePeerActor : GuardedActor, IWithTimers
{
    private readonly RemotePeerContext _context;
    private readonly MeshContext _mesh;
    private readonly RemoteEnd _remote;
    private readonly LinkOutput _output;
    private readonly LinkHandshakes _handshakes;
    private readonly LinkHealth _health;
    private readonly LinkStreams _streams;
    private readonly SentFrames _sent;
    private readonly ReceivedFrames _received;
    private readonly RosterGate? _gate;      // null unless the network is managed
    private readonly RosterWatch? _watch;
    private LinkEntry? _listedOnDemand;

    /// <summary>Creates the actor without a handshake or a link.</summary>
    internal RemotePeerActor(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router)
        : this(mesh, network, peer, router, ActorRefs.Nobody)
    {
    }

    private RemotePeerActor(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router, IActorRef streams)
    {
        ActorClock clock = new(this, mesh.ClockOf(Context));
        _mesh = mesh;
        _remote = new(peer, network);
        _output = new(mesh, _remote, router, clock, EndLink);
        _context = new(mesh, _remote, _output, Self, Context.Parent, router, streams, clock, mesh.LogOf(Context), EndLink);
        _handshakes = new(mesh, _remote, Self, Context.Parent, _context.Log);
        if (mesh.ManagedIn(network) is { } managed)
        {
            _gate = new(mesh, managed, _remote, _handshakes, _output, clock, Attach, EndLink);
            _watch = RosterWatch.Start(managed, Self);
        }

        _health = new(_context);
        _streams = new(_context);
        _sent = new(_context);
        _received = new(_context, _health, _streams, _sent.Receipts, _gate);
    }

    /// <summary>The phases of one connection attempt, in order. The transport's events carry the attempt's number.</summary>
    private enum Phase
    {
        /// <summary>Offer, answer and candidates are exchanged.</summary>
        Handshake,

        /// <summary>Only in a managed network: the link has opened, but carries only the roster until both peers have proved to be members.</summary>
        Admission,

        Open,

        /// <summary>It has failed, closed or been replaced, so its late events are discarded.</summary>
        Ended,
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the actor's <see cref="Akka.Actor.Props"/>.</summary>
    internal static Props Props(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router) =>
        ActorFactory<RemotePeerActor>.Props(() => new RemotePeerActor(mesh, network, peer, router));

    /// <summary>Creates the props of an actor that passes incoming transfers to a <see cref="StreamsActor"/>.</summary>
    internal static Props Props(MeshContext mesh, NetworkName network, PeerId peer, IActorRef router, IActorRef streams) =>
        ActorFactory<RemotePeerActor>.Props(() => new RemotePeerActor(mesh, network, peer, router, streams));

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        // First, so that nothing more is sent to a member that has just been removed.
        _gate?.Update();
        switch (message)
        {
            case LinkCallbacks.Arrived m: OnArrived(m); break;
            case LinkCallbacks.Opened m: OnOpened(m); break;
            case LinkCallbacks.Closed m: OnClosed(m); break;
            case CloseLink m: OnCloseLink(m); break;
            case LeaveLink: _output.Leave(); break;
            case Probe m: _health.Probes.Probe(m.HasLeftHub, m.AllowsSlowLine); break;

            case MakeOffer m when _gate is { IsTransferring: true }: _handshakes.Command = m.Number; break;
            case MakeOffer m: _handshakes.Offer(m); break;
            case TakeOffer m: _handshakes.Answer(m); break;
            case TakeSignal m: OnSignal(m); break;
            case AbandonHandshake m: OnAbandon(m.Reason); break;
            case LinkCallbacks.Emitted m: _handshakes.OnEmitted(m); break;
            case LinkCallbacks.Failed m: _handshakes.OnFailed(m); break;

            case MediaRenegotiation.Answered m: _received.Media.OnAnswered(m); break;
            case RosterProtocol.Changed: break;      // handled by the update above
            case ActorClock.Due m: m.Call(); break;
            default: PassToParts(message); break;
        }
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _watch?.Stop();
        _handshakes.Stop();
        _output.LeaveScheduler();

        // A neighbour forgets a peer that says it left. After a fault this peer is still a member and wants to reconnect, so it sends no goodbye.
        bool isFault = HasFailed || _mesh.Fault.IsSet;
        string reason = isFault ? LinkReasons.InternalFault : LinkReasons.LeftNetwork;
        EndTraffic(new LinkEnding(reason));
        if (!isFault)
            _output.SendGoodbye(reason);
        _remote.Link?.Close(reason);
    }

    private Phase PhaseOf(int attempt)
    {
        if (attempt == _remote.LinkNumber)
            return Phase.Open;
        if (_gate?.IsHolding(attempt) == true)
            return Phase.Admission;
        return _handshakes.IsCurrent(attempt) ? Phase.Handshake : Phase.Ended;
    }

    private void PassToParts(object message)
    {
        bool isHandled = _sent.TryHandle(message, Sender) || _streams.TryHandle(message, Sender);
        if (!isHandled)
            Unhandled(message);
    }

    private void OnSignal(TakeSignal signal)
    {
        _health.Probes.OnSignal();
        _handshakes.OnSignal(signal);
    }

    private void OnAbandon(string reason)
    {
        bool isPostponed = _gate?.TryOutlast(reason) == true;
        if (!isPostponed)
            _handshakes.Abandon(reason);
    }

    private void OnOpened(LinkCallbacks.Opened opened)
    {
        if (PhaseOf(opened.Attempt) != Phase.Handshake)
        {
            opened.Link.Close("handshake was abandoned");
            return;
        }

        opened.Link.Start(new LinkCallbacks(Self, opened.Attempt));
        if (_gate is null)
            Attach(opened);
        else
            _gate.Begin(opened);
    }

    private void OnArrived(LinkCallbacks.Arrived arrived)
    {
        switch (PhaseOf(arrived.Attempt))
        {
            case Phase.Open: _received.Take(arrived.Frame); break;
            case Phase.Admission: _gate!.Take(arrived.Frame); break;
            default: arrived.Frame.Release(); break;
        }
    }

    private void OnClosed(LinkCallbacks.Closed closed)
    {
        switch (PhaseOf(closed.Attempt))
        {
            case Phase.Open: EndLink(new LinkEnding(closed.Reason, LeftNetwork: closed.Reason == LinkReasons.LeftNetwork)); break;
            case Phase.Admission: _handshakes.Abandon(closed.Reason); break;
        }
    }

    private void OnCloseLink(CloseLink command)
    {
        if (_remote.Link is null)
            return;
        if (command.Notify)
            _output.SendLast(new EvictionNotice(_mesh.Self, command.Reason).Encode());
        else
            _output.SendGoodbye(command.Reason);
        EndLink(new LinkEnding(command.Reason, OnPurpose: true));
    }

    private void Attach(LinkCallbacks.Opened opened)
    {
        bool isOutgoing = _handshakes.Complete();
        if (_remote.Link is not null)
            Detach(new LinkEnding(LinkReasons.Replaced), isReplaced: true);
        _remote.Attach(opened.Attempt, opened.Link);
        _output.OnLinkOpened(_context.IsOnDemand);
        Context.Parent.Tell(new LinkOpened(_remote.Id, opened.Link, isOutgoing));
        _health.Start(opened.Link);
        if (_context.IsOnDemand)
        {
            _listedOnDemand = new(_remote.Id, Self, opened.Link, isOutgoing, _context.Clock.UtcNow);
            _mesh.Counters.OnDemandLinks.Add(_listedOnDemand);
        }
    }

    private void EndLink(LinkEnding end)
    {
        _context.Log.Debug("Link to {Peer} in {Network} ended: {Reason}", _remote.Id, _remote.Network, end.Reason);
        Detach(end, isReplaced: false);
    }

    private void Detach(LinkEnding end, bool isReplaced)
    {
        ILink link = _remote.Link!;
        link.Close(end.Reason);
        _output.LeaveScheduler();
        _remote.Detach();
        _health.Stop();
        _received.DiscardIncomplete();
        _output.OnLinkEnded(isReplaced);
        EndTraffic(end);
        Context.Parent.Tell(new LinkClosed(_remote.Id, link.Kind, end.Reason, end.OnPurpose, end.LeftNetwork));
    }

    private void EndTraffic(LinkEnding end)
    {
        if (_listedOnDemand is not null)
            _mesh.Counters.OnDemandLinks.Remove(_listedOnDemand);
        _listedOnDemand = null;
        _received.FlushGossip();
        _streams.BreakAll(end);
    }
}
