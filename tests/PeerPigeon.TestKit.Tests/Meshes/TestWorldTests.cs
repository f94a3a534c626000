using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.TestKit.Tests.Meshes;

public sealed class TestWorldTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly TestWorld _world = new(Seeds.Of(5));

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Peers_of_one_network_find_each_other_and_others_receive_nothing()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming"), eve = _world.AddPeer("work");
        List<string> heard = Heard(ben), overheard = Heard(eve);
        Linked(anna, ben);

        _world.Run(() => anna.Mesh.SendMessageAsync("hello"));
        _world.Advance(Second);

        Assert.Equal(["hello"], heard);
        Assert.Empty(overheard);
        Assert.True(_world.Run(() => anna.Mesh.SendDirectMessageAsync(ben.Id, "you alone")).Acknowledged);
        Assert.Equal("gaming", Assert.Single(_world.Run(() => anna.Mesh.ListNetworksAsync()), network => network.Name.Value == "gaming").Name.Value);
    }

    [Fact]
    public void Messages_are_read_one_after_another_in_virtual_time()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        Linked(anna, ben);
        List<string> read = [];
        async Task ReadAsync()
        {
            await foreach (MeshMessage message in ben.Mesh.ReadMessagesAsync(capacity: 1))
            {
                read.Add(message.GetContent<string>()!);
                if (read.Count == 3)
                    break;
            }
        }

        _world.Run(async () =>
        {
            Task reading = ReadAsync();
            foreach (string text in (string[])["one", "two", "three", "four"])
                await anna.Mesh.SendMessageAsync(text);
            await reading;
        });

        Assert.Equal(["one", "two", "three"], read);
    }

    [Fact]
    public void A_peer_whose_network_emptied_falls_back_and_comes_home()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        _world.AddPeer("global");
        Linked(anna, ben);

        ben.Crash();
        _world.WaitUntil(() => anna.Mesh.IsUsingGlobalFallback);
        Assert.Equal(NetworkName.Global, anna.Mesh.NetworkName);

        ben.Start();
        _world.WaitUntil(() => !anna.Mesh.IsUsingGlobalFallback && anna.Mesh.GetStatus().ConnectedCount > 0);
        Assert.Equal("gaming", anna.Mesh.NetworkName.Value);
    }

    [Fact]
    public void A_peer_that_left_is_gone_at_once_and_can_come_back()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        Linked(anna, ben);

        ben.Leave();
        _world.Advance(Second);
        Assert.Empty(anna.Mesh.GetPeers());
        Assert.False(ben.IsRunning);

        ben.Start();
        Linked(anna, ben);
    }

    [Fact]
    public void Crash_from_an_event_handler_ends_the_peer_and_it_can_restart()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        Exception? refused = null;
        ben.Mesh.MessageReceived += (_, _) => refused = Record.Exception(() => ben.Crash());
        Linked(anna, ben);

        _world.Run(() => anna.Mesh.SendMessageAsync("fall"));
        _world.Advance(Second);

        Assert.Null(refused);
        Assert.False(ben.IsRunning);
        ben.Start();
        Linked(anna, ben);
    }

    [Fact]
    public void Partition_lasts_until_healed_and_a_machine_crash_is_noticed_later_than_a_process_crash()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        Linked(anna, ben);
        using (_world.Partition(ben))
            _world.WaitUntil(() => anna.Mesh.GetStatus().ConnectedCount == 0);
        Linked(anna, ben);

        ben.Crash(isNoticed: false);
        _world.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal(2, _world.Run(_world.Hub.Gate.GetSnapshotAsync).Connections);
        _world.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal(1, _world.Run(_world.Hub.Gate.GetSnapshotAsync).Connections);
    }

    [Fact]
    public void Links_survive_a_hub_crash_and_restart()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        List<string> heard = Heard(ben);
        Linked(anna, ben);

        _world.Hub.Crash();
        _world.WaitUntil(() => !anna.Mesh.GetStatus().Connected);
        _world.Run(() => anna.Mesh.SendMessageAsync("still here"));
        _world.Advance(Second);
        Assert.Equal(["still here"], heard);

        _world.Hub.Start();
        _world.WaitUntil(() => anna.Mesh.GetStatus().Connected && ben.Mesh.GetStatus().Connected);
    }

    [Fact]
    public void A_second_hub_has_peers_of_its_own()
    {
        TestHub other = _world.AddHub("other");
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "gaming";
            mesh.SignalingUrl = other.Address;
        });
        _world.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal((0, 0), (anna.Mesh.GetStatus().ConnectedCount, ben.Mesh.GetStatus().ConnectedCount));

        _world.Run(async () =>
        {
            await ben.Mesh.DisconnectAsync();
            await ben.Mesh.ConnectAsync(_world.Hub.Address);
        });
        Linked(anna, ben);
        Assert.Throws<ArgumentException>(() => _world.AddHub("other"));
    }

    [Fact]
    public void Background_work_continues_while_time_passes()
    {
        TestPeer anna = _world.AddPeer("gaming"), ben = _world.AddPeer("gaming");
        List<string> heard = Heard(ben);
        Linked(anna, ben);
        using var stop = new CancellationTokenSource();

        Task greeting = _world.Begin(async () =>
        {
            for (var i = 1; !stop.IsCancellationRequested; i++)
            {
                await anna.Mesh.SendMessageAsync($"hello {i}");
                await Task.Delay(TimeSpan.FromMinutes(1), _world.Time);
            }
        });
        _world.Advance(TimeSpan.FromMinutes(2.5));
        stop.Cancel();
        _world.Advance(TimeSpan.FromMinutes(1));

        Assert.True(greeting.IsCompletedSuccessfully);
        Assert.Equal(["hello 1", "hello 2", "hello 3"], heard);
    }

    [Fact]
    public void The_same_seed_gives_the_same_run()
    {
        Assert.Equal(Story(3), Story(3));
        Assert.NotEqual(Story(3), Story(4));
    }

    [Fact]
    public void World_can_run_beside_the_actors_of_a_test_kit()
    {
        using var kit = new DeterministicTestKit("peerpigeon.fallback.delay = 2 s, akka.stdout-loglevel = OFF");
        using var world = new TestWorld(kit.Sys);
        TestPeer anna = world.AddPeer("gaming");
        anna.Mesh.StatusChanged += (_, change) =>
        {
            if (change.Status.IsInFallbackMode)
                kit.TestActor.Tell("fell back");
        };

        kit.ExpectMsg("fell back", TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData("a:b", null, "NetworkName")]
    [InlineData("team", "ws://elsewhere:3000", "this test has no hub at ws://elsewhere:3000/; use one of ws://hub.test:3000/")]
    public void Invalid_option_is_named_in_the_error(string network, string? hub, string named) => Assert.Contains(
        named,
        Assert.Throws<ValidationException>(() => _world.AddPeer(mesh =>
        {
            mesh.NetworkName = network;
            mesh.SignalingUrl = hub is null ? null : new(hub);
        })).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Wait_timeout_reports_the_state_of_every_peer()
    {
        TestPeer anna = _world.AddPeer("gaming");

        string message = Assert.Throws<TimeoutException>(() => _world.WaitUntil(() => false, Second)).Message;

        Assert.Contains($"{anna.Id.ToString()[..8]} of gaming: thin in gaming, 0 links, hub connected", message, StringComparison.OrdinalIgnoreCase);
        Assert.Contains($"seed {Seeds.Of(5)}", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task System_that_uses_real_threads_is_refused()
    {
        using ActorSystem system = ActorSystem.Create("threads", HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"));

        Assert.Contains("is not deterministic", Assert.Throws<ArgumentException>(() => new TestWorld(system)).Message, StringComparison.Ordinal);

        await system.Terminate();
    }

    private static string Story(ulong seed)
    {
        using var world = new TestWorld(seed);
        List<string> story = [];
        foreach (int i in Enumerable.Range(0, 4))
        {
            TestPeer peer = world.AddPeer("gaming");
            peer.Mesh.PeerConnected += (_, linked) => story.Add($"{world.Runtime.Now:O} {i} {linked.PeerId}");
        }

        world.Advance(TimeSpan.FromMinutes(1));
        return string.Join('\n', story);
    }

    private static List<string> Heard(TestPeer peer)
    {
        List<string> heard = [];
        peer.Mesh.MessageReceived += (_, message) => heard.Add(message.Content.ToString());
        return heard;
    }

    private void Linked(params TestPeer[] peers) => _world.WaitUntil(() => peers.All(peer => peer.Mesh.GetStatus().ConnectedCount > 0));
}
