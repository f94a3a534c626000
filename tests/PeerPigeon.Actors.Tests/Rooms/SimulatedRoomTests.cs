using Microsoft.Extensions.Hosting;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class SimulatedRoomTests
{
    private const string Quiet = "akka { loggers = [], stdout-loglevel = OFF }";

    [Fact]
    public void Slow_set_up_misses_none_of_the_waiting_messages()
    {
        using TestWorld world = new(seed: 1, Quiet);
        MeshRegistry registry = world.AddService().Registry;
        MeshHandle player = world.Run(() => PeerPigeonMesh.OpenAsync(Strict("a"), world.System));
        _ = world.Begin(() => player.Mesh.SendMessageAsync("first"));
        List<string> received = [];

        world.Run(() => registry.OpenAsync("a", Strict("a"), async room =>
        {
            await Task.Delay(TimeSpan.FromSeconds(20), world.Time);      // virtual time, long enough for a link to open
            room.Mesh.MessageReceived += (_, message) => received.Add($"{message.Content}");
        }));
        world.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(["first"], received);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Room_reopens_with_its_state_in_virtual_time(bool crashes)
    {
        using TestWorld world = new(seed: 1, Quiet);
        TestService service = world.AddService();
        MeshHandle Open(string name) => world.Run(() => service.Registry.OpenAsync(name, Strict(name, state: "disk")));
        MeshHandle first = Open("a");
        world.Run(() => first.Mesh.Storage.StoreAsync("score", 7));
        Assert.Throws<IOException>(() => Open("b"));

        if (crashes)
            service.Crash();
        else
            service.Leave();
        Assert.Empty(world.Peers);
        MeshHandle second = Open("a");

        Assert.Equal(first.Mesh.PeerId, second.Mesh.PeerId);
        Assert.Equal(7, world.Run(() => second.Mesh.Storage.GetAsync<int>("score")));
    }

    [Theory, InlineData("durable"), InlineData("request"), InlineData("publication")]
    public void Steady_incoming_traffic_does_not_prolong_the_closing(string kind)
    {
        using TestWorld world = new(seed: 1, Quiet);
        world.AllowException<MeshException>();
        MeshRegistry registry = world.AddService().Registry;
        HashSet<int> handled = [];
        MeshHandle Open() => world.Run(() => registry.OpenAsync(
            "a", Strict("a", state: "room"), room => room.AddHandler("job", (TopicMessage<int> job) => handled.Add(job.Value))));
        MeshHandle room = Open();
        IPeerPigeonMesh sender = world.Run(() => PeerPigeonMesh.OpenAsync(Strict("a", state: "sender"), world.System)).Mesh;
        world.Advance(TimeSpan.FromSeconds(10));
        Task? closing = null;

        // Ten seconds of traffic, with the disposal after two.
        const int Messages = 500;
        foreach (int number in Enumerable.Range(0, Messages))
        {
            _ = world.Begin(() => kind switch
            {
                "durable" => sender.EnqueueAsync(room.Mesh.PeerId, "job", number, TimeSpan.FromHours(1)),
                "request" => sender.AskAsync<bool>(room.Mesh.PeerId, "job", number),
                _ => sender.PublishAsync("job", number),
            });
            world.Advance(TimeSpan.FromMilliseconds(20));
            if (number == Messages / 5)
                closing = world.Begin(() => room.DisposeAsync().AsTask());
        }

        Assert.True(closing!.IsCompletedSuccessfully);
        Open();
        world.WaitUntil(() => handled.Count >= (kind == "durable" ? Messages : 1));
    }

    [Fact]
    public void Rooms_that_fall_back_together_share_nothing_and_return()
    {
        using TestWorld world = new(seed: 1, Quiet);
        MeshRegistry registry = world.AddService().Registry;
        List<string> handled = [];
        MeshHandle Open(string name) => world.Run(() => registry.OpenAsync(
            name, new MeshOptions { NetworkName = name, AllowGlobalFallback = true },
            room => room.AddHandler("news", (TopicMessage<string> news) => handled.Add($"{name} got {news.Value}"))));
        MeshHandle[] rooms = [Open("a"), Open("b")];
        world.WaitUntil(() => rooms.All(room => room.Mesh.IsUsingGlobalFallback && room.Mesh.GetPeers().Count == 1));

        foreach (MeshHandle room in rooms)
        {
            world.Run(() => room.Mesh.PublishAsync("news", room.Name));
            world.Run(() => room.Mesh.Storage.StoreAsync(room.Name, 1, new StoreOptions { Space = DocumentSpace.Shared }));
        }

        world.Advance(TimeSpan.FromMinutes(1));
        TestPeer inA = world.AddPeer("a"), inB = world.AddPeer("b");
        world.Advance(TimeSpan.FromMinutes(2));

        Assert.All(rooms, room => Assert.Equal(room.Name, room.Mesh.NetworkName.Value));
        Assert.Equal(["a got a", "b got b"], handled);
        Assert.Equal([1, null], rooms.Select(room => world.Run(() => inA.Mesh.Storage.GetAsync<int?>(room.Name))));
        Assert.Equal([null, 1], rooms.Select(room => world.Run(() => inB.Mesh.Storage.GetAsync<int?>(room.Name))));
    }

    [Fact]
    public async Task Rooms_of_a_machine_use_its_network_and_disk_and_crash_with_it()
    {
        await using RealTimeWorld world = new();
        TestMachine server = world.AddMachine("server");
        MeshHandle room = await StartAsync(server), player = await StartAsync(world.AddMachine("player"));
        await world.WaitUntilAsync(() => player.Mesh.GetPeers().Count == 1);

        await server.CrashAsync();
        await Assert.ThrowsAsync<MeshException>(() => room.Mesh.SendMessageAsync("late"));
        MeshHandle reopened = await StartAsync(server);

        Assert.Equal(room.Mesh.PeerId, reopened.Mesh.PeerId);
        Assert.True(Directory.Exists(Path.Combine(server.Directory, "state", "rooms", "room-a")));

        static async Task<MeshHandle> StartAsync(TestMachine machine)
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
            machine.Attach(builder);
            builder.Services.AddAkka("service", akka => akka.WithPeerPigeonRooms(builder.Configuration));
            await builder.Build().StartAsync();
            return await machine.Registry.OpenAsync("a", Strict("a"));
        }
    }

    private static MeshOptions Strict(string network, string? state = null) =>
        new() { NetworkName = network, AllowGlobalFallback = false, StatePath = state };
}
