using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Cluster;
using PeerPigeon.Remote;
using Sensors;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
string node = builder.Configuration["name"] ?? throw new InvalidOperationException("name this node, for example with --name north");
string[] seeds = builder.Configuration.GetSection("Seeds").Get<string[]>() ?? [];

builder.Services.AddAkka("sensors", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithPeerPigeon(builder.Configuration, mesh => (mesh.Name, mesh.StatePath) = (node, $"state/{node}"))
    .WithPeerPigeonRemoting(remoting => remoting.AllowAllMembers())
    .WithPeerPigeonClustering(seeds.Select(To.Parse))
    .WithSingleton<Alarms>("alarms", Props.Create(() => new Alarms(node)))
    .WithShardRegion<Sensor>(
        "sensors",
        (_, actors) => _ => Props.Create(() => new Sensor(node, actors.Get<Alarms>())),
        HashCodeMessageExtractor.Create(30, message => (message as ISensorCommand)?.SensorId),
        new ShardOptions()));

WebApplication app = builder.Build();
var timeout = TimeSpan.FromSeconds(10);
app.MapPut("/sensors/{id}", (string id, double celsius, IRequiredActor<Sensor> sensors) =>
    sensors.ActorRef.Ask<SensorState>(new Measure(id, celsius), timeout));
app.MapGet("/sensors/{id}", (string id, IRequiredActor<Sensor> sensors) => sensors.ActorRef.Ask<SensorState>(new GetSensor(id), timeout));
app.MapGet("/alarms", (IRequiredActor<Alarms> alarms) => alarms.ActorRef.Ask<AlarmList>(new GetAlarms(), timeout));
app.Run();
