using Akka.Hosting;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.EntityFrameworkCore;

namespace Tenants;

/// <summary>The services of a replica. The program and its scenario share them, and differ only in their database.</summary>
internal static class Backend
{
    public static readonly To AnyReplica = To.Tag("role", "backend");

    public static void AddBackend(this IHostApplicationBuilder builder, Action<DbContextOptionsBuilder> useDatabase)
    {
        builder.Services.AddAkka("backend", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithPeerPigeonRooms(builder.Configuration));
        builder.Services.AddMeshRooms<TenantRooms>();

        builder.Services.AddDbContext<ShopDb>(useDatabase);
        builder.Services.AddMeshInbox<ShopDb>(inbox => inbox.ConsumerName = "orders");
        builder.Services.AddMeshOutbox<ShopDb>();
        builder.Services.AddHealthChecks().AddPeerPigeon().AddMeshOutbox<ShopDb>();

        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddHostedService<Invoicing>();
    }
}
