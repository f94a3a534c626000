using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Mvc;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.FileProviders;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.EntityFrameworkCore;

namespace Fleet;

/// <summary>An office books the shops' sales, and serves their updates.</summary>
internal static class OfficeSetup
{
    public static void AddOffice(this WebApplicationBuilder builder, FleetSettings settings)
    {
        ConfigurationManager configuration = builder.Configuration;
        builder.Services.AddSqlite<Ledger>(configuration.GetConnectionString("Ledger") ?? settings.ConnectionString("ledger.db"));
        builder.Services.AddMeshInbox<Ledger>(inbox => inbox.ConsumerName = "bookkeeping").AddHostedService<NetworkSetup>();
        if (settings.SaleVersion == 1)
            builder.Services.AddSalesHandler<SaleV1>((shop, sale) => new(shop, sale.Receipt, sale.Amount, Cashier: null));
        else
            builder.Services.AddSalesHandler<SaleV2>((shop, sale) => new(shop, sale.Receipt, sale.Amount, sale.Cashier));

        // ListenOnMesh replaces the URLs, so the operator's URL becomes an endpoint of Kestrel.
        builder.WebHost.ListenOnMesh("updates");
        (configuration["Kestrel:Endpoints:Operator:Url"], configuration["Urls"]) = (configuration["Urls"] ?? "http://127.0.0.1:5000", "");
    }

    public static void UseOffice(this WebApplication app, FleetSettings settings)
    {
        app.CreateStorage<Ledger>(settings);
        app.UseStaticFiles(new StaticFileOptions
        {
            RequestPath = "/updates",
            FileProvider = new PhysicalFileProvider(settings.UpdatesPath),
            ServeUnknownFileTypes = true,
        });

        // Shops reach this web server through the mesh, so everything else has to refuse them. The mesh's own API does that by itself.
        RouteGroupBuilder local = app.MapGroup("").RequireAuthorization(policy => policy.RequireAssertion(
            request => request.Resource is HttpContext { Connection.RemoteIpAddress: { } caller } && IPAddress.IsLoopback(caller)));
        local.MapGet("/sales", (Ledger ledger) => ledger.Bookings.AsNoTracking().OrderBy(sale => sale.Shop).ThenBy(sale => sale.Receipt));
        local.MapPut("/update", PublishUpdateAsync).WithMetadata(new DisableRequestSizeLimitAttribute());
    }

    private static void AddSalesHandler<TSale>(this IServiceCollection services, Func<string, TSale, Booking> read) => services.AddMeshHandler(
        "sales.*",
        (TopicMessage<TSale> sale, Ledger ledger, MeshInbox<Ledger> inbox, CancellationToken cancel) =>
            inbox.HandleAsync(ledger, sale, token => ledger.BookAsync(read(ShopOf(sale), sale.Value), token), cancel));

    // In a managed network the sender's name is proven, so a shop cannot book sales for another.
    private static string ShopOf<T>(TopicMessage<T> sale) => sale.FromName ?? throw new InvalidOperationException($"{sale.From} has no name");

    private static async Task<string> PublishUpdateAsync(Stream body, FleetSettings settings, IPeerPigeonMesh mesh, CancellationToken cancel)
    {
        string upload = Path.Combine(settings.UpdatesPath, $".upload-{Guid.NewGuid()}");
        try
        {
            Update update;
            await using (FileStream file = File.Create(upload))
            {
                await body.CopyToAsync(file, cancel);
                file.Flush(flushToDisk: true);
                file.Position = 0;
                update = new(await SHA256.HashDataAsync(file, cancel), file.Length);
            }

            File.Move(upload, Path.Combine(settings.UpdatesPath, update.GetFileName()), overwrite: true);
            await mesh.Storage.StoreAsync(Update.DocumentName, update, new StoreOptions { Space = DocumentSpace.Shared }, cancel);
            return update.GetFileName();
        }
        finally
        {
            File.Delete(upload);
        }
    }
}
