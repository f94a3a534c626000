using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using PeerPigeon.Actors;

namespace Lobby;

/// <summary>Lets signed-in browsers use a room's mesh. Every call is authorized, and can reach only the topics that are named here.</summary>
[Authorize]
internal sealed class Gateway(IRequiredActor<LobbyActor> lobby, IAuthorizationService authorization) : Hub
{
    private string Player => Context.User!.Identity!.Name!;

    public async Task<int> Roll(string name)
    {
        Room room = await FindAsync(name);
        return await room.Mesh.AskAsync<int>(room.Mesh.PeerId, "roll", new Roll(Player), Context.ConnectionAborted);
    }

    public async Task Say(string name, string text)
    {
        Room room = await FindAsync(name);
        await room.Mesh.PublishAsync("chat", new ChatLine(Player, text), Context.ConnectionAborted);
    }

    public async IAsyncEnumerable<ChatLine> Listen(string name, [EnumeratorCancellation] CancellationToken stop)
    {
        Room room = await FindAsync(name);
        await foreach (TopicMessage<ChatLine> line in room.Mesh.SubscribeAsync<ChatLine>("chat", stop))
            yield return new ChatLine(Players.Of(line, chat => chat.Player, room.Mesh), line.Value?.Text ?? "");
    }

    /// <summary>The player is present for as long as the tab watches the table.</summary>
    public async IAsyncEnumerable<Table?> Watch(string name, [EnumeratorCancellation] CancellationToken stop)
    {
        Room room = await FindAsync(name);
        room.Actor.Tell(new TabOpened(Context.ConnectionId, Player));
        try
        {
            await foreach (DocumentChange change in room.Mesh.Storage.WatchAsync("table", stop))
            {
                // Any peer can store a table of its own.
                if (change.Name == $"@{room.Mesh.PeerId}/table")
                    yield return change.Document?.GetValue<Table>();
            }
        }
        finally
        {
            room.Actor.Tell(new TabClosed(Context.ConnectionId));
        }
    }

    /// <summary>The key with which a guest joins a private room as a peer.</summary>
    public async Task<string?> GetKey(string name) => (await FindAsync(name)).Key;

    private async Task<Room> FindAsync(string name)
    {
        object reply = await lobby.ActorRef.Ask(new FindRoom(name ?? ""), LobbyActor.Timeout, Context.ConnectionAborted);
        AuthorizationResult access = await authorization.AuthorizeAsync(Context.User!, reply, Room.Policy);
        return access.Succeeded ? (Room)reply : throw new HubException($"There is no room {name}, or you are not invited.");
    }
}
