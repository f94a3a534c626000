using Akka.Actor;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One end of a bridge: a mesh of this process.</summary>
/// <param name="End">Its network and its id there.</param>
/// <param name="Mesh">Its actor.</param>
/// <param name="View">Raises the messages that the mesh receives.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BridgeSide(BridgeEnd End, IActorRef Mesh, MeshView View)
{
    /// <summary>Creates the side for a mesh once it has started, from its home network and its id.</summary>
    public static async Task<BridgeSide> OfAsync(PeerPigeonMesh mesh)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        return new(new(mesh.OriginalNetworkName, mesh.PeerId), await mesh.Actor, mesh.View);
    }
}

/// <summary>
/// Carries messages between two networks, each with a mesh of this process as a member (docs/reference/bridges.md, "What a bridge carries").
/// </summary>
/// <remarks>
/// <see cref="BridgePolicy"/> makes all decisions. The other mesh republishes a forwarded message under its own id. The actor stops when either mesh
/// stops.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BridgeActor : UntypedActor
{
    private readonly BridgeSide _a, _b;
    private readonly BridgePolicy _policy;
    private readonly BridgeCounters _counters;
    private readonly int _maxPending;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Action<GossipFrame, RawJson, bool, BridgeTrail?>? _onDelivered;
    private int _queued;
    private int _pendingPublishes;
    private bool _warned;

    /// <summary>Creates the actor. It subscribes to both meshes when it starts.</summary>
    public BridgeActor(BridgeSide a, BridgeSide b, BridgeSettings settings, BridgeCounters counters)
    {
        _a = a;
        _b = b;
        _counters = counters;
        _maxPending = settings.Pending;
        (BridgeRules rules, BridgeGrants grants) = settings.For(a.End, b.End, Now);
        _policy = new(rules, grants, Now);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReceivedFrame m: OnReceived(m); break;
            case NetworkRouterProtocol.Published: _pendingPublishes--; break;
            case NetworkRouterProtocol.PublishFailed m: OnFailed(m.Code, m.Message); break;
            case MeshProtocol.Refused m: OnFailed(m.Code, m.Message); break;
            case Terminated: Context.Stop(Self); break;
            default: Unhandled(message); break;
        }
    }

    private static DateTimeOffset Now => Context.System.Scheduler.Now;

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
        _a.View.Delivered += _onDelivered;
        _b.View.Delivered += _onDelivered;
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _a.View.Delivered -= _onDelivered;
        _b.View.Delivered -= _onDelivered;
    }

    private void OnReceived(ReceivedFrame received)
    {
        Interlocked.Decrement(ref _queued);
        GossipFrame frame = received.Frame;
        var message = new BridgeHeard(frame.Network, frame.Id, frame.Subtype, frame.From, frame.To is not null, received.Verified, received.Trail);
        if (_pendingPublishes >= _maxPending)
        {
            Drop(frame.Network, BridgeVerdict.Busy);
            return;
        }

        BridgeVerdict verdict = _policy.Decide(message, Now, out (BridgeEnd To, BridgeTrail Trail) relay);
        if (verdict != BridgeVerdict.Relay)
        {
            Drop(frame.Network, verdict);
            return;
        }

        _counters.Count(verdict);
        _pendingPublishes++;
        (relay.To == _a.End ? _a : _b).Mesh.Tell(new MeshProtocol.TellOn(relay.To.Network, frame.Subtype, received.Content, relay.Trail));
        Context.System.EventStream.Publish(new BridgeEvent.Relayed(frame.Network, relay.To.Network, relay.Trail));
    }

    private void Drop(NetworkName network, BridgeVerdict verdict)
    {
        _counters.Count(verdict);
        Context.System.EventStream.Publish(new BridgeEvent.Dropped(network, verdict));
        if (verdict != BridgeVerdict.NotGranted || _warned)
            return;
        _warned = true;
        MeshLog.BridgeNotGranted.To(_log, _a.End.Network, _b.End.Network);
    }

    private void OnFailed(string code, string message)
    {
        _pendingPublishes--;
        _counters.CountFailed();
        Context.System.EventStream.Publish(new BridgeEvent.Failed(code, message));
    }

    private sealed record ReceivedFrame(GossipFrame Frame, RawJson Content, bool Verified, BridgeTrail? Trail);
}
