using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;

namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>PeerPigeon's outbox and inbox, with their default options apart from the isolation level.</summary>
internal sealed class MeshLedgerClient(string role, string connection, string hub, string directory, LedgerSetUp setUp) : LedgerClient
{
    private const string Topic = "sales";

    // The scheduler of a host that leaves its actor system to the mesh. That of Akka.NET would tick between lone messages.
    private const string Scheduler = "akka.scheduler.implementation = \"PeerPigeon.Actors.TicklessScheduler, PeerPigeon.Actors\"";

    private static readonly To Addressee = To.Name(Receiver);

    protected override async Task<IHost> StartAsync()
    {
        IHost host = StatefulHost.Build(hub, QueueProduct.EntityFramework, role, directory, AddServices, Scheduler);
        await using (AsyncServiceScope scope = host.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<Ledger>().Database.EnsureCreatedAsync();
        await host.StartAsync();

        // The relay would defer its first rows for an unknown addressee.
        IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();
        while (role == Sender && mesh.FindMembers(Addressee).Count == 0)
            await Task.Delay(50);
        return host;
    }

    protected override Task SaveAsync(IServiceProvider scope, int sales, Booking? row)
    {
        Ledger db = scope.GetRequiredService<Ledger>();
        MeshOutbox<Ledger> outbox = scope.GetRequiredService<MeshOutbox<Ledger>>();
        if (row is not null)
            db.Add(row);
        for (var i = 0; i < sales; i++)
            outbox.Add(db, setUp.HasFlag(LedgerSetUp.Parallel) ? To.Any : Addressee, Topic, NewSale());
        return db.SaveChangesAsync();
    }

    protected override Task<bool> HasOutboxRowsAsync(IServiceProvider scope) => scope.GetRequiredService<Ledger>().Set<OutboxMessage>().AnyAsync();

    private void AddServices(IServiceCollection services)
    {
        services.AddDbContext<Ledger>(options => options.UseNpgsql(connection), optionsLifetime: ServiceLifetime.Singleton);
        if (role == Sender)
            services.AddMeshOutbox<Ledger>();
        else
            services.AddMeshInbox<Ledger>(ConfigureInbox).AddMeshHandler(Topic, BookAsync);
    }

    private void ConfigureInbox(MeshInboxOptions inbox)
    {
        inbox.ConsumerName = Receiver;
        if (!setUp.HasFlag(LedgerSetUp.Serializable))
            inbox.IsolationLevel = IsolationLevel.ReadCommitted;
    }

    private async Task BookAsync(TopicMessage<Sale> sale, Ledger db, MeshInbox<Ledger> inbox, CancellationToken cancel)
    {
        if (await inbox.HandleAsync(db, sale, async token => await db.AddAsync(Tally.Book(sale.Value), token), cancel))
            Tally.OnCommitted();
    }

    private sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox().AddMeshInbox().Entity<Booking>();
    }
}
