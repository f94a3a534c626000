using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace Shop;

internal sealed class BillingDb(DbContextOptions<BillingDb> options) : DbContext(options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshInbox();
}

internal sealed record Invoice(Guid OrderId, decimal Amount, int Id = 0);
