using Akka.Actor;
using Akka.Hosting;
using Fleet;
using PeerPigeon.Actors;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
bool isOffice = builder.Configuration["PeerPigeon:Tags:role"] is "office";
builder.Services.AddPeerPigeon().AddAkka("fleet", akka =>
{
    akka.WithPeerPigeon(builder.Configuration);
    if (isOffice)
        akka.WithActors((system, registry) => registry.Register<Alarms>(system.StartAlarms(MeshPubSub.Get(system))));
});
if (isOffice)
    builder.Services.AddSingleton<Ledger>().AddSingleton<Office>().AddHostedService(services => services.GetRequiredService<Office>());
else
    builder.Services.AddSingleton(TimeProvider.System).AddSingleton<Edge>().AddHostedService(services => services.GetRequiredService<Edge>());

WebApplication app = builder.Build();
if (app.Services.GetService<Office>() is { } office)
{
    app.MapOffice(office);
    app.MapGet("/alarms", (IRequiredActor<Alarms> alarms, CancellationToken cancel) => alarms.ActorRef.Ask<string[]>(new GetAlarms(), cancel));
}
else
{
    app.MapEdge(app.Services.GetRequiredService<Edge>());
}

app.Run();
