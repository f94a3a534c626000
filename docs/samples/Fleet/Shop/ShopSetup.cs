using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;

namespace Fleet;

/// <summary>A shop takes sales from its tills, also while it is offline, and downloads updates.</summary>
internal static class ShopSetup
{
    public static void AddShop(this WebApplicationBuilder builder, FleetSettings settings)
    {
        builder.Services.AddSqlite<Journal>(settings.ConnectionString("shop.db"));
        builder.Services.AddHostedService<Outbox>().AddHostedService<UpdateDownloader>();

        // The role selects the server. The URL's host only has to be one of the office's AllowedHosts.
        builder.Services.AddHttpClient("office", http => http.BaseAddress = new("http://localhost")).UseMesh("updates", To.Role("office"));
    }

    public static void UseShop(this WebApplication app, FleetSettings settings)
    {
        app.CreateStorage<Journal>(settings);
        app.MapPost("/sales", SellAsync);
        app.MapGet("/sales", (Journal journal) => journal.Sales.AsNoTracking().OrderBy(sale => sale.Receipt));
        app.MapGet("/update", () => Directory.EnumerateFiles(settings.UpdatesPath).Where(file => !Path.HasExtension(file)).Select(Path.GetFileName));
    }

    // The sale is on the disk before the till gets its answer. A till that gets none repeats the request.
    private static async Task<IResult> SellAsync(SaleV2 sale, Journal journal, CancellationToken cancel)
    {
        if (sale is not { Receipt.Length: > 0 and <= 100, Cashier: null or { Length: <= 100 } } || sale.Amount == 0)
        {
            return Results.Problem(
                "a sale needs a \"receipt\" of 1 to 100 characters and an \"amount\" other than 0; \"cashier\" has at most 100 characters",
                statusCode: StatusCodes.Status400BadRequest);
        }

        if (await journal.Sales.SingleOrDefaultAsync(entry => entry.Receipt == sale.Receipt, cancel) is not { } known)
        {
            journal.Sales.Add(new() { Receipt = sale.Receipt, Amount = sale.Amount, Cashier = sale.Cashier });
            await journal.SaveChangesAsync(cancel);
        }
        else if (known.Amount != sale.Amount)
        {
            return Results.Problem($"receipt {sale.Receipt} belongs to another sale; use a new number", statusCode: StatusCodes.Status409Conflict);
        }

        return Results.Accepted();
    }
}
