using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Messages in aborted and retried transactions, and the keys of callers.</summary>
[Trait("Tier", "Commit")]
public sealed class OutboxTransactionTests(Postgres postgres) : DatabaseSpec(postgres)
{
    private static readonly CallOptions Keyed = new() { DeduplicationKey = "receipt 1" };

    private enum Failure
    {
        BeforeSave,
        BeforeCommit,
        AfterCommit,
        AfterCommitWithoutAccepting,
    }

    [Theory, OnSqlite, OnPostgres]
    [NotOnMariaDb("Such an error does not abort its transaction")]
    public async Task Aborted_transaction_sends_nothing_and_does_not_use_up_the_key(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider) with { Retries = false });
        await using Store db = shop.Database.Open();
        await using (IDbContextTransaction transaction = await db.Database.BeginTransactionAsync())
        {
            shop.Outbox.Add(db, shop.Address, "sales.a", 1, Keyed);
            await db.SaveChangesAsync();
            await db.AbortTransactionAsync();

            // Only SQLite reports that nothing is committed.
            _ = await Record.ExceptionAsync(() => transaction.CommitAsync());
        }

        shop.Outbox.Add(db, shop.Address, "sales.a", 2, Keyed);
        await db.SaveChangesAsync();
        await UntilEmptyAsync(shop);

        Assert.Equal([2], shop.Database.Booked);
    }

    [Fact]
    public async Task Changes_of_a_rolled_back_save_are_not_saved_without_their_message()
    {
        Site shop = await StartSiteAsync("shop");
        await using Store db = shop.Database.Open();
        await using (await db.Database.BeginTransactionAsync())
        {
            db.Add(new Booking(7));
            shop.Outbox.Add(db, shop.Address, "sales.a", 1);
            await db.SaveChangesAsync(acceptAllChangesOnSuccess: false);
        }

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());

        Assert.Contains("without its message", error.Message, StringComparison.Ordinal);
        Assert.Empty(shop.Database.Booked);
    }

    [Fact]
    public async Task Entity_is_refused_until_its_key_is_generated()
    {
        Site shop = await StartSiteAsync("shop");
        await using Store db = shop.Database.Open();
        Booking booking = db.Add(new Booking(7)).Entity;
        object[] values = [booking, new { Booking = booking }, new { Bookings = new List<Booking> { booking } }];

        Assert.All(values, value => Assert.Throws<InvalidOperationException>(() => shop.Outbox.Add(db, To.Any, "bookings", value)));
        await db.SaveChangesAsync();
        Assert.All(values, value => shop.Outbox.Add(db, To.Any, "bookings", value));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Retried_transaction_sends_the_value_of_the_attempt_that_was_committed(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider) with { Retries = false });

        foreach (Failure failure in Enum.GetValues<Failure>())
        {
            await using Store db = shop.Database.Open();
            await AttemptAsync(db, $"{failure}", 1, failure);
            await UntilEmptyAsync(shop);
            await AttemptAsync(db, $"{failure}", 2, failure: null);
        }

        await UntilEmptyAsync(shop);
        Assert.Equal([2, 2, 1, 1], shop.Received.Select(sale => sale.Value));

        async Task AttemptAsync(Store db, string key, int value, Failure? failure)
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            shop.Outbox.Add(db, shop.Address, "sales.a", value, new CallOptions { DeduplicationKey = key });
            if (failure == Failure.BeforeSave)
                return;
            await db.SaveChangesAsync(acceptAllChangesOnSuccess: failure != Failure.AfterCommitWithoutAccepting);
            if (failure != Failure.BeforeCommit)
                await transaction.CommitAsync();
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Rollback_drops_only_the_messages_that_its_transaction_has_added(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider) with { Retries = false });
        await using Store db = shop.Database.Open();

        shop.Outbox.Add(db, shop.Address, "sales.a", 1);
        await AddInTransactionAsync(-1, options: null, transaction => transaction.RollbackAsync());
        await AddInTransactionAsync(-2, Keyed, _ => Task.CompletedTask);
        await AddInTransactionAsync(2, options: null, transaction => transaction.CommitAsync());
        await db.SaveChangesAsync();
        shop.Send(shop.Address, [3], options: Keyed);
        await UntilEmptyAsync(shop);

        Assert.Equal([1, 2, 3], shop.Database.Booked.Order());

        async Task AddInTransactionAsync(int value, CallOptions? options, Func<IDbContextTransaction, Task> end)
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            shop.Outbox.Add(db, shop.Address, "sales.a", value, options);
            await end(transaction);
        }
    }

    [Theory, OnPostgres]
    public async Task Transaction_scope_that_is_not_completed_drops_its_message(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider) with { Retries = false });
        await using Store db = shop.Database.Open();

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            shop.Outbox.Add(db, shop.Address, "sales.a", 1);

        Assert.Equal(0, await db.SaveChangesAsync());
    }

    [Fact]
    public async Task Message_of_a_transaction_with_an_unknown_outcome_is_refused()
    {
        Site shop = await StartSiteAsync("shop");
        await using Store db = shop.Database.Open();
        await db.Database.OpenConnectionAsync();
        await using (DbTransaction transaction = await db.Database.GetDbConnection().BeginTransactionAsync())
        {
            await db.Database.UseTransactionAsync(transaction);
            shop.Outbox.Add(db, shop.Address, "sales.a", 1);
            await db.Database.UseTransactionAsync(transaction: null);
        }

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());

        Assert.Contains("ended outside EF Core", error.Message, StringComparison.Ordinal);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Discard_frees_the_key_at_once_whether_or_not_its_message_was_saved(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        await using Store db = shop.Database.Open();
        CallOptions tomorrow = Keyed with { NotBefore = shop.Clock.GetUtcNow().AddDays(1) };

        Guid saved = shop.Outbox.Add(db, shop.Address, "sales.a", 1, tomorrow);
        await db.SaveChangesAsync();
        Assert.True(await shop.Outbox.DiscardAsync(db, saved));
        Assert.True(await shop.Outbox.DiscardAsync(db, shop.Outbox.Add(db, shop.Address, "sales.a", 2, tomorrow)));
        Guid moved = shop.Outbox.Add(db, shop.Address, "sales.a", 3, Keyed);
        await db.SaveChangesAsync();
        await UntilEmptyAsync(shop);

        Assert.Equal([3], shop.Database.Booked);
        Assert.False(await shop.Outbox.DiscardAsync(db, moved));
        Assert.Equal([moved], shop.Send(shop.Address, [4], options: Keyed));
    }

    [Fact]
    public async Task Cancellation_in_the_queue_frees_the_key_of_its_row()
    {
        Site shop = await StartSiteAsync("shop");
        To absent = To.Tag("role", "absent");
        Guid cancelled = shop.Send(absent, [1], options: Keyed)[0];
        await UntilStatesAsync(shop, OutboxState.Enqueued);

        await shop.Mesh.Queue.CancelAsync(shop.Database.Outbox[0].MessageId!);
        await UntilEmptyAsync(shop);

        Assert.NotEqual(cancelled, shop.Send(absent, [2], options: Keyed)[0]);
    }

    [Fact]
    public async Task Option_that_a_durable_message_cannot_honour_is_refused()
    {
        Site shop = await StartSiteAsync("shop");
        CallOptions[] refused =
            [new() { InGlobal = true }, new() { Idempotent = true }, new() { IncludeAbsent = true }, new() { Timeout = TimeSpan.FromSeconds(1) }];

        Assert.All(refused, options => Assert.Throws<ArgumentException>(() => shop.Send(shop.Address, [1], options: options)));
    }

    [Theory, OnPostgres]
    public async Task Transaction_whose_connection_breaks_sends_once(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        await using Store db = shop.Database.Open();
        var attempt = 0;

        await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            attempt++;
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            shop.Outbox.Add(db, shop.Address, "sales.a", attempt);
            if (attempt == 1)
                shop.Database.Execute($"SELECT pg_terminate_backend({((NpgsqlConnection)db.Database.GetDbConnection()).ProcessID}, 20000)");
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
        });
        await UntilEmptyAsync(shop);

        Assert.Equal([2], shop.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Key_belongs_to_its_database_addressee_and_topic(Provider provider)
    {
        Site office = await StartSiteAsync("office", provider);
        Site north = await StartSiteAsync("north", provider);
        Site south = await StartSiteAsync("south", provider);

        Guid[] repeated = [.. north.Send(office.Address, [1, -1], options: Keyed), .. north.Send(office.Address, [-2], options: Keyed)];
        south.Send(office.Address, [2], options: Keyed);
        north.Send(office.Address, [3], "sales.b", Keyed);
        north.Send(south.Address, [4], options: Keyed);
        await UntilEmptyAsync(north);
        await UntilEmptyAsync(south);

        Assert.Single(repeated.Distinct());
        Assert.Equal([1, 2, 3], office.Database.Booked.Order());
        Assert.Equal([4], south.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Only_one_of_two_concurrent_contexts_saves_a_key(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        await using Store late = shop.Database.Open();
        shop.Outbox.Add(late, shop.Address, "sales.a", 2, Keyed);
        Guid id = shop.Send(shop.Address, [1], options: Keyed)[0];

        await Assert.ThrowsAsync<DbUpdateException>(() => late.SaveChangesAsync());

        Assert.Equal(id, shop.Outbox.Add(late, shop.Address, "sales.a", 2, Keyed));
        Assert.Equal(0, await late.SaveChangesAsync());
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Key_is_kept_until_a_day_after_its_row_was_deleted(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        Guid id = await AddAtAsync(hour: 0);
        Assert.Equal(id, await AddAtAsync(hour: 100));
        Assert.Equal(id, await AddAtAsync(hour: 200));

        database.Execute("""DELETE FROM "PeerPigeonOutbox" """);

        Assert.Equal(id, await AddAtAsync(hour: 300));
        Assert.Equal(id, await AddAtAsync(hour: 324));
        Assert.NotEqual(id, await AddAtAsync(hour: 325));

        async Task<Guid> AddAtAsync(int hour)
        {
            await using Store db = database.Open();
            await CallerKeys.CleanUpSomeAsync(db, DateTimeOffset.UnixEpoch.AddHours(hour), CancellationToken.None);
            Guid added = CallerKeys.Add(db, new OutboxMessage { Id = Guid.NewGuid() }, "receipt 1", mayHaveFormerReplicas: false);
            await db.SaveChangesAsync();
            return added;
        }
    }
}
