using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomOpeningTests
{
    [Fact]
    public async Task Mesh_without_a_host_owns_its_actor_system()
    {
        MeshHandle game = await PeerPigeonMesh.OpenAsync(new MeshOptions { NetworkName = "gaming" });
        game.AddHandler("double", (TopicMessage<int> number) => 2 * number.Value);
        await game.Mesh.Storage.StoreAsync("score", 7, new() { Space = DocumentSpace.Shared });
        Assert.Equal(7, await game.Mesh.Storage.GetAsync<int>("score"));

        await game.DisposeAsync();
        await game.DisposeAsync();

        Assert.True(game.System.WhenTerminated.IsCompleted);
        Assert.Equal(MeshErrors.NotConnected, (await Assert.ThrowsAsync<MeshException>(() => game.Mesh.SendMessageAsync("late"))).Code);
    }

    [Fact]
    public async Task Callers_actor_system_outlives_a_mesh_and_closes_the_remaining_ones()
    {
        var system = ActorSystem.Create("own", Quiet);
        MeshOptions options = new() { NetworkName = "gaming" };
        MeshHandle first = await PeerPigeonMesh.OpenAsync(options, system), second = await PeerPigeonMesh.OpenAsync(options, system);

        await first.DisposeAsync();
        Assert.Equal([second], MeshRegistry.For(system).Rooms);
        await system.Terminate().WaitAsync(HangGuard);

        Assert.Empty(MeshRegistry.For(system).Rooms);
        await second.DisposeAsync().AsTask().WaitAsync(HangGuard);
        Assert.Contains("stopping", (await Assert.ThrowsAsync<InvalidOperationException>(() => PeerPigeonMesh.OpenAsync(options, system))).Message);
    }

    [Fact]
    public async Task Host_without_an_actor_system_starts_one_for_its_rooms()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon();
        IHost host = builder.Build();
        await host.StartAsync();
        MeshRegistry registry = host.Services.GetRequiredService<MeshRegistry>();

        MeshHandle room = await registry.OpenAsync("a", new MeshOptions { NetworkName = "a" });
        Assert.Same(registry, MeshRegistry.For(room.System));
        await host.StopAsync();
        Assert.Empty(registry.Rooms);
        host.Dispose();

        await room.System.WhenTerminated.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Scoped_handler_gets_its_room_and_a_new_scope_for_each_message()
    {
        await using RoomService service = await RoomService.StartAsync(
            services: services => services.AddScoped(_ => new List<int>()), actors: akka => akka.WithPeerPigeon(mesh => mesh.NetworkName = "main"));
        MeshHandle room = await service.Registry.OpenAsync("a", service.Options("a"), room => room.AddHandler(
            "count",
            (TopicMessage<int> message, List<int> scoped, IPeerPigeonMesh mesh) =>
            {
                scoped.Add(message.Value);
                return $"{mesh.NetworkName} {scoped.Count}";
            }));

        Assert.Equal("a 1", await room.Mesh.AskAsync<string>(To.Any, "count", 1));
        Assert.Equal("a 1", await room.Mesh.AskAsync<string>(To.Any, "count", 2));
        Assert.Same(room.Mesh, service.Registry.Get("a"));
        Assert.Same(room.PubSub, MeshPubSub.Get(service.System, "a"));
        Assert.Throws<InvalidOperationException>(() => service.Host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("a"));
    }

    [Fact]
    public async Task Failed_openings_leave_nothing_behind_and_harm_no_other_room()
    {
        await using RoomService service = await RoomService.StartAsync(actors: akka => akka.WithPeerPigeon("main", mesh => mesh.NetworkName = "m"));
        MeshRegistry registry = service.Registry;
        MeshHandle other = await service.OpenAsync("other", state: "locked");
        MeshOptions options = service.Options("a", state: "a");
        using CancellationTokenSource cancel = new();

        await FailsAsync<InvalidOperationException>("'other' is already open", registry.OpenAsync("other", options));
        await FailsAsync<InvalidOperationException>("'main' is already registered", registry.OpenAsync("main", options));
        await FailsAsync<ValidationException>("NetworkName", registry.OpenAsync("a", service.Options("a:b", state: "a")));
        await FailsAsync<OperationCanceledException>("", registry.OpenAsync("a", options, new CancellationToken(canceled: true)));
        Assert.False(Directory.Exists(options.StatePath));
        await FailsAsync<IOException>("in use", registry.OpenAsync("a", service.Options("a", state: "locked")));
        await FailsAsync<InvalidOperationException>("own id", registry.OpenAsync("a", new MeshOptions { PeerId = $"{other.Mesh.PeerId}" }));
        await FailsAsync<InvalidOperationException>(
            "'missing'", registry.OpenAsync("a", options, room => room.AddHandler("x", (TopicMessage<int> _, Uri missing) => missing)));
        await FailsAsync<InvalidOperationException>("disposed", registry.OpenAsync("a", options, async room => await room.DisposeAsync()));
        await FailsAsync<OperationCanceledException>("", registry.OpenAsync("a", options, CancelAndHangAsync, cancel.Token));

        Assert.Equal([other], registry.Rooms);
        Assert.False(registry.TryGet("a", out _));
        await service.OpenAsync("a", state: "a");
        await service.JoinAsync("other");

        async Task CancelAndHangAsync(MeshHandle room)
        {
            await cancel.CancelAsync();
            await new TaskCompletionSource().Task;
        }
    }

    [Theory, InlineData(""), InlineData("a\nb")]
    public Task Invalid_name_is_refused(string name) =>
        Assert.ThrowsAsync<ArgumentException>(nameof(name), () => new MeshRegistry().OpenAsync(name, new MeshOptions()));

    [Fact]
    public async Task Fixed_port_is_tried_again_after_a_failure_and_passes_to_the_next_room()
    {
        using UdpClient occupant = new(new IPEndPoint(IPAddress.Loopback, 0));
        var address = (IPEndPoint)occupant.Client.LocalEndPoint!;
        await using RoomService service = await RoomService.StartAsync($"peerpigeon.webrtc.port = {address.Port}");
        await FailsAsync<IOException>($"{address}", service.OpenAsync("a"));
        occupant.Close();

        foreach (string name in (string[])["a", "b"])
        {
            await using MeshHandle room = await service.OpenAsync(name), player = await service.JoinAsync(name);
            Assert.Throws<SocketException>(() => new UdpClient(address));
        }
    }

    [Fact]
    public async Task Log_events_name_their_room()
    {
        await using RoomService service = await RoomService.StartAsync();
        ConcurrentQueue<string> log = service.RecordLog();

        MeshHandle room = await service.Registry.OpenAsync("{tenant} 7", new MeshOptions { SignalingUrl = service.Network.Hub });

        await UntilAsync(() => log.Any(line => line.StartsWith("[{tenant} 7] Hub ", StringComparison.Ordinal)));
        await room.DisposeAsync();
        await UntilAsync(() => log.Contains("[{tenant} 7] Closed"));
    }

    [Fact]
    public async Task Leaving_with_the_only_copy_of_a_record_logs_a_warning()
    {
        await using RoomService service = await RoomService.StartAsync();
        ConcurrentQueue<string> log = service.RecordLog();
        MeshHandle room = await service.OpenAsync("a");
        await room.Mesh.Dht.PutAsync("key", 1);

        await room.Mesh.DisconnectAsync();

        await UntilAsync(() => log.Any(line => line.StartsWith("[a] Leaving releases 1 records of network 'a'", StringComparison.Ordinal)));
    }

    private static async Task FailsAsync<T>(string text, Task opening) where T : Exception =>
        Assert.Contains(text, (await Assert.ThrowsAnyAsync<T>(() => opening.WaitAsync(HangGuard))).Message, StringComparison.Ordinal);
}
