using Microsoft.AspNetCore.DataProtection.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;

namespace Tenants;

/// <summary>The database of all tenants. A query for bookings or charges sees only those of the scope's room, and fails without one.</summary>
internal sealed class ShopDb(DbContextOptions<ShopDb> options, CurrentRoom room) : DbContext(options), IDataProtectionKeyContext
{
    public DbSet<Tenant> Tenants => Set<Tenant>();

    public DbSet<Booking> Bookings => Set<Booking>();

    public DbSet<Charge> Charges => Set<Charge>();

    public DbSet<DataProtectionKey> DataProtectionKeys => Set<DataProtectionKey>();

    private string TenantName => room.Name;

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Tenant>().HasKey(tenant => tenant.Name);
        modelBuilder.Entity<Booking>().HasQueryFilter(booking => booking.Tenant == TenantName);
        modelBuilder.Entity<Booking>().HasOne<Tenant>().WithMany().HasForeignKey(booking => booking.Tenant);
        modelBuilder.Entity<Booking>().Property(booking => booking.IsInvoiced).IsConcurrencyToken();
        modelBuilder.Entity<Charge>().HasQueryFilter(charge => charge.Tenant == TenantName);
        modelBuilder.Entity<Charge>().HasOne<Tenant>().WithMany().HasForeignKey(charge => charge.Tenant);
        modelBuilder.AddMeshInbox();
        modelBuilder.AddMeshOutbox();
    }
}

internal sealed record Tenant(string Name, string NetworkKey);

internal sealed record Booking(string Tenant, string OrderId, int Table, string Dish, int Cents, long Id = 0)
{
    public bool IsInvoiced { get; set; }

    /// <summary>The cook who has marked it as ready; null until then.</summary>
    public string? Cook { get; set; }
}

internal sealed record Charge(string Tenant, int Cents, long Id = 0);

/// <summary>Work from a till, on the topic "orders".</summary>
internal sealed record Order(string Id, int Cents, int Table = 0, string Dish = "Dish of the day");

/// <summary>Work for any replica, on the topic "invoices".</summary>
internal sealed record Invoice(int Cents);

/// <summary>The durable answer to that till, on the topic "receipts".</summary>
internal sealed record Receipt(string Tenant, string OrderId);
