// Uses statement lambdas, and resolves the mesh right after Build().
using Akka.Hosting;
using PeerPigeon.Actors;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkka("backend", akka =>
{
    akka.AddHocon("peerpigeon.fallback { delay = 2 s }", HoconAddMode.Prepend);
    akka.WithPeerPigeon(mesh =>
    {
        mesh.NetworkName = "team-alpha";
        mesh.SignalingUrl = new("ws://127.0.0.1:1");
    });
});
WebApplication app = builder.Build();
IPeerPigeonMesh mesh = app.Services.GetRequiredService<IPeerPigeonMesh>();
app.MapGet("/", () => mesh.NetworkName.ToString());
app.Run();
