using Microsoft.EntityFrameworkCore;

namespace Fleet;

/// <summary>A sale of this shop. Until it is booked, it is also an entry of the outbox.</summary>
[Index(nameof(Receipt), IsUnique = true)]
[Index(nameof(IsBooked), nameof(TimesSent))]
internal sealed class JournalEntry
{
    public long Id { get; init; }

    public required string Receipt { get; init; }

    public required decimal Amount { get; init; }

    public string? Cashier { get; init; }

    /// <summary>The durable message that carries the sale, or null if one has to be sent.</summary>
    public string? MessageId { get; set; }

    public int TimesSent { get; set; }

    public bool IsBooked { get; set; }
}

/// <summary>The database of one shop.</summary>
internal sealed class Journal(DbContextOptions<Journal> options) : DbContext(options)
{
    public DbSet<JournalEntry> Sales => Set<JournalEntry>();
}
