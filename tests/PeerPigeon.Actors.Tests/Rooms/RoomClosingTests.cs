using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomClosingTests
{
    private static readonly CallOptions Patient = new() { Timeout = HangGuard * 5 };

    private readonly TaskCompletionSource<string> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Disposal_waits_for_a_running_handler_and_a_successor_waits_for_the_disposal()
    {
        await using RoomService service = await RoomService.StartAsync();
        MeshHandle room = await service.OpenAsync("a", state: "a"), player = await service.JoinAsync("a");
        await room.Mesh.Storage.StoreAsync("score", 7);
        Task<string> asked = await StartSlowRequestAsync(room, player);

        Task closing = room.DisposeAsync().AsTask();
        Task<MeshHandle> reopening = service.OpenAsync("a", state: "a");
        await UntilAsync(() => ((PeerPigeonMesh)room.Mesh).View.Ending.HasBegun);
        Assert.False(closing.IsCompleted || reopening.IsCompleted);
        _reply.SetResult("done");

        Assert.Equal("done", await asked.WaitAsync(HangGuard));
        MeshHandle successor = await reopening;
        await room.DisposeAsync();
        Assert.Contains(successor, service.Registry.Rooms);
        Assert.Equal(room.Mesh.PeerId, successor.Mesh.PeerId);
        Assert.Equal(7, await successor.Mesh.Storage.GetAsync<int>("score"));
    }

    [Fact]
    public async Task Handler_can_close_its_own_room_and_still_reply()
    {
        await using RoomService service = await RoomService.StartAsync();
        MeshHandle room = await service.OpenAsync("a"), player = await service.JoinAsync("a");
        room.AddHandler("resign", async (TopicMessage<int> _) =>
        {
            await room.DisposeAsync();
            return "closed";
        });

        Assert.Equal("closed", await player.Mesh.AskAsync<string>(room.Mesh.PeerId, "resign", 0, Patient).WaitAsync(HangGuard));
        await room.Closed.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Last_messages_to_the_mediator_are_sent()
    {
        await using RoomService service = await RoomService.StartAsync();
        MeshHandle room = await service.OpenAsync("a"), player = await service.JoinAsync("a");
        ConcurrentQueue<string> received = [];
        player.Mesh.MessageReceived += (_, message) => received.Enqueue($"{message.Content}");
        string[] sent = [.. Enumerable.Range(0, 50).Select(number => $"{number}")];

        Array.ForEach(sent, text => room.Mediator.Tell(new MeshPubSub.Broadcast(text), sender: null));
        await room.DisposeAsync();

        await UntilAsync(() => received.Count == sent.Length);
        Assert.Equal(sent, received);
    }

    [Fact]
    public async Task Actor_receives_broadcasts_until_its_room_has_left()
    {
        await using RoomService service = await RoomService.StartAsync();
        MeshHandle room = await service.OpenAsync("a"), player = await service.JoinAsync("a");
        IActorRef actor = service.System.ActorOf(dsl => dsl.Receive<MeshMessage>((message, _) => _reply.SetResult($"{message.Content}")));
        await room.Mediator.Ask(new MeshPubSub.SubscribeToMessages(actor), HangGuard);
        Task loop = room.Mesh.ReadMessagesAsync().CountAsync().AsTask();

        service.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await loop.WaitAsync(HangGuard);
        await player.Mesh.SendMessageAsync("late");

        Assert.Equal("late", await _reply.Task.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Stopping_host_drains_its_rooms_together_and_refuses_new_ones()
    {
        await using RoomService service = await RoomService.StartAsync();
        MeshHandle[] rooms = [await service.OpenAsync("a"), await service.OpenAsync("b")];
        Task<string>[] asked = await Task.WhenAll(rooms.Select(room => StartSlowRequestAsync(room, room)));

        Task stopping = service.Host.StopAsync();
        await UntilAsync(() => rooms.All(room => ((PeerPigeonMesh)room.Mesh).View.Ending.HasBegun));
        Assert.Contains("stopping", (await Assert.ThrowsAsync<InvalidOperationException>(() => service.OpenAsync("c"))).Message);
        _reply.SetResult("done");

        Assert.Equal(["done", "done"], await Task.WhenAll(asked).WaitAsync(HangGuard));
        await stopping.WaitAsync(HangGuard);
        Assert.Empty(service.Registry.Rooms);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Hung_handler_holds_a_room_only_until_the_shutdown_timeout(bool stopsHost)
    {
        await using RoomService service = await RoomService.StartAsync(
            services: services => services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMilliseconds(200)));
        MeshHandle room = await service.OpenAsync("a", state: "a");
        Task<string> asked = await StartSlowRequestAsync(room, room);

        await (stopsHost ? service.Host.StopAsync() : room.DisposeAsync().AsTask()).WaitAsync(HangGuard);

        await Assert.ThrowsAsync<MeshException>(() => asked.WaitAsync(HangGuard));
        await room.Closed.WaitAsync(HangGuard);
        PeerState.Open(Path.Combine(service.Directory, "a")).Dispose();
    }

    private async Task<Task<string>> StartSlowRequestAsync(MeshHandle room, MeshHandle caller)
    {
        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        room.AddHandler("slow", (TopicMessage<int> _) =>
        {
            running.SetResult();
            return _reply.Task;
        });
        Task<string> asked = caller.Mesh.AskAsync<string>(room.Mesh.PeerId, "slow", 0, Patient);
        await running.Task.WaitAsync(HangGuard);
        return asked;
    }
}
