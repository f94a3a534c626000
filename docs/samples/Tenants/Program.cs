using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.AspNetCore;
using Tenants;

if (args is ["till", .. var arguments])
    return await Till.RunAsync(arguments);

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddBackend(options => options.UseNpgsql(builder.Configuration.GetConnectionString("Shop")));
builder.Services.AddSignIn();

WebApplication app = builder.Build();
if (args is ["create-database", ..])
{
    await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
    await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();
    SignIn.CreateFirstKey(app.Services);
    return 0;
}

app.MapHealthChecks("/health/ready", new HealthCheckOptions { Predicate = check => check.Tags.Contains("ready") });
app.MapTenants(app.Configuration["AdminToken"] ?? throw new InvalidOperationException("set AdminToken to a secret for the routes under /tenants"));
app.MapSignIn();
app.MapPeerPigeonPages("/pages", Kitchen.RightsOf);
app.UseStaticFiles();
app.MapGet("/signalr.js", () => Results.File(
    Path.Combine(app.Environment.ContentRootPath, "node_modules/@microsoft/signalr/dist/browser/signalr.min.js"), "text/javascript"));
await app.RunAsync();
return 0;
