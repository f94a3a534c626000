using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Sends the mesh's commands to its networks, in order. Those for the home router and the home DHT go there directly.</summary>
/// <remarks>
/// Every other command passes through the <see cref="NetworksActor"/> and a <see cref="NetworkActor"/>. So that a direct command never
/// overtakes one of these, the direct path opens only when a <see cref="Locate"/> that was sent behind them has been answered.
/// </remarks>
/// <param name="networks">The <see cref="NetworksActor"/>.</param>
/// <param name="mesh">The <see cref="MeshActor"/>, which receives <see cref="Located"/>.</param>
internal sealed class NetworkDispatch(IActorRef networks, IActorRef mesh)
{
    private Locate? _pending;
    private bool _hasSentBehindPending;
    private Located? _home;

    /// <summary>Sends a command to the router of a network.</summary>
    public void Send(ToRouter command, IActorRef? sender)
    {
        if (command.Network == _home?.Request.Network)
            _home.Router.Tell(command.Command, sender);
        else
            SendThroughNetworks(command.Network, command, sender);
    }

    /// <summary>Sends a command to the DHT of a network.</summary>
    public void Send(ToDht command, IActorRef? sender)
    {
        if (command.Network == _home?.Request.Network)
            _home.Dht.Tell(command.Command, sender);
        else
            SendThroughNetworks(command.Network, command, sender);
    }

    /// <summary>Sends commands that need no reply.</summary>
    public void SendAll(IEnumerable<ToDht> commands)
    {
        foreach (ToDht command in commands)
            Send(command, ActorRefs.NoSender);
    }

    /// <summary>Closes the direct path until the home network has handled everything that was sent to it so far.</summary>
    public void Synchronize(NetworkName home)
    {
        _home = null;
        _pending = new(home);
        _hasSentBehindPending = false;
        networks.Tell(_pending, mesh);
    }

    /// <summary>Opens the direct path, unless later commands are still on their way.</summary>
    public void OnLocated(Located located)
    {
        if (!ReferenceEquals(located.Request, _pending))
            return;
        if (_hasSentBehindPending)
            Synchronize(located.Request.Network);
        else
        {
            _home = located;
            _pending = null;
        }
    }

    /// <summary>Closes the direct path, because the home network's actors have stopped or are about to.</summary>
    public void Close()
    {
        _home = null;
        _pending = null;
    }

    private void SendThroughNetworks(NetworkName network, ICommand command, IActorRef? sender)
    {
        _hasSentBehindPending |= network == _pending?.Network;
        networks.Tell(command, sender);
    }
}
