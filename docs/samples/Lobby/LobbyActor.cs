using Akka.Actor;
using PeerPigeon.Actors;

namespace Lobby;

/// <summary>Has one child for each room.</summary>
internal sealed class LobbyActor : ReceiveActor
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private const int MaxRooms = 200;

    private readonly Dictionary<string, (string Owner, IActorRef Actor)> _rooms = new(StringComparer.Ordinal);

    public LobbyActor(MeshRegistry registry)
    {
        Receive<OpenRoom>(open => _rooms.ContainsKey(open.Name), open => Refuse($"The room {open.Name} is already open."));
        Receive<OpenRoom>(_ => _rooms.Count >= MaxRooms, _ => Refuse($"{MaxRooms} rooms are open; close one."));
        Receive<OpenRoom>(open =>
        {
            IActorRef room = Context.ActorOf(Props.Create(() => new RoomActor(registry)));
            _rooms[open.Name] = (open.Owner, room);
            Context.WatchWith(room, new RoomFailed(open.Name));
            room.Forward(open);
        });
        Receive<FindRoom>(find => !_rooms.ContainsKey(find.Name), find => Refuse($"There is no room {find.Name}."));
        Receive<FindRoom>(find => _rooms[find.Name].Actor.Forward(find));
        Receive<CloseRoom>(close => _rooms.GetValueOrDefault(close.Name).Owner != close.User, close => Refuse($"You own no room {close.Name}."));
        Receive<CloseRoom>(close =>
        {
            IActorRef room = _rooms[close.Name].Actor;
            _rooms.Remove(close.Name);
            Context.Unwatch(room);
            room.Forward(close);
        });
        Receive<RoomFailed>(failed => _rooms.Remove(failed.Name));
    }

    // A game is only in its actor's memory, so a room that fails is closed.
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    private void Refuse(string reason) => Sender.Tell(new Refused(reason));

    private sealed record RoomFailed(string Name);
}
