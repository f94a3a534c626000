using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.EntityFrameworkCore;
using Tenants;

if (args is ["till", .. var arguments])
    return await Till.RunAsync(arguments);

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddBackend(options => options.UseNpgsql(builder.Configuration.GetConnectionString("Shop")));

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
