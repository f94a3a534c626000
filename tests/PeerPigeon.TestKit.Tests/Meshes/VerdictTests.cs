using Akka.Actor;
using Akka.Event;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Transport;
using Xunit.Abstractions;

namespace PeerPigeon.TestKit.Tests;

/// <summary>A fault has the effect of the real one, and a failure says where to look.</summary>
public sealed class VerdictTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Peer_that_is_added_during_a_partition_does_not_bridge_it(bool isOneWay)
    {
        using TestWorld world = new(Seeds.Of(1), "akka.loglevel = ERROR");
        TestPeer office = AddPeer(world, "office");
        TestPeer shop = AddPeer(world, "shop");
        office.Mesh.Handle<string, string>("greet", (_, _) => Task.FromResult("hello"));
        string Greet() => world.Run(() => shop.Mesh.AskAsync<string>(To.Name("office"), "greet", "shop"));
        world.Advance(5 * Second);

        using (isOneWay ? world.PartitionOneWay(shop) : world.Partition(shop))
        {
            AddPeer(world, "replica");
            world.Advance(60 * Second);
            Assert.Throws<MeshException>(Greet);
        }

        world.Advance(300 * Second);
        Assert.Equal("hello", Greet());
    }

    [Fact]
    public void Packet_loss_delays_messages_and_keeps_all_of_them_in_order()
    {
        using TestWorld world = new(Seeds.Of(1), "akka.loglevel = ERROR");
        TestPeer camera = AddPeer(world, "camera");
        TestPeer archive = AddPeer(world, "archive");
        List<int> received = [];
        archive.Mesh.BinaryReceived += (_, message) => received.Add(message.Data.Span[0]);
        world.Advance(5 * Second);
        world.Links.Options = world.Links.Options with { PacketLoss = 0.2 };

        for (byte number = 0; number < 100; number++)
            world.Run(() => camera.Mesh.SendBinaryAsync(archive.Id, new[] { number }));
        world.Advance(TimeSpan.FromMilliseconds(100));
        int early = received.Count;
        world.Advance(60 * Second);

        Assert.InRange(early, 0, 99);
        Assert.Equal(Enumerable.Range(0, 100), received);
    }

    [Theory]
    [InlineData(-0.1)]
    [InlineData(1)]
    [InlineData(double.NaN)]
    public void Packet_loss_outside_its_range_is_refused(double share) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new InMemoryNetworkOptions { PacketLoss = share });

    [Theory]
    [InlineData(0, 4711, "(seed 4711)")]
    [InlineData(7, 0, "(seed 7)")]
    [InlineData(7, 4711, "(seed 4711, in an actor system with the seed 7)")]
    public void Timeout_names_the_seed_the_peers_and_the_active_faults(ulong ofSystem, ulong ofWorld, string seed)
    {
        ActorSystem system = ActorSystem.Create("test", DeterministicRuntime.Config(ofSystem));
        using TestWorld world = new(system, ofWorld);
        AddPeer(world, "office");
        using IDisposable outage = world.Disconnect(AddPeer(world, "office"));

        string message = Assert.Throws<TimeoutException>(() => world.WaitUntil(() => false, Second)).Message;
        world.Runtime.Terminate();

        Assert.Contains(seed, message, StringComparison.Ordinal);
        Assert.Contains("\noffice, ", message, StringComparison.Ordinal);
        Assert.EndsWith("the active faults:\noffice-2 is offline", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Output_of_a_kit_has_virtual_times_peer_names_and_faults()
    {
        Lines output = new();
        using (DeterministicTestKit kit = new("akka { loglevel = INFO, stdout-loglevel = OFF }", output))
        {
            TestWorld world = new(kit.Sys, seed: 1);
            TestPeer shop = AddPeer(world, "shop");
            world.Advance(149.5 * Second);
            _ = shop.Begin(() =>
            {
                kit.Sys.Log.Info("{Id} opens", shop.Id);
                return Task.CompletedTask;
            });
            shop.Crash();
        }

        string logged = Assert.Single(output, line => line.Contains("opens", StringComparison.Ordinal));
        Assert.Matches(@"^\[INFO\]\[02:29\.500\]\[shop\]\[.*\] shop opens$", logged);
        Assert.Contains(output, line => line.EndsWith("shop crashes", StringComparison.Ordinal));
    }

    private static TestPeer AddPeer(TestWorld world, string name) => world.AddPeer(options =>
    {
        options.NetworkName = "chain";
        options.AllowGlobalFallback = false;
        options.Name = name;
    });

    private sealed class Lines : List<string>, ITestOutputHelper
    {
        public void WriteLine(string message) => Add(message);

        public void WriteLine(string format, params object[] args) =>
            Add(string.Format(System.Globalization.CultureInfo.InvariantCulture, format, args));
    }
}
