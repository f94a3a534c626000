using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace PeerPigeon.StoredState.Tests;

/// <summary>The application database <c>books.db</c> of 0.5.0 and 0.6.0, with an outbox and an inbox.</summary>
internal class Books(DbContextOptions options) : DbContext(options)
{
    public static string ConnectionTo(string file) => $"Data Source={file};Pooling=false";

    public static Books Open(string file) => new(new DbContextOptionsBuilder().UseSqlite(ConnectionTo(file)).Options);

    public Task<List<string>> BookedAsync() => Set<Booking>().Select(booking => booking.Text).OrderBy(text => text).ToListAsync();

    public Task<List<OutboxMessage>> OutboxAsync() => Set<OutboxMessage>().AsNoTracking().OrderBy(row => row.Sequence).ToListAsync();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddMeshOutbox().AddMeshInbox().Entity<Booking>().ToTable("Bookings");
}

internal sealed record Booking(string Text, int Id = 0);
