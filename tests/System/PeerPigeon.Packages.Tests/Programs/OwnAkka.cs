// A service that has an actor system of its own: settings, a dispatcher, a cluster, a persistent actor. The mesh is one line in it.
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Hosting;
using Akka.Remote.Hosting;
using PeerPigeon.Actors;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkka("orders", akka => akka
    .AddHocon(
        "orders { first = 7 }, orders-dispatcher { type = ForkJoinDispatcher, throughput = 10, dedicated-thread-pool.thread-count = 2 }",
        HoconAddMode.Prepend)
    .WithRemoting("127.0.0.1", 0)
    .WithClustering(new ClusterOptions { Roles = ["orders"] })
    .WithInMemoryJournal()
    .WithInMemorySnapshotStore()
    .WithActors((system, registry) =>
    {
        Cluster cluster = Cluster.Get(system);
        cluster.Join(cluster.SelfAddress);
        registry.Register<Orders>(system.ActorOf(Props.Create(() => new Orders()).WithDispatcher("orders-dispatcher"), "orders"));
    })
    .WithPeerPigeon(mesh => mesh.NetworkName = "orders"));
WebApplication app = builder.Build();
app.MapGet("/", async (IRequiredActor<Orders> orders, IPeerPigeonMesh mesh, ActorSystem system) =>
{
    int number = await orders.ActorRef.Ask<int>("one more", TimeSpan.FromSeconds(10));
    TaskCompletionSource up = new();
    Cluster.Get(system).RegisterOnMemberUp(up.SetResult);
    await up.Task.WaitAsync(TimeSpan.FromMinutes(1));
    return $"order {number} for {mesh.NetworkName}, cluster is up";
});
app.Run();

sealed class Orders : ReceivePersistentActor
{
    private int _number = Context.System.Settings.Config.GetInt("orders.first");

    public Orders() => Command<string>(_ => Persist(_number + 1, number => Sender.Tell(_number = number)));

    public override string PersistenceId => "orders";
}
