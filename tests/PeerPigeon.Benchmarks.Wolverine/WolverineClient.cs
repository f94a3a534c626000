using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.EntityFrameworkCore;
using Wolverine.Persistence;
using Wolverine.Postgresql;
using Wolverine.Postgresql.Transport;

namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>Wolverine's outbox, PostgreSQL transport and inbox. Each role keeps Wolverine's tables in a schema of its name.</summary>
/// <param name="role">Sender or receiver.</param>
/// <param name="connection">The database of both.</param>
/// <param name="setUp">How the receiver works.</param>
internal sealed class WolverineClient(string role, string connection, LedgerSetUp setUp) : LedgerClient
{
    private const string Queue = "sales";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    protected override async Task<IHost> StartAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Tally).AddDbContextWithWolverineIntegration<Ledger>(options => options.UseNpgsql(connection), role);
        builder.UseWolverine(Configure);
        IHost host = builder.Build();

        // The receiver starts first. Wolverine creates its own tables.
        if (role == Receiver)
        {
            await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
            Ledger db = scope.ServiceProvider.GetRequiredService<Ledger>();
            await db.Database.ExecuteSqlRawAsync(db.Database.GenerateCreateScript());
        }

        await host.StartAsync();
        return host;
    }

    protected override async Task SaveAsync(IServiceProvider scope, int sales, Booking? row)
    {
        IDbContextOutbox<Ledger> outbox = scope.GetRequiredService<IDbContextOutbox<Ledger>>();
        if (row is not null)
            outbox.DbContext.Add(row);
        for (var i = 0; i < sales; i++)
            await outbox.SendAsync(NewSale());
        await outbox.SaveChangesAndFlushMessagesAsync();
    }

    protected override Task<bool> HasOutboxRowsAsync(IServiceProvider scope) =>
        scope.GetRequiredService<Ledger>().Database.SqlQueryRaw<int>($"SELECT 1 FROM {Sender}.wolverine_outgoing_envelopes").AnyAsync();

    private void Configure(WolverineOptions options)
    {
        options.ServiceName = role;
        options.UseRuntimeCompilation();
        options.Discovery.DisableConventionalDiscovery();

        // Neither leader election nor metrics are charged to Wolverine.
        options.Durability.Mode = DurabilityMode.Solo;
        options.Durability.DurabilityMetricsEnabled = false;

        // With eager transactions, a message is marked as handled in the transaction of its effect, as in PeerPigeon's inbox.
        options.UseEntityFrameworkCoreTransactions(TransactionMiddlewareMode.Eager);
        options.Policies.AutoApplyTransactions();

        PostgresqlPersistenceExpression transport = options.UsePostgresqlPersistenceAndTransport(connection, role, "transport").AutoProvision();
        if (!setUp.HasFlag(LedgerSetUp.Polls))
            transport.EnableQueueNotifications();
        if (role == Sender)
            options.PublishMessage<Sale>().ToPostgresqlQueue(Queue).UseDurableOutbox().TelemetryEnabled(false);
        else
            Listen(options);
    }

    private void Listen(WolverineOptions options)
    {
        options.Discovery.IncludeType(typeof(SaleHandler));
        PostgresqlListenerConfiguration listener = options.ListenToPostgresqlQueue(Queue);
        listener.UseDurableInbox().MaximumMessagesToReceive(ListLength).TelemetryEnabled(false);
        if (setUp.HasFlag(LedgerSetUp.Parallel))
            listener.MaximumParallelMessages(64);
        else
            listener.Sequential();
        if (setUp.HasFlag(LedgerSetUp.Polls))
            listener.PollingInterval(PollInterval);
    }
}

/// <summary>Wolverine finds these methods by their names.</summary>
public static class SaleHandler
{
    public static void Handle(Sale sale, Ledger db, SalesTally tally) => db.Add(tally.Book(sale));

    public static void AfterCommit(SalesTally tally) => tally.OnCommitted();
}

public sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Booking>();
}
