using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Passes the events of a mesh's hub connection to the actors that depend on it, and to the status.</summary>
internal sealed class HubEvents(MeshActorContext context)
{
    private readonly MeshChildren _children = context.Children;
    private ImmutableArray<Uri> _hubs = context.Mesh.Hubs;
    private ImmutableArray<Uri> _spares = [];

    /// <returns>False if the message is not about the hub connection.</returns>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case SignalingProtocol.SignalHeard m: OnSignal(m); break;
            case SignalingProtocol.HubConnecting m: context.Report.On(m); break;
            case SignalingProtocol.HubJoined m: OnJoined(m); break;
            case SignalingProtocol.HubMoved m: _children.Fallback.Tell(m); break;
            case SignalingProtocol.HubLost m: OnLost(m); break;
            case SignalingProtocol.SetHubs m: OnSetHubs(m); break;
            default: return false;
        }

        return true;
    }

    /// <summary>Asks the hub for its networks. The caller's token cancels only its wait; the request ends with its own timeout.</summary>
    public void ListNetworks(IActorRef caller, IActorRef self)
    {
        if (context.Status.SignalingUrl is not { } hub)
        {
            caller.Tell(new Refused(MeshErrors.NoSignalingUrl, "no hub to ask; set SignalingUrl or connect to a hub first"));
            return;
        }

        context.Mesh.Ports.Signaling.ListNetworksAsync(hub, CancellationToken.None).PipeTo(
            caller, useConfigureAwait: true, self, success: list => new NetworksListed(list),
            failure: error => new Refused(MeshErrors.HubUnreachable, error.Message));
    }

    /// <summary>Tells the home network which hubs follow the connected one in the list, if that has changed.</summary>
    public void PublishSpares()
    {
        int index = context.Status is { Connected: true, SignalingUrl: { } hub } ? _hubs.IndexOf(hub) : -1;
        ImmutableArray<Uri> spares = index < 0 ? [] : _hubs[(index + 1)..];
        if (spares.SequenceEqual(_spares))
            return;
        _spares = spares;
        _children.Networks.Tell(new NetworkProtocol.SpareHubs(spares, context.IsUnlisted));
    }

    private void OnSignal(SignalingProtocol.SignalHeard received)
    {
        if (received.Message.Kind is not (SignalKind.Answer or SignalKind.IceCandidate))
            _children.Fallback.Tell(received);
        _children.Networks.Tell(new NetworkProtocol.TakeSignal(received.Message));
    }

    private void OnJoined(SignalingProtocol.HubJoined joined)
    {
        _children.Networks.Tell(new NetworkProtocol.HubAvailability(IsGone: false) { IsMember = joined.IsMember });
        _children.Fallback.Tell(joined);
        context.Report.On(joined);
        _children.Monitor.Tell(joined);
        PublishSpares();
    }

    private void OnLost(SignalingProtocol.HubLost lost)
    {
        _children.Networks.Tell(new NetworkProtocol.HubAvailability(IsGone: true));
        _children.Fallback.Tell(lost);
        context.Report.On(lost);
        _children.Monitor.Tell(lost);
        PublishSpares();
    }

    private void OnSetHubs(SignalingProtocol.SetHubs command)
    {
        _children.Signaling.Tell(command);
        _hubs = command.Hubs;
        PublishSpares();
    }
}
