using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;

namespace Tenants;

/// <summary>Sums up each tenant's new bookings in an invoice, once a minute. It runs at every replica.</summary>
internal sealed partial class Invoicing(MeshRegistry rooms, TimeProvider time, ILogger<Invoicing> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using PeriodicTimer timer = new(TimeSpan.FromMinutes(1), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            foreach (MeshHandle room in rooms.Rooms)
            {
                try
                {
                    await InvoiceAsync(room.Name, stoppingToken);
                }
                catch (DbUpdateConcurrencyException)
                {
                    // Another replica has invoiced some of these bookings.
                }
                catch (Exception error) when (!stoppingToken.IsCancellationRequested)
                {
                    LogPostponed(error, room.Name);
                }
            }
        }
    }

    // One transaction marks the bookings, and saves the invoice.
    private async Task InvoiceAsync(string tenant, CancellationToken cancel)
    {
        await using AsyncServiceScope scope = rooms.CreateScope(tenant);
        ShopDb shop = scope.ServiceProvider.GetRequiredService<ShopDb>();
        List<Booking> open = await shop.Bookings.Where(booking => !booking.IsInvoiced).ToListAsync(cancel);
        if (open.Count == 0)
            return;

        open.ForEach(booking => booking.IsInvoiced = true);
        Invoice invoice = new(open.Sum(booking => booking.Cents));
        scope.ServiceProvider.GetRequiredService<MeshOutbox<ShopDb>>().Add(shop, Backend.AnyReplica, "invoices", invoice);
        await shop.SaveChangesAsync(cancel);
    }

    [LoggerMessage(LogLevel.Warning, "The invoice of {Tenant} is postponed")]
    private partial void LogPostponed(Exception error, string tenant);
}
