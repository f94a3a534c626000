using Akka.Actor;
using PeerPigeon.Actors;

namespace Lobby;

/// <summary>Has one child for each room.</summary>
internal sealed class LobbyActor : ReceiveActor
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private const int MaxRooms = 200;

    public LobbyActor(MeshRegistry registry)
    {
        Receive<OpenRoom>(open => !Context.Child(open.Name).IsNobody(), open => Sender.Tell(new Refused($"The room {open.Name} is already open.")));
        Receive<OpenRoom>(_ => Context.GetChildren().Count() >= MaxRooms, _ => Sender.Tell(new Refused($"{MaxRooms} rooms are open; close one.")));
        Receive<OpenRoom>(open => Context.ActorOf(Props.Create(() => new RoomActor(registry)), open.Name).Forward(open));
        Receive<FindRoom>(find => Forward(find.Name, find));
        Receive<CloseRoom>(close => Forward(close.Name, close));
    }

    // A game is only in its actor's memory, so a room that fails is closed.
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    private void Forward(string name, object message)
    {
        IActorRef room = Context.Child(name);
        if (room.IsNobody())
            Sender.Tell(new Refused($"There is no room {name}."));
        else
            room.Forward(message);
    }
}
