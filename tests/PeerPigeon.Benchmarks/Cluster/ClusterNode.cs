using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Cluster;
using PeerPigeon.Hocon;
using PeerPigeon.Remote;
using PeerPigeon.Transport;
using AkkaCluster = Akka.Cluster.Cluster;

namespace PeerPigeon.Benchmarks;

/// <summary>One node of the <see cref="ClusterLab"/>. It answers each input line with one line, and leaves when its input ends.</summary>
internal static class ClusterNode
{
    public const string Members = "members", Singleton = "singleton", Entities = "entities", NoAnswer = "?";
    public const string SystemName = "lab";
    public const int TcpPort = 4053;

    private const int EntityCount = 30;
    private static readonly TimeSpan SingletonTimeout = TimeSpan.FromMilliseconds(200), EntityTimeout = TimeSpan.FromSeconds(3);

    /// <param name="name">The node's name.</param>
    /// <param name="seed">The seed's name, or its address for TCP.</param>
    /// <param name="address">The hub's URL, or the node's own IP address for TCP.</param>
    /// <param name="state">The state directory. The log is written beside it.</param>
    public static async Task RunAsync(string name, string seed, string address, string state)
    {
        // Akka.NET logs to the console.
        TextWriter answers = Console.Out;
        await using StreamWriter log = new($"{state}.log", append: true) { AutoFlush = true };
        Console.SetOut(log);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging().AddAkka(SystemName, akka =>
        {
            if (Address.TryParse(seed, out _))
            {
                // As over the mesh. Otherwise a quick restart can cost two nodes.
                akka.AddHocon(HoconConfig.Parse("akka.remote.use-passive-connections = off"), HoconAddMode.Prepend)
                    .WithRemoting(address, TcpPort)
                    .WithClustering(new() { SeedNodes = [seed] });
            }
            else
            {
                string key = NetworkKey.Create(new Random(1)).ToText();
                akka.WithPeerPigeon(mesh =>
                        (mesh.NetworkName, mesh.NetworkKey, mesh.Name, mesh.StatePath, mesh.SignalingUrl) = ("lab", key, name, state, new(address)))
                    .WithPeerPigeonRemoting(remoting => remoting.AllowAllMembers())
                    .WithPeerPigeonClustering([To.Name(seed)]);
            }

            Props props = Props.Create(() => new Where(name));
            akka.WithSingleton<Where>("singleton", props)
                .WithShardRegion<ShardRegion>("entities", _ => props, HashCodeMessageExtractor.Create(EntityCount, id => id as string), new());
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        ActorSystem system = host.Services.GetRequiredService<ActorSystem>();
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
            answers.WriteLine(await AnswerAsync(system, line));
        await host.StopAsync();
    }

    private static async Task<string> AnswerAsync(ActorSystem system, string question)
    {
        ActorRegistry actors = ActorRegistry.For(system);
        if (question == Singleton)
            return await AskAsync(actors.Get<Where>(), "where", SingletonTimeout);
        if (question == Entities)
        {
            string[] hosts = await Task.WhenAll(
                Enumerable.Range(0, EntityCount).Select(id => AskAsync(actors.Get<ShardRegion>(), $"{id}", EntityTimeout)));
            return string.Join(' ', hosts.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        }

        ClusterEvent.CurrentClusterState cluster = AkkaCluster.Get(system).State;
        // Until every node has seen this state, the previous fault is not over, and the next one would overlap with it.
        if (cluster.SeenBy.Count < cluster.Members.Count)
            return "not converged";
        return string.Join(' ', cluster.Members.Select(member => cluster.Unreachable.Contains(member) ? "Unreachable" : $"{member.Status}"));
    }

    private static async Task<string> AskAsync(IActorRef actor, string message, TimeSpan timeout)
    {
        try
        {
            return await actor.Ask<string>(message, timeout);
        }
        catch (AskTimeoutException)
        {
            return NoAnswer;
        }
    }

    private sealed class Where(string name) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is string)
                Sender.Tell(name);
        }
    }
}
