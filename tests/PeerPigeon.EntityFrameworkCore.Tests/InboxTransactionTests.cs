using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Effects whose transactions are aborted, or compete with each other.</summary>
public sealed class InboxTransactionTests(Postgres postgres) : InboxSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    [NotOnMariaDb("Such an error does not abort its transaction")]
    public async Task Effect_that_hides_an_aborted_transaction_is_not_confirmed(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        (string, TopicMessage<int>)[] cases = [("shipping", Sale(1)), ("billing", Sale(2)), ("billing", Sale(3) with { MessageId = null })];

        foreach ((string name, TopicMessage<int> sale) in cases)
        {
            Exception error = await Assert.ThrowsAsync<InvalidOperationException>(
                () => BookAsync(NewInbox(name), database, sale, db => db.AbortTransactionAsync()));
            Assert.Contains(provider == Provider.Postgres ? "ON CONFLICT" : "has completed", error.Message, StringComparison.Ordinal);
            Assert.True(await BookAsync(NewInbox(name), database, sale));
        }

        Assert.Equal([1, 2, 3], database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Effect_that_returns_to_a_savepoint_after_an_error_is_committed(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);

        Assert.True(await BookAsync(NewInbox("billing"), database, Sale(1), async db =>
        {
            await db.Database.CurrentTransaction!.CreateSavepointAsync("before");
            await Assert.ThrowsAnyAsync<DbException>(() => db.Database.ExecuteSqlRawAsync("SELECT * FROM missing"));
            await db.Database.CurrentTransaction.RollbackToSavepointAsync("before");
        }));

        Assert.Equal([1], database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Changes_after_a_rollback_by_the_effect_are_not_saved(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);

        await Assert.ThrowsAsync<InvalidOperationException>(() => BookAsync(NewInbox("billing"), database, Sale(1), async db =>
        {
            await db.Database.RollbackTransactionAsync();
            db.Add(new Booking(2) { Id = 100 });
        }));

        Assert.Empty(database.Booked);
    }

    // MySQL does this to the victim of a deadlock.
    [Theory, OnSqlite, OnPostgres]
    public async Task Changes_after_a_rollback_that_EF_Core_has_not_seen_are_not_saved(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);

        await Assert.ThrowsAnyAsync<Exception>(() => BookAsync(NewInbox("billing"), database, Sale(1), async db =>
        {
            await db.Database.ExecuteSqlRawAsync("ROLLBACK");
            db.Add(new Booking(2) { Id = 100 });
        }));

        Assert.Empty(database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public async Task Effects_lose_none_of_300_concurrent_increments_by_default(Provider provider) =>
        await IncrementAsync(await NewDatabaseAsync(provider), level: null);

    [Theory, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Overlapping_effects_on_different_rows_run_once_each(Provider provider)
    {
        const int Count = 10;
        Database database = await NewDatabaseAsync(provider);
        MeshInbox<Store> inbox = NewInbox("billing");
        TaskCompletionSource allRunning = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var runs = 0;

        await Task.WhenAll(Enumerable.Range(1, Count).Select(number => BookAsync(inbox, database, Sale(number), _ => MeetAsync())));

        Assert.Equal(Count, runs);

        Task MeetAsync()
        {
            if (Interlocked.Increment(ref runs) == Count)
                allRunning.SetResult();
            return allRunning.Task;
        }
    }

    [Theory, OnPostgres]
    [Trait("Category", "Long")]
    public async Task Conflicts_are_repeated_without_a_retrying_execution_strategy(Provider provider) =>
        await IncrementAsync(await NewDatabaseAsync(provider) with { Retries = false }, IsolationLevel.RepeatableRead);

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Effects_wait_for_the_writer_of_SQLite_without_a_thread()
    {
        Database database = await NewDatabaseAsync();
        MeshInbox<Store> inbox = NewInbox("billing");
        TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // SQLite is synchronous, so without the queue the second call would block this thread until it fails.
        Task<bool>[] effects = [.. Enumerable.Range(1, 64).Select(number => BookAsync(inbox, database, Sale(number), _ => release.Task))];
        release.SetResult();

        Assert.All(await Task.WhenAll(effects), Assert.True);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Transaction_that_hangs_loses_its_turn(bool isCancelled)
    {
        ManualTimer timer = new();
        TransactionQueue queue = new(timer);
        using CancellationTokenSource cancel = new();
        _ = queue.RunAsync(() => new TaskCompletionSource<bool>().Task, isExclusive: true, cancel.Token);
        Task<bool> next = queue.RunAsync(() => Task.FromResult(true), isExclusive: false, CancellationToken.None);
        Assert.False(next.IsCompleted);

        if (isCancelled)
            await cancel.CancelAsync();
        else
            timer.Fire!();

        Assert.True(await next.WaitAsync(HangGuard));
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Outbox_is_woken_after_the_commit_of_an_effect_that_has_added_a_message(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        List<int> visibleRows = [];
        MeshInbox<Store> inbox = new(new() { ConsumerName = "billing" }, TimeProvider.System, _ => visibleRows.Add(database.Outbox.Length));

        await BookAsync(inbox, database, Sale(1));
        await BookAsync(inbox, database, Sale(2), async db => await db.AddAsync(new OutboxMessage()));

        Assert.Equal([1], visibleRows);
    }

    private async Task IncrementAsync(Database database, IsolationLevel? level)
    {
        MeshInbox<Store> inbox = NewInbox("billing", level);
        await BookAsync(inbox, database, Sale(0));

        await Parallel.ForAsync(1, 301, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (number, cancel) =>
        {
            await using Store db = database.Open();
            await inbox.HandleAsync(
                db, Sale(number), async token => db.Entry(await db.Bookings.SingleAsync(token)).Property(row => row.Number).CurrentValue++, cancel);
        }).WaitAsync(HangGuard);

        Assert.Equal([300], database.Booked);
    }

    private sealed class ManualTimer : TimeProvider
    {
        public Action? Fire { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
