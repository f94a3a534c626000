using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Trace;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;

namespace Shop;

/// <summary>What every service of the shop has. The AppHost supplies the configuration.</summary>
public static class ServiceDefaults
{
    /// <summary>Adds the mesh, the service's own database, health checks, and telemetry for Aspire's dashboard.</summary>
    public static void AddServiceDefaults<TDb>(this WebApplicationBuilder builder) where TDb : DbContext
    {
        builder.Services.AddPeerPigeon(builder.Configuration);
        builder.Services.AddSqlite<TDb>(builder.Configuration.GetConnectionString("Database"));
        builder.Services.AddHealthChecks().AddPeerPigeon();
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
        builder.Services.AddOpenTelemetry()
            .WithLogging()
            .WithMetrics(metrics => metrics.AddMeter("PeerPigeon.*"))
            .WithTracing(tracing => tracing
                .AddSource("PeerPigeon")
                .AddAspNetCoreInstrumentation(http => http.Filter = context => !IsHealthCheck(context.Request)))
            .UseOtlpExporter();
    }

    /// <summary>Creates the tables, and maps the health checks.</summary>
    public static void UseServiceDefaults<TDb>(this WebApplication app) where TDb : DbContext
    {
        app.MapHealthChecks("/health");
        app.MapHealthChecks("/health/ready", new() { Predicate = check => check.Tags.Contains("ready") });

        using IServiceScope scope = app.Services.CreateScope();
        TDb db = scope.ServiceProvider.GetRequiredService<TDb>();
        db.Database.ExecuteSqlRaw("PRAGMA journal_mode = WAL");

        // Replicas start together, and the transaction makes them take turns. A real service applies migrations before it is deployed.
        using IDbContextTransaction transaction = db.Database.BeginTransaction();
        db.Database.EnsureCreated();
        transaction.Commit();
    }

    private static bool IsHealthCheck(HttpRequest request) => request.Path.StartsWithSegments("/health", StringComparison.Ordinal);
}
