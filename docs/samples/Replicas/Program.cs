using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);

// All replicas get the same section PeerPigeon, usually from the environment. See docs/operate/replicas.md.
builder.Services.AddPeerPigeon(builder.Configuration);
builder.Services.AddMeshHandler("quote", (TopicMessage<int> quantity) => quantity.Value * 25m);
builder.Services.AddHealthChecks().AddPeerPigeon();

WebApplication app = builder.Build();
app.MapHealthChecks("/health/ready", new HealthCheckOptions { Predicate = check => check.Tags.Contains("ready") });
app.Run();
