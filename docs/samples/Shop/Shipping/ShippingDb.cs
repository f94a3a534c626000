using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace Shop;

internal sealed class ShippingDb(DbContextOptions<ShippingDb> options) : DbContext(options)
{
    public DbSet<Parcel> Parcels => Set<Parcel>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshInbox();
}

internal sealed record Parcel(Guid OrderId, string Item, int Id = 0);
