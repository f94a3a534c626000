using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Actor faults and racing commands among complete meshes.</summary>
[Trait("Tier", "Commit")]
public sealed class WorldFaultTests
{
    [Theory]
    [InlineData("")]
    [InlineData("/networks")]
    [InlineData("/networks/team/router")]
    public void Members_reconnect_after_an_actor_fault_at_one_while_the_other_keeps_its_hub_connection(string failing)
    {
        using var world = new TestWorld(Seeds.Of(3));
        TestPeer one = AddStrict(world), other = AddStrict(world);
        world.WaitUntil(() => one.Mesh.GetPeers().Count == 1 && other.Mesh.GetPeers().Count == 1);
        var lost = 0;
        other.Mesh.PeerDisconnected += (_, _) => lost++;

        new FaultInjector(world.System).Fail($"/user/pigeon/{one.Id}{failing}");
        world.WaitUntil(() => lost > 0, TimeSpan.FromMinutes(1));

        world.WaitUntil(() => one.Mesh.GetPeers().Count == 1 && other.Mesh.GetPeers().Count == 1, TimeSpan.FromMinutes(10));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/networks")]
    [InlineData("/networks/team")]
    [InlineData("/networks/team/router")]
    public void A_call_that_is_under_way_when_an_actor_throws_is_answered(string failing)
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            using var world = new TestWorld(seed);
            TestPeer one = AddStrict(world), other = AddStrict(world);
            world.WaitUntil(() => one.Mesh.GetPeers().Count == 1);

            new FaultInjector(world.System).Fail($"/user/pigeon/{one.Id}{failing}");
            Task[] calls =
            [
                world.Begin(() => one.Mesh.SendMessageAsync("hello")),
                world.Begin(() => one.Mesh.SendDirectMessageAsync(other.Id, "hello")),
                world.Begin(() => one.Mesh.SendBinaryAsync(other.Id, new byte[1])),
                world.Begin(() => one.Mesh.Dht.GetAsync("key")),
            ];

            world.WaitUntil(() => calls.All(call => call.IsCompleted), TimeSpan.FromMinutes(5));
            Assert.All(calls.Where(call => call.IsFaulted), call => Assert.IsType<MeshException>(call.Exception?.InnerException));
        }
    }

    // In about one schedule of ten, the message is back before its home has stopped escalating.
    public static TheoryData<int> Schedules => [.. Enumerable.Range(1, 25)];

    [Theory, MemberData(nameof(Schedules))]
    public void Messages_queued_in_global_return_home_when_fallback_is_forbidden(int seed)
    {
        using var world = new TestWorld(Seeds.Of((ulong)seed));
        TestPeer stranger = world.AddPeer("global"), alone = world.AddPeer("team");
        world.WaitUntil(() => alone.Mesh.IsUsingGlobalFallback);
        stranger.Leave();
        world.WaitUntil(() => alone.Mesh.GetPeers().Count == 0);
        Task<SentMessage> sending = Send(world, alone, "carried", new() { Carry = true });
        world.Advance(TimeSpan.FromSeconds(1));
        Assert.False(sending.IsCompleted);

        alone.Mesh.SetAllowGlobalFallback(false);
        world.Advance(TimeSpan.FromSeconds(1));
        List<string> heard = Hear(world.AddPeer("team"));

        world.WaitUntil(() => heard.Contains("carried"));
        Assert.Equal("team", world.Run(() => sending).NetworkName.Value);
    }

    [Fact]
    public void Peer_sends_nothing_more_in_global_after_fallback_is_allowed_and_then_forbidden()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            using var world = new TestWorld(seed);
            TestPeer stranger = world.AddPeer("global"), alone = world.AddPeer("team");
            List<string> abroad = Hear(stranger);
            world.WaitUntil(() => alone.Mesh.IsUsingGlobalFallback);

            alone.Mesh.SetAllowGlobalFallback(true);
            alone.Mesh.SetAllowGlobalFallback(false);
            Task<SentMessage> sending = Send(world, alone, "for us alone");
            world.Advance(TimeSpan.FromSeconds(5));
            Assert.Empty(abroad);
            List<string> home = Hear(world.AddPeer("team"));
            world.WaitUntil(() => sending.IsCompleted && home.Count == 1);

            Assert.Empty(abroad);
        }
    }

    private static TestPeer AddStrict(TestWorld world) =>
        world.AddPeer(static mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("team", false));

    private static Task<SentMessage> Send(TestWorld world, TestPeer from, string content, SendOptions? options = null)
    {
        Task<SentMessage>? sending = null;
        world.Begin(() => sending = from.Mesh.SendMessageAsync(content, options));
        return sending!;
    }

    private static List<string> Hear(TestPeer peer)
    {
        List<string> heard = [];
        peer.Mesh.MessageReceived += (_, message) => heard.Add((string)message.Content!);
        return heard;
    }
}
