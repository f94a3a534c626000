using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace Fleet;

/// <summary>A sale of this shop.</summary>
[Index(nameof(Receipt), IsUnique = true)]
internal sealed class JournalEntry
{
    public long Id { get; init; }

    public required string Receipt { get; init; }

    public required decimal Amount { get; init; }

    public string? Cashier { get; init; }

    /// <summary>Its message, which stays in the outbox until an office has booked the sale.</summary>
    public required Guid OutboxId { get; init; }
}

/// <summary>The database of one shop.</summary>
internal sealed class Journal(DbContextOptions<Journal> options) : DbContext(options)
{
    public DbSet<JournalEntry> Sales => Set<JournalEntry>();

    public DbSet<OutboxMessage> Outbox => Set<OutboxMessage>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox();
}
