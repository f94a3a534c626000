using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One end of a bridge: a mesh of this process.</summary>
/// <param name="End">Its network and its id there.</param>
/// <param name="Mesh">Its actor.</param>
/// <param name="View">Raises the messages that the mesh receives.</param>
internal sealed record BridgeSide(BridgeEnd End, IActorRef Mesh, MeshView View)
{
    /// <summary>Creates the side for a mesh once it has started, from its home network and its id.</summary>
    public static async Task<BridgeSide> OfAsync(PeerPigeonMesh mesh)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        return new(new BridgeEnd(mesh.OriginalNetworkName, mesh.PeerId), await mesh.Actor, mesh.View);
    }
}

/// <summary>
/// Carries messages between two networks, each with a mesh of this process as a member (docs/browsers/bridges.md).
/// </summary>
/// <remarks>
/// <see cref="BridgePolicy"/> makes all decisions. The other mesh republishes a forwarded message under its own id. The actor stops when either mesh
/// stops.
/// </remarks>
internal sealed class BridgeActor : UntypedActor
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly BridgeSide _a, _b;
    private readonly Destination _toA, _toB;
    private readonly BridgePolicy _policy;
    private readonly MeshClock _clock;
    private readonly BridgeCounters _counters;
    private readonly int _maxPending;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Action<GossipFrame, RawJson, bool, BridgeTrail?>? _onDelivered;
    private int _queued;
    private long _busy;
    private MonotonicTime? _warnedOfDropsAt;
    private bool _hasWarnedOfGrant;

    /// <summary>Creates the actor. It subscribes to both meshes when it starts.</summary>
    public BridgeActor(BridgeSide a, BridgeSide b, BridgeSettings settings, BridgeCounters counters)
    {
        _a = a;
        _b = b;
        _clock = new(Context.System.Scheduler, a.View.Runtime.WallClock);
        _toA = new(a);
        _toB = new(b);
        _counters = counters;
        _maxPending = settings.Pending;
        (BridgeRules rules, BridgeGrants grants) = settings.For(a.End, b.End, _clock.UtcNow);
        _policy = new(rules, grants, _clock.Now);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReceivedFrame m: OnReceived(m); WarnIfBusy(); break;
            case Answered m: OnAnswered(m); break;
            case Terminated: Context.Stop(Self); break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>Creates the props for this actor.</summary>
    public static Props Props(BridgeSide a, BridgeSide b, BridgeSettings settings, BridgeCounters counters) =>
        ActorFactory<BridgeActor>.Props(() => new BridgeActor(a, b, settings, counters));

    /// <inheritdoc />
    protected override void PreStart()
    {
        Context.Watch(_a.Mesh);
        Context.Watch(_b.Mesh);
        IActorRef self = Self;
        _onDelivered = (frame, content, verified, trail) =>
        {
            if (Interlocked.Increment(ref _queued) <= _maxPending)
            {
                self.Tell(new ReceivedFrame(frame, content, verified, trail), ActorRefs.NoSender);
                return;
            }

            Interlocked.Decrement(ref _queued);
            _counters.Count(BridgeVerdict.Busy);
        };
        _a.View.Events.Delivered += _onDelivered;
        _b.View.Events.Delivered += _onDelivered;
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _a.View.Events.Delivered -= _onDelivered;
        _b.View.Events.Delivered -= _onDelivered;
        if (_toA.Pending + _toB.Pending is > 0 and var pending)
            MeshLog.BridgeDrops.To(_log, _a.End.Network, _b.End.Network, $"it stopped while {pending} were waiting to be sent");
    }

    private void OnReceived(ReceivedFrame received)
    {
        Interlocked.Decrement(ref _queued);
        GossipFrame frame = received.Frame;
        var message = new BridgeHeard(frame.Network, frame.Id, frame.Subtype, frame.From, frame.To is not null, received.Verified, received.Trail);
        Destination destination = frame.Network == _a.End.Network ? _toB : _toA;
        if (destination.Pending >= _maxPending)
        {
            Drop(frame.Network, BridgeVerdict.Busy);
            return;
        }

        BridgeVerdict verdict = _policy.Decide(message, _clock.Now, _clock.UtcNow, out (BridgeEnd To, BridgeTrail Trail) relay);
        if (verdict != BridgeVerdict.Relay)
        {
            Drop(frame.Network, verdict);
            return;
        }

        BridgeEvent.Relayed relayed = new(frame.Network, relay.To.Network, relay.Trail);
        destination.Pending++;
        destination.Mesh.Tell(
            new MeshProtocol.TellOn(relay.To.Network, frame.Subtype, received.Content, relay.Trail),
            Context.ActorOf(ActorFactory<ReplyActor>.Props(() => new ReplyActor(destination, relayed))));
    }

    private void Drop(NetworkName network, BridgeVerdict verdict)
    {
        _counters.Count(verdict);
        Context.System.EventStream.Publish(new BridgeEvent.Dropped(network, verdict));
        if (verdict == BridgeVerdict.TooFast)
            WarnOfDrops("they arrive faster than bridge.messages-per-second");
        if (verdict != BridgeVerdict.NotGranted || _hasWarnedOfGrant)
            return;
        _hasWarnedOfGrant = true;
        MeshLog.BridgeNotGranted.To(_log, _a.End.Network, _b.End.Network);
    }

    private void OnAnswered(Answered answered)
    {
        answered.To.Pending--;
        switch (answered.Answer)
        {
            case NetworkRouterProtocol.Published:
                _counters.Count(BridgeVerdict.Relay);
                Context.System.EventStream.Publish(answered.Message);
                break;
            case NetworkRouterProtocol.PublishFailed m: OnFailed(m.Code, m.Message); break;
            case MeshProtocol.Refused m: OnFailed(m.Code, m.Message); break;
        }
    }

    private void OnFailed(string code, string message)
    {
        _counters.CountFailed();
        Context.System.EventStream.Publish(new BridgeEvent.Failed(code, message));
        WarnOfDrops(message);
    }

    // The counter also has the messages that were dropped before the mailbox.
    private void WarnIfBusy()
    {
        long busy = _counters.Of(BridgeVerdict.Busy);
        if (busy > _busy)
            WarnOfDrops("more than bridge.pending are waiting");
        _busy = busy;
    }

    private void WarnOfDrops(string reason)
    {
        if (_warnedOfDropsAt is { } last && _clock.Now - last < WarningInterval)
            return;
        _warnedOfDropsAt = _clock.Now;
        MeshLog.BridgeDrops.To(_log, _a.End.Network, _b.End.Network, reason);
    }

    private sealed record ReceivedFrame(GossipFrame Frame, RawJson Content, bool Verified, BridgeTrail? Trail);

    private sealed record Answered(Destination To, BridgeEvent.Relayed Message, object Answer);

    /// <summary>One direction. Each has its own limit, so that a slow network does not stop the messages that come from it.</summary>
    private sealed class Destination(BridgeSide side)
    {
        public IActorRef Mesh => side.Mesh;

        public int Pending { get; set; }
    }

    /// <summary>Takes the answer for one message, because answers do not name their message, and can overtake each other.</summary>
    private sealed class ReplyActor(Destination to, BridgeEvent.Relayed relayed) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            Context.Parent.Tell(new Answered(to, relayed, message));
            Context.Stop(Self);
        }
    }
}
