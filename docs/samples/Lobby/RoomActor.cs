using System.Security.Cryptography;
using Akka;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace Lobby;

/// <summary>Runs one game in its own network, which is open for as long as the actor lives.</summary>
internal sealed class RoomActor : ReceiveActor
{
    private readonly Dictionary<string, string> _tabs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _scores = new(StringComparer.Ordinal);
    private MeshHandle? _network;
    private Room _room = null!;      // set by the first message

    public RoomActor(MeshRegistry registry)
    {
        ReceiveAsync<OpenRoom>(settings => OpenAsync(registry, settings));
        Receive<FindRoom>(_ => Sender.Tell(_room));
        Receive<CloseRoom>(_ => Close());
        ReceiveAsync<TopicMessage<Roll>>(RollAsync);
        ReceiveAsync<MemberJoined>(_ => StoreTableAsync());
        ReceiveAsync<MemberLeft>(_ => StoreTableAsync());
        ReceiveAsync<TabOpened>(tab =>
        {
            _tabs[tab.Connection] = tab.Player;
            return StoreTableAsync();
        });
        ReceiveAsync<TabClosed>(tab =>
        {
            _tabs.Remove(tab.Connection);
            return StoreTableAsync();
        });
    }

    // PostStop cannot wait. A new room of this name waits by itself, and so does a stopping host.
    protected override void PostStop() => _ = _network?.DisposeAsync().AsTask();

    private async Task OpenAsync(MeshRegistry registry, OpenRoom settings)
    {
        string? key = settings.IsPrivate ? NetworkKey.Create().ToText() : null;
        MeshOptions options = new() { NetworkName = $"lobby-{settings.Name}" };
        if (key is not null)
            options.NetworkKey = key;

        IActorRef self = Self;
        try
        {
            _network = await registry.OpenAsync(settings.Name, options, network =>
            {
                network.Mediator.Tell(new MeshPubSub.Serve<Roll>("roll", self), self);
                network.Mediator.Tell(new MeshPubSub.SubscribeToEvents(self), self);
            });
        }
        catch (Exception error)
        {
            Sender.Tell(new Refused(error.Message));
            throw;
        }

        _room = new(settings, key, self, _network.Mesh);
        Sender.Tell(_room);
    }

    private void Close()
    {
        _network!.Mediator.Tell(new MeshPubSub.Publish("chat", new ChatLine("lobby", "The room is closed.")));
        _ = _network.DisposeAsync().AsTask();      // before the reply, so that the name can be used again
        Sender.Tell(Done.Instance);
        Context.Stop(Self);
    }

    private async Task RollAsync(TopicMessage<Roll> request)
    {
        string player = Players.Of(request, roll => roll.Player, _room.Mesh);
        int points = RandomNumberGenerator.GetInt32(1, 7);
        _scores[player] = _scores.GetValueOrDefault(player) + points;
        _network!.Mediator.Tell(new MeshPubSub.Publish("chat", new ChatLine("lobby", $"{player} rolls {points}.")));
        await StoreTableAsync();
        Sender.Tell(points);
    }

    private async Task StoreTableAsync()
    {
        IEnumerable<string> peers = _room.Mesh.GetMembers().Members.Select(member => Players.OfPeer(member.Name));
        Table table = new([.. _tabs.Values.Union(peers, StringComparer.Ordinal).Order(StringComparer.Ordinal)], _scores);

        // The room has no state directory, so what it owns must expire.
        await _room.Mesh.Storage.StoreAsync("table", table, new StoreOptions { Space = DocumentSpace.Public, TimeToLive = TimeSpan.FromDays(30) });
    }
}
