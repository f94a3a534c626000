using Microsoft.EntityFrameworkCore;

namespace Fleet;

/// <summary>A booked sale. A sale can arrive twice, and at both offices, so its shop and receipt number are the key.</summary>
[PrimaryKey(nameof(Shop), nameof(Receipt))]
internal sealed record Booking(string Shop, string Receipt, decimal Amount, string? Cashier);

/// <summary>The database that all offices share.</summary>
internal sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
{
    public DbSet<Booking> Bookings => Set<Booking>();

    /// <summary>Books a sale, unless it is a repetition. If this throws, the mesh delivers the sale again.</summary>
    /// <exception cref="DbUpdateException">Another office is booking the same sale.</exception>
    /// <exception cref="InvalidOperationException">The receipt number belongs to another sale.</exception>
    public async Task BookAsync(Booking sale, CancellationToken cancel)
    {
        if (await Bookings.FindAsync([sale.Shop, sale.Receipt], cancel) is not { } booked)
        {
            Bookings.Add(sale);
            await SaveChangesAsync(cancel);
        }
        else if (booked.Amount != sale.Amount)
        {
            throw new InvalidOperationException($"{sale} conflicts with {booked}; correct the ledger or the shop's database");
        }
    }
}
