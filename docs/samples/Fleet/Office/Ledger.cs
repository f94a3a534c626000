using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace Fleet;

/// <summary>A booked sale.</summary>
[PrimaryKey(nameof(Shop), nameof(Receipt))]
internal sealed record Booking(string Shop, string Receipt, decimal Amount, string? Cashier);

/// <summary>The database that all offices share.</summary>
internal sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
{
    public DbSet<Booking> Bookings => Set<Booking>();

    /// <summary>Adds a sale. The inbox has removed repeated messages, but a till can also repeat a sale at a shop that has lost its disk.</summary>
    /// <exception cref="InvalidOperationException">The receipt number belongs to another sale.</exception>
    public async Task BookAsync(Booking sale, CancellationToken cancel)
    {
        if (await Bookings.FindAsync([sale.Shop, sale.Receipt], cancel) is not { } booked)
            Bookings.Add(sale);
        else if (booked.Amount != sale.Amount)
            throw new InvalidOperationException($"{sale} conflicts with {booked}; correct the ledger or the shop's database");
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshInbox();
}
