using System.Runtime.CompilerServices;
using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.GlobalRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>Takes what a home network escalates to the router of the global one, which stamps and sends it.</summary>
/// <remarks>
/// The global network is left from here, by the way on which the last escalated publication came, so that none of them finds it closed.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GlobalRouterActor : GuardedActor
{
    private readonly MeshContext _mesh;
    private readonly IActorRef _networks;
    private readonly StrongBox<NetworkName> _home;

    /// <summary>Starts without traffic.</summary>
    /// <param name="mesh">Who we are.</param>
    /// <param name="networks">The networks of the mesh.</param>
    public GlobalRouterActor(MeshContext mesh, IActorRef networks) : this(mesh, networks, new(NetworkName.Global))
    {
    }

    private GlobalRouterActor(MeshContext mesh, IActorRef networks, StrongBox<NetworkName> home) =>
        (_mesh, _networks, _home) = (mesh, networks, home);

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Escalated m: OnEscalated(m); break;
            case CarriedHome m: _networks.Forward(new NetworkProtocol.ToRouter(_home.Value, m.Publication)); break;
            case SetHome m: _home.Value = m.Home; break;
            case EscalationEnded m: OnEnded(m); break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>The recipe for one.</summary>
    public static Props Props(MeshContext mesh, IActorRef networks)
    {
        StrongBox<NetworkName> home = new(NetworkName.Global);      // outlives a fault: what is carried home later gets there
        return ActorFactory<GlobalRouterActor>.Props(() => new GlobalRouterActor(mesh, networks, home));
    }

    private void OnEscalated(Escalated escalated)
    {
        _mesh.Counters.CountEscalated();
        _networks.Forward(new NetworkProtocol.ToRouter(NetworkName.Global, Unpaced(escalated.Publication)));
    }

    // Strangers are not to slow this peer down.
    private static NetworkRouterProtocol.ICommand Unpaced(NetworkRouterProtocol.ICommand publication) => publication switch
    {
        NetworkRouterProtocol.PublishBroadcast m => m with { Options = m.Options with { IsUrgent = true } },
        NetworkRouterProtocol.PublishDirect m => m with { Options = m.Options with { IsUrgent = true } },
        _ => publication,
    };

    private void OnEnded(EscalationEnded ended)
    {
        _home.Value = ended.Home;
        _networks.Tell(new NetworkProtocol.LeaveNetwork(NetworkName.Global, CarryTo: Self));
    }
}
