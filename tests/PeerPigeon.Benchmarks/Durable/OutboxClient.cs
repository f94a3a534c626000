using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;

namespace PeerPigeon.Benchmarks;

/// <summary>Sends through an EF Core outbox, and books each message through an inbox. Each side has its own SQLite database.</summary>
internal sealed class OutboxClient(string hub, string name, string directory) : MeshQueueClient(hub, QueueProduct.EntityFramework, name, directory)
{
    private readonly DbContextOptions _database = new DbContextOptionsBuilder().UseSqlite($"Data Source={directory}.db").Options;

    // With the default interval, half of a round would be the wait for the last poll.
    protected override void AddServices(IServiceCollection services) => services
        .AddScoped(_ => new Ledger(_database))
        .AddMeshOutbox<Ledger>(outbox => outbox.PollInterval = TimeSpan.FromMilliseconds(50))
        .AddMeshInbox<Ledger>(inbox => inbox.ConsumerName = Receiver)
        .AddMeshHandler($"ledger.{Topic}", BookAsync)
        .AddMeshHandler($"ledger.{BatchedTopic}", BookBatchAsync);

    protected override async Task StartAsync(bool isReceiver)
    {
        await using Ledger db = new(_database);
        await db.Database.EnsureCreatedAsync();
        await base.StartAsync(isReceiver);
    }

    protected override async Task SendAsync(QueueLoad load, int count)
    {
        MeshOutbox<Ledger> outbox = Host.Services.GetRequiredService<MeshOutbox<Ledger>>();
        foreach (Sample[] messages in ListsOf(count))
        {
            await using Ledger db = new(_database);
            foreach (Sample message in messages)
                outbox.Add(db, Addressee, $"ledger.{TopicOf(load)}", message);
            await db.SaveChangesAsync();
        }
    }

    protected override async Task<bool> AwaitsReceiptsAsync()
    {
        await using Ledger db = new(_database);
        return await db.Set<OutboxMessage>().AnyAsync();
    }

    private async Task BookAsync(TopicMessage<Sample> message, Ledger db, MeshInbox<Ledger> inbox, CancellationToken cancel)
    {
        if (await inbox.HandleAsync(db, message, async token => await db.AddAsync(new Booking(message.Value.Text), token), cancel))
            OnHandled();
    }

    private async Task BookBatchAsync(IReadOnlyList<TopicMessage<Sample>> batch, Ledger db, MeshInbox<Ledger> inbox, CancellationToken cancel)
    {
        int booked = await inbox.HandleBatchAsync(
            db, batch, (fresh, token) => db.AddRangeAsync(fresh.Select(message => new Booking(message.Value.Text)), token), cancel);
        OnHandled(booked);
    }

    private sealed record Booking(string Text, int Id = 0);

    private sealed class Ledger(DbContextOptions options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox().AddMeshInbox().Entity<Booking>();
    }
}
