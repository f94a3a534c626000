using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.TestKit.Program;

// Programs build such a host for their migrations. WebApplicationFactory would take it for the real one.
if (args.Contains("--Migrates=yes", StringComparer.Ordinal))
    Host.CreateEmptyApplicationBuilder(new()).Build().Dispose();

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Logging.ClearProviders();
builder.Services.AddPeerPigeon(options =>
{
    // A machine has to replace this hub and this directory.
    (options.SignalingUrl, options.StatePath) = (new("ws://localhost:1"), "state");
    (options.NetworkName, options.AllowGlobalFallback) = ("clinics", false);
    options.Name = builder.Configuration["PeerPigeon:Name"];
});
builder.Services.AddSingleton<Journal>().AddHostedService<Reception>();

WebApplication app = builder.Build();
app.MapGet("/journal", (Journal journal) => journal.Read());
app.MapPost("/visits/{patient}", (string patient, IPeerPigeonMesh mesh) =>
    mesh.EnqueueAsync(To.Name("office"), "visits", patient, TimeSpan.FromDays(1)));
app.MapPost("/hang", async (Journal journal, CancellationToken cancel) =>
{
    journal.Add("hanging");
    await Task.Delay(Timeout.Infinite, cancel);
});
bool fails = app.Configuration["Fails"] is not null;
app.Run();
return fails ? 1 : 0;
