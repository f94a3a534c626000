using System.Runtime.CompilerServices;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.GlobalRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Connects the two <see cref="NetworkRouterActor"/>s of a peer in fallback; it has no links itself. It passes the home router's publications to the
/// router of "global", which stamps and sends them. At the return, it passes those that still wait there back to the home router.
/// </summary>
/// <remarks>
/// This actor also sends the command to leave the global network. The command thus follows the last escalated publication on the same path, and no
/// publication arrives after the network has closed.
/// </remarks>
public sealed class GlobalRouterActor : GuardedActor
{
    private readonly MeshContext _mesh;
    private readonly IActorRef _networks;
    private readonly StrongBox<NetworkName> _home;

    private GlobalRouterActor(MeshContext mesh, IActorRef networks, StrongBox<NetworkName> home)
    {
        _mesh = mesh;
        _networks = networks;
        _home = home;
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Escalated m: OnEscalated(m); break;
            case CarriedHome m: _networks.Forward(new NetworkProtocol.ToRouter(_home.Value, Carried(m.Publication))); break;
            case SetHome m: _home.Value = m.Home; break;
            case EscalationEnded m: OnEnded(m); break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>Creates the actor's <see cref="Akka.Actor.Props"/>.</summary>
    internal static Props Props(MeshContext mesh, IActorRef networks)
    {
        StrongBox<NetworkName> home = new(NetworkName.Global);      // survives a restart, so later publications still reach home
        return ActorFactory<GlobalRouterActor>.Props(() => new GlobalRouterActor(mesh, networks, home));
    }

    private void OnEscalated(Escalated escalated)
    {
        _mesh.Counters.CountEscalated();
        _networks.Forward(new NetworkProtocol.ToRouter(NetworkName.Global, Unpaced(escalated.Publication)));
    }

    // Slow peers in the global network must not apply backpressure to this peer, and a publication that is marked as urgent skips that.
    private static NetworkRouterProtocol.ICommand Unpaced(NetworkRouterProtocol.ICommand publication) => publication switch
    {
        NetworkRouterProtocol.PublishBroadcast m => m with { Options = m.Options with { IsUrgent = true } },
        NetworkRouterProtocol.PublishDirect m => m with { Options = m.Options with { IsUrgent = true } },
        _ => publication,
    };

    private static NetworkRouterProtocol.ICommand Carried(NetworkRouterProtocol.ICommand command) =>
        command is NetworkRouterProtocol.IPublication publication ? new NetworkRouterProtocol.PublishCarried(publication) : command;

    // What "global" carries home belongs to the network that has escalated it, even if the application has chosen another home since.
    private void OnEnded(EscalationEnded ended)
    {
        _home.Value = ended.Home;
        _networks.Tell(new NetworkProtocol.LeaveNetwork(NetworkName.Global, CarryTo: Self));
    }
}
