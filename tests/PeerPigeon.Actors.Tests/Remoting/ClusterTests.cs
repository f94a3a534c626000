using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.SBR;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Hosting;
using PeerPigeon.Cluster;
using PeerPigeon.Protocol;
using AkkaCluster = Akka.Cluster.Cluster;

namespace PeerPigeon.Actors.Tests;

/// <summary>Akka.Cluster between real hosts on loopback.</summary>
public sealed class ClusterTests : RemotingFixture
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-").FullName;

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Singleton_and_shards_move_when_the_only_seed_leaves_and_it_rejoins_the_same_cluster()
    {
        Node[] nodes = [await StartNodeAsync("b", "a"), await StartNodeAsync("a", "a"), await StartNodeAsync("c", "a")];
        await UntilUpAsync(nodes);
        Assert.Equal("a", await AskAsync<Singleton>(nodes[0], "where"));
        // A region that registers late gets its shards by rebalancing.
        using var guard = new CancellationTokenSource(HangGuard, TimeProvider.System);
        while (await HostsOfEntitiesAsync(nodes[0]) is not ["a", "b", "c"])
            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, guard.Token);

        await nodes[1].Host.StopAsync();
        await UntilUpAsync(nodes[0], nodes[2]);
        Assert.NotEqual("a", await AskAsync<Singleton>(nodes[0], "where"));
        Assert.DoesNotContain("a", await HostsOfEntitiesAsync(nodes[2]), StringComparer.Ordinal);

        nodes[1] = await StartNodeAsync("a", "a");
        await UntilUpAsync(nodes);
        using Inbox inbox = Inbox.Create(nodes[1].System);
        await DistributedPubSub.Get(nodes[1].System).Mediator.Ask<SubscribeAck>(new Subscribe("news", inbox.Receiver), HangGuard);
        Task<object> news = inbox.ReceiveAsync(HangGuard);
        await UntilAsync(() =>
        {
            DistributedPubSub.Get(nodes[0].System).Mediator.Tell(new Publish("news", "hello"));
            return news.IsCompleted;
        });
        Assert.Equal("hello", await news);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Only_seed_forms_a_cluster_by_itself_with_timings_for_the_mesh()
    {
        Node node = await StartNodeAsync("a", "a");
        await UntilUpAsync(node);

        ClusterSettings settings = AkkaCluster.Get(node.System).Settings;
        Assert.Equal(TimeSpan.FromSeconds(20), settings.FailureDetectorConfig.GetTimeSpan("acceptable-heartbeat-pause"));
        Assert.False(node.System.Settings.Config.GetBoolean("akka.remote.use-passive-connections"));
        var resolver = Assert.IsType<SplitBrainResolverProvider>(AkkaCluster.Get(node.System).DowningProvider);
        Assert.Equal(TimeSpan.FromSeconds(40), resolver.DownRemovalMargin);
    }

    [Theory]
    [InlineData(Tcp, 3)]
    [InlineData("akka.cluster.failure-detector.acceptable-heartbeat-pause = 7 s", 7)]
    public async Task Cluster_over_tcp_and_own_settings_keep_their_timings(string hocon, int seconds)
    {
        Node node = await StartAsync(before: hocon, after: akka => akka.WithClustering());

        Assert.Equal(seconds, AkkaCluster.Get(node.System).Settings.FailureDetectorConfig.GetTimeSpan("acceptable-heartbeat-pause").TotalSeconds);
    }

    [Fact]
    public async Task Unsafe_configuration_is_refused_with_its_remedy()
    {
        PeerId stranger = PeerId.Parse(new('a', 40));
        var states = 0;

        await RefusedAsync("StatePath", [To.Name("a")], hasState: false);
        await RefusedAsync("at least one seed", []);
        await RefusedAsync("To.Name", [To.Tag("role", "seed")]);
        await RefusedAsync("not allowed", [PeerId.Parse(new('b', 40))]);
        await RefusedAsync("second transport", [To.Name("a")], Tcp);
        await RefusedAsync("second cluster", [To.Name("a")], $"akka.cluster.seed-nodes = [\"akka.pigeon://app@{stranger}:1\"]");

        async Task RefusedAsync(string remedy, To[] seeds, string hocon = "", bool hasState = true)
        {
            ValidationException error = await Assert.ThrowsAsync<ValidationException>(() => StartAsync(
                mesh => mesh.StatePath = hasState ? Path.Combine(_directory, $"{states++}") : null, remoting => remoting.Allow(stranger), hocon,
                akka => akka.WithPeerPigeonClustering(seeds)));
            Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
        }
    }

    private static Task UntilUpAsync(params Node[] nodes) => UntilAsync(() => Array.TrueForAll(
        nodes, node => AkkaCluster.Get(node.System).State.Members is var all && all.Count == nodes.Length && all.All(IsUp)));

    private static bool IsUp(Member member) => member.Status == MemberStatus.Up;

    // Delivery is at most once, so a message can be lost while its recipient moves.
    private static async Task<string> AskAsync<TKey>(Node node, string message)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return await ActorRegistry.For(node.System).Get<TKey>().Ask<string>(message, HangGuard / 30);
            }
            catch (AskTimeoutException) when (attempt < 30)
            {
            }
        }
    }

    private static async Task<string[]> HostsOfEntitiesAsync(Node node) =>
    [
        .. (await Task.WhenAll(Enumerable.Range(0, 30).Select(entity => AskAsync<Entity>(node, $"{entity}"))))
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
    ];

    [Fact]
    [Trait("Category", "Long")]
    public async Task Cluster_forms_through_a_transport_adapter()
    {
        const string Throttled = "akka.remote.pigeon.applied-adapters = [trttl]";
        Node[] nodes = [await StartNodeAsync("a", "a", Throttled), await StartNodeAsync("b", "a", Throttled)];

        await UntilUpAsync(nodes);

        Assert.Equal("a", await AskAsync<Singleton>(nodes[1], "where"));
    }

    private Task<Node> StartNodeAsync(string name, string seed, string settings = "") => StartAsync(
        mesh => (mesh.Name, mesh.StatePath) = (name, Path.Combine(_directory, name)),
        before: $"akka.cluster.sharding.rebalance-interval = 1 s\n{settings}",
        after: akka => akka
            .WithPeerPigeonClustering([To.Name(seed)])
            .WithDistributedPubSub(role: "")
            .WithSingleton<Singleton>("one", Props.Create(() => new Where(name)))
            .WithShardRegion<Entity>(
                "entities", _ => Props.Create(() => new Where(name)), HashCodeMessageExtractor.Create(30, message => message as string), new()));

    private sealed class Singleton;

    private sealed class Entity;

    private sealed class Where(string name) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(name);
    }
}
