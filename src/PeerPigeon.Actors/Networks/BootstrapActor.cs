using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>
/// Connects this peer to the in-process hub at which newcomers bootstrap, in addition to its regular hub. It forwards signals between that hub and
/// the network actor.
/// </summary>
/// <remarks>It stops with its connection or with the network. The code that opened the connection is responsible for reconnecting.</remarks>
internal sealed class BootstrapActor(MeshContext mesh, NetworkName network, ISignalingConnection hub) : GuardedActor
{
    // A placeholder: the in-process hub has no address, and this actor never reconnects.
    private static readonly Uri OwnHub = new("memory:newcomers");

    private readonly HubSession _session = new(mesh, hub, mesh.Ports.NewRandom());
    private bool _isClosed;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, ISignalingConnection hub) =>
        ActorFactory<BootstrapActor>.Props(() => new BootstrapActor(mesh, network, hub));

    /// <inheritdoc />
    protected override void PreStart() => hub.Start(new HubCallbacks(Self, connection: 0));

    /// <inheritdoc />
    protected override void PostStop()
    {
        if (!_isClosed)
            _session.Leave(mesh.ClockOf(Context).UtcNow);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HubCallbacks.Arrived m: OnArrived(m); break;
            case SignalingProtocol.SendSignal m: _session.Forward(m); break;
            case HubCallbacks.Closed:
                _isClosed = true;
                Context.Stop(Self);
                break;
            default: Unhandled(message); break;
        }
    }

    private void OnArrived(HubCallbacks.Arrived arrived)
    {
        if (!SignalCodec.TryDecode(arrived.Utf8, ProtocolLimits.Default, out SignalMessage? message, out _))
            mesh.Counters.Drop(DropReason.MalformedSignal);
        else if (message.Kind == SignalKind.Connected)
            OnAccepted(message);
        else if (message.Kind == SignalKind.Challenge)
            _session.Prove(message);
        else if (message.Kind is not (SignalKind.Error or SignalKind.NetworkCounts))
            Context.Parent.Tell(new NetworkProtocol.TakeSignal(message) { By = Self });

        arrived.Release?.Invoke();
    }

    private void OnAccepted(SignalMessage message)
    {
        _session.Hub = ConnectedData.TryRead(message.Data, out ConnectedData? data, out _) ? data.Hub : null;
        _session.Announce(new SignalingProtocol.Connect(OwnHub, network, network, Unlisted: true));
    }
}
