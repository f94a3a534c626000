using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace Shop;

internal sealed class OrderingDb(DbContextOptions<OrderingDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox();
}

internal sealed record Order(Guid Id, string Item, decimal Price);
