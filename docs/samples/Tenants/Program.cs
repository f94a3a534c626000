using Akka.Hosting;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.EntityFrameworkCore;
using Tenants;

if (args is ["till", .. var arguments])
    return await Till.RunAsync(arguments);

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkka("backend", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithPeerPigeonRooms(builder.Configuration));
builder.Services.AddMeshRooms<TenantRooms>();

builder.Services.AddDbContext<ShopDb>(options => options.UseNpgsql(builder.Configuration.GetConnectionString("Shop")));
builder.Services.AddMeshInbox<ShopDb>(inbox => inbox.ConsumerName = "orders");
builder.Services.AddMeshOutbox<ShopDb>();
builder.Services.AddHealthChecks().AddPeerPigeon().AddMeshOutbox<ShopDb>();

WebApplication app = builder.Build();
if (args is ["create-database", ..])
{
    await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
    await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();
    return 0;
}

app.MapHealthChecks("/health/ready", new HealthCheckOptions { Predicate = check => check.Tags.Contains("ready") });
app.MapTenants(app.Configuration["AdminToken"] ?? throw new InvalidOperationException("set AdminToken to a secret for the routes under /tenants"));
await app.RunAsync();
return 0;
