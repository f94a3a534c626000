using PeerPigeon.Actors;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddPeerPigeon(mesh => mesh.StatePath = builder.Configuration["state"] ?? "state");
await using WebApplication host = builder.Build();
await host.StartAsync();
await host.StopAsync();
