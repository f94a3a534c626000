using PeerPigeon.Actors;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddPeerPigeon(mesh => mesh.StatePath = "state");
using IHost host = builder.Build();
await host.StartAsync();
await host.StopAsync();
