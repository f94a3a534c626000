using System.Security.Cryptography;
using Akka;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace Lobby;

/// <summary>Runs one chat and its game in their own network, which is open for as long as the actor lives.</summary>
internal sealed class RoomActor : ReceiveActor
{
    private const int MaxLines = 200, MaxLineLength = 500;

    private readonly Queue<ChatLine> _history = [];
    private readonly Dictionary<string, int> _scores = new(StringComparer.Ordinal);
    private MeshHandle? _network;
    private Room _room = null!;      // set by the first message
    private long _lastLine;

    public RoomActor(MeshRegistry registry)
    {
        ReceiveAsync<OpenRoom>(settings => OpenAsync(registry, settings));
        Receive<FindRoom>(_ => Sender.Tell(_room));
        Receive<CloseRoom>(_ => Close());
        Receive<TopicMessage<Say>>(OnSay);
        Receive<TopicMessage<GetHistory>>(_ => Sender.Tell(_history.ToArray()));
        ReceiveAsync<TopicMessage<Roll>>(RollAsync);
        ReceiveAsync<MemberJoined>(_ => StoreTableAsync());
        ReceiveAsync<MemberLeft>(_ => StoreTableAsync());
    }

    private IPeerPigeonMesh Mesh => _network!.Mesh;

    // PostStop cannot wait. A new room of this name waits by itself, and so does a stopping host.
    protected override void PostStop() => _ = _network?.DisposeAsync().AsTask();

    // Peers choose their own names, so they are marked to tell them from users who have signed in.
    private static string NameOfPeer(string? name) => $"{name} (.NET)";

    private static string PlayerOf<T>(TopicMessage<T> request) => request.User ?? NameOfPeer(request.FromName);

    private async Task OpenAsync(MeshRegistry registry, OpenRoom settings)
    {
        // A peer is not bound by the pages' rights, and could forge lines. So every room has a key, which only its owner can pass on.
        string key = NetworkKey.Create().ToText();
        MeshOptions options = new() { NetworkName = $"lobby-{settings.Name}", NetworkKey = key };

        IActorRef self = Self;
        try
        {
            _network = await registry.OpenAsync(settings.Name, options, network =>
            {
                network.Mediator.Tell(new MeshPubSub.Serve<Say>("say", self), self);
                network.Mediator.Tell(new MeshPubSub.Serve<GetHistory>("history", self), self);
                network.Mediator.Tell(new MeshPubSub.Serve<Roll>("roll", self), self);
                network.Mediator.Tell(new MeshPubSub.SubscribeToEvents(self), self);
            });
        }
        catch (Exception error)
        {
            Sender.Tell(new Refused(error.Message));
            throw;
        }

        await StoreTableAsync();
        _room = new(settings, key);
        Sender.Tell(_room);
    }

    private void Close()
    {
        AddLine("lobby", "The room is closed.");
        _ = _network!.DisposeAsync().AsTask();      // before the reply, so that the name can be used again
        Sender.Tell(Done.Instance);
        Context.Stop(Self);
    }

    private void OnSay(TopicMessage<Say> request)
    {
        if (request.Value?.Text is { Length: > 0 and <= MaxLineLength } text)
            AddLine(PlayerOf(request), text);
        else
            request.Reject($"a line must have 1 to {MaxLineLength} characters");
        Sender.Tell(_lastLine);
    }

    private async Task RollAsync(TopicMessage<Roll> request)
    {
        string player = PlayerOf(request);
        int points = RandomNumberGenerator.GetInt32(1, 7);
        _scores[player] = _scores.GetValueOrDefault(player) + points;
        AddLine("lobby", $"{player} rolls {points}.");
        await StoreTableAsync();
        Sender.Tell(points);
    }

    private void AddLine(string player, string text)
    {
        _lastLine++;
        ChatLine line = new(_lastLine, player, text);
        _history.Enqueue(line);
        if (_history.Count > MaxLines)
            _history.Dequeue();
        _network!.Mediator.Tell(new MeshPubSub.Publish("chat", line));
    }

    private async Task StoreTableAsync()
    {
        IEnumerable<string> peers = Mesh.GetMembers().Members.Select(member => NameOfPeer(member.Name));
        Table table = new([.. peers.Order(StringComparer.Ordinal)], _scores);

        // The room has no state directory, so what it owns must expire.
        await Mesh.Storage.StoreAsync("table", table, new StoreOptions { Space = DocumentSpace.Public, TimeToLive = TimeSpan.FromDays(30) });
    }
}
