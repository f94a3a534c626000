using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace Fleet;

/// <summary>Sends each sale of the journal until an office has booked it.</summary>
/// <remarks>
/// A crash between sending and saving sends a sale twice, and the ledger's key absorbs that. The messages have no deduplication key, because the
/// key of a rejected or expired message would suppress its replacement.
/// </remarks>
internal sealed class Outbox(IPeerPigeonMesh mesh, IServiceScopeFactory scopes, FleetSettings settings, ILogger<Outbox> logger)
    : Job(scopes, settings, logger)
{
    private const int BatchSize = 500;
    private static readonly TimeSpan ReceiptTimeout = TimeSpan.FromSeconds(2);

    protected override async Task RunAsync(IServiceProvider services, CancellationToken stop)
    {
        await mesh.Roster.WaitUntilAdmittedAsync(stop);
        Journal journal = services.GetRequiredService<Journal>();

        // New sales come first, so that those that keep failing cannot hold them back.
        List<JournalEntry> sales = await journal.Sales.Where(sale => !sale.IsBooked)
            .OrderBy(sale => sale.TimesSent).ThenBy(sale => sale.Id).Take(BatchSize).ToListAsync(stop);
        foreach (JournalEntry sale in sales.Where(sale => sale.MessageId is null))
        {
            sale.MessageId = (await SendAsync(sale, stop)).MessageId;
            sale.TimesSent++;
            await journal.SaveChangesAsync(stop);
        }

        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
            timeout.CancelAfter(ReceiptTimeout);
            await Task.WhenAll(sales.Select(sale => ReadOutcomeAsync(sale, timeout.Token)));
        }
        finally
        {
            await journal.SaveChangesAsync(stop);
        }
    }

    private Task<EnqueuedMessage> SendAsync(JournalEntry sale, CancellationToken stop)
    {
        object message = Settings.SaleVersion == 1 ? new SaleV1(sale.Receipt, sale.Amount) : new SaleV2(sale.Receipt, sale.Amount, sale.Cashier);
        return mesh.EnqueueAsync(To.Role("office"), $"sales.{mesh.GetStatus().Name}", message, Settings.MessageLifetime, cancellationToken: stop);
    }

    private async Task ReadOutcomeAsync(JournalEntry sale, CancellationToken timeout)
    {
        try
        {
            await mesh.WaitForReceiptAsync(sale.MessageId!, timeout);
            sale.IsBooked = true;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // The message is still waiting, and the next run asks again.
        }
        catch (MeshException)
        {
            // It was rejected, has expired, or is unknown because the mesh's state was lost.
            sale.MessageId = null;
            throw;
        }
    }
}
