using System.Data.Common;
using System.Text.Json;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A message waits for no poll, and costs few commands.</summary>
[Trait("Tier", "Commit")]
public sealed class RoundTripTests(Postgres postgres) : InboxSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    public async Task Message_in_an_explicit_transaction_is_sent_without_a_poll(Provider provider)
    {
        Site shop = AddSite("shop", await NewDatabaseAsync(provider) with { Retries = false });
        shop.PollInterval = TimeSpan.FromDays(1);
        await shop.StartAsync();

        foreach (int number in Enumerable.Range(1, 3))
        {
            await using Store db = shop.Database.Open();
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            shop.Outbox.Add(db, shop.Address, "sales.a", number);
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
            await UntilAsync(() => shop.Database.Booked.Length == number);
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Lone_message_in_a_transaction_costs_the_relay_two_queries_and_one_update(Provider provider)
    {
        (Database database, CommandCounter commands) = await NewCountedDatabaseAsync(provider);
        Database observer = new(provider, database.Connection);
        Site office = await StartSiteAsync("office");
        Site shop = AddSite("shop", database);
        shop.PollInterval = TimeSpan.FromDays(1);
        shop.LeaseTimeout = TimeSpan.FromDays(1);
        shop.RetryDelay = TimeSpan.FromDays(1);
        await shop.StartAsync();
        await UntilAsync(() => shop.Mesh.FindMembers(office.Address).Count > 0);

        // The relay looks for withdrawals when it first sees a waiting message. Without this one, that could be any of those below.
        await shop.Mesh.EnqueueAsync(To.Tag("role", "absent"), "sales.a", 0, TimeSpan.FromDays(1));
        await UntilAsync(() => shop.Sender.Sweep.HasCandidates);

        // The first messages also take the lease, and check the outcomes.
        List<int> costs = [];
        foreach (int number in Enumerable.Range(1, 6))
        {
            int before = commands.Counts.All;
            await using Store db = (database with { Retries = false }).Open();
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            shop.Outbox.Add(db, office.Address, "sales.a", number);
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
            await UntilAsync(() => office.Database.Booked.Length == number && observer.Outbox.All(row => row.State == OutboxState.Enqueued));
            costs.Add(commands.Counts.All - before);
        }

        // The fourth command is the application's insertion.
        Assert.Equal([4, 4, 4], costs[3..]);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Rows_that_are_saved_during_a_batch_or_exceed_it_are_sent_without_a_poll(Provider provider)
    {
        Site shop = AddSite("shop", await NewDatabaseAsync(provider));
        shop.PollInterval = TimeSpan.FromDays(1);
        await shop.StartAsync();
        const int Singles = 50, Total = Singles + OutboxTable.PageSize + 10;

        foreach (int number in Enumerable.Range(1, Singles))
            shop.Send(shop.Address, [number]);
        await UntilAsync(() => shop.Database.Booked.Length == Singles);
        shop.Send(shop.Address, Enumerable.Range(Singles + 1, Total - Singles));
        await UntilAsync(() => shop.Database.Booked.Length == Total);

        Assert.Equal(Enumerable.Range(1, Total), shop.Database.Booked.Order());
    }

    [Theory, OnSqlite, OnPostgres]
    [NotOnMariaDb("Its keys have savepoints of their own")]
    public async Task Last_save_of_an_effect_has_a_savepoint_only_if_the_context_overrides_it(Provider provider)
    {
        Assert.Equal(0, await CountSavepointsAsync(options => new Store(options)));
        Assert.Equal(1, await CountSavepointsAsync(options => new OverridingStore(options)));

        async Task<int> CountSavepointsAsync(Func<DbContextOptions<Store>, Store> create)
        {
            SavepointCounter savepoints = new();
            Database database = await NewDatabaseAsync(
                provider, options => create(new DbContextOptionsBuilder<Store>(options).AddInterceptors(savepoints).Options));
            await using Store db = database.Open();

            await NewInbox("billing").HandleAsync(db, Sale(1), async token => await db.AddAsync(new Booking(1), token));

            Assert.Equal([1], database.Booked);
            Assert.True(db.Database.AutoSavepointsEnabled);
            return savepoints.Count;
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Commit_is_reported_once_also_on_a_connection_that_stays_open(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider) with { Retries = false };
        List<int> visibleRows = [];
        Action onVisible = () => visibleRows.Add(database.Booked.Length);
        await using Store db = database.Open();
        await db.Database.OpenConnectionAsync();

        foreach (bool commits in (bool[])[false, true, false])
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            db.Add(new Booking(1));
            await db.SaveChangesAsync();
            db.ChangeTracker.Clear();
            CommitWatch.WhenVisible(db, onVisible);
            CommitWatch.WhenVisible(db, onVisible);
            if (commits)
                await transaction.CommitAsync();
        }

        Assert.Equal([1], visibleRows);
    }

    [Theory, OnPostgres]
    public async Task Commit_of_a_transaction_scope_is_reported(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider) with { Retries = false };
        await using Store observer = database.Open();
        await observer.Database.OpenConnectionAsync();
        List<int> visibleRows = [];

        using (TransactionScope scope = new(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using Store db = database.Open();
            db.Add(new Booking(1));
            await db.SaveChangesAsync();
            CommitWatch.WhenVisible(db, () =>
            {
                using TransactionScope outside = new(TransactionScopeOption.Suppress);
                visibleRows.Add(observer.Bookings.Count());
            });
            scope.Complete();
        }

        Assert.Equal([0, 1], visibleRows);
    }

    [Theory, OnSqlite, OnPostgres]
    [NotOnMariaDb("It has no ON CONFLICT")]
    public async Task Inbox_adds_three_commands_to_an_effect_and_needs_one_for_a_repetition(Provider provider)
    {
        (Database database, CommandCounter commands) = await NewCountedDatabaseAsync(provider);

        foreach (string name in (string[])["billing", "shipping"])
        {
            int before = commands.Counts.All;
            Assert.True(await BookAsync(NewInbox(name), database, Sale(1)));
            Assert.Equal(before + 4, commands.Counts.All);
            Assert.False(await BookAsync(NewInbox(name), database, Sale(1)));
            Assert.Equal(before + 5, commands.Counts.All);
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Large_and_small_batches_recognize_the_keys_of_each_other(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        MeshInbox<Store> inbox = NewInbox("billing");
        await BookUnnamedAsync(database, Sale(0));

        Assert.Equal(SqlClaim.MaxMessages - 1, await HandleAsync(0, SqlClaim.MaxMessages));
        Assert.Equal(2, await HandleAsync(0, SqlClaim.MaxMessages + 2));
        Assert.Equal(1, await HandleAsync(SqlClaim.MaxMessages, 3));

        async Task<int> HandleAsync(int first, int count)
        {
            await using Store db = database.Open();
            TopicMessage<int>[] sales = [.. Enumerable.Range(first, count).Select(number => Sale(number))];
            return await inbox.HandleBatchAsync(db, sales, (_, _) => Task.CompletedTask);
        }
    }

    [Theory, OnPostgres]
    public async Task Effect_that_rolls_back_with_SQL_leaves_no_key(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => BookAsync(NewInbox("billing"), database, Sale(1), db => db.Database.ExecuteSqlRawAsync("ROLLBACK")));

        Assert.Equal(0, database.Use(db => db.Set<InboxKey>().Count()));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Only_a_large_payload_needs_a_second_query(Provider provider)
    {
        (Database database, CommandCounter commands) = await NewCountedDatabaseAsync(provider);
        await using Store db = database.Open();
        OutboxTable table = new(db, NetworkName.Parse("chain"));

        foreach ((int bytes, int queries) in ((int, int)[])[(0, 1), (100, 1), (100_000, 2)])
        {
            db.Add(new OutboxMessage
            {
                Id = Guid.NewGuid(), Network = "chain", Addressee = "any:*", Topic = "sales", Payload = [.. Enumerable.Repeat((byte)200, bytes)],
                CreatedAt = DateTimeOffset.UnixEpoch.AddDays(1), Retries = 1, MessageId = "former", Error = "refused", Options = "{}",
            });
            await db.SaveChangesAsync();
            int before = commands.Counts.All;

            List<OutboxMessage> read = await table.ReadPendingAsync([], long.MaxValue, CancellationToken.None);

            Assert.Equal(before + queries, commands.Counts.All);
            Assert.Equal(database.Outbox.Select(Describe), read.Select(Describe));
        }

        static string Describe(OutboxMessage row) => JsonSerializer.Serialize(row) + row.Options;
    }

    private sealed class OverridingStore(DbContextOptions<Store> options) : Store(options)
    {
        public override async Task<int> SaveChangesAsync(bool acceptAllChangesOnSuccess, CancellationToken cancellationToken = default) =>
            await base.SaveChangesAsync(acceptAllChangesOnSuccess, cancellationToken);
    }

    private sealed class SavepointCounter : DbTransactionInterceptor
    {
        public int Count { get; private set; }

        public override Task CreatedSavepointAsync(
            DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
        {
            Count++;
            return Task.CompletedTask;
        }
    }
}
