using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore.Tests;

[Trait("Tier", "Commit")]
public sealed class InboxTests(Postgres postgres) : InboxSpec(postgres)
{
    private static readonly PeerId OtherShop = PeerId.Parse(new string('b', 40));

    private readonly Clock _clock = new();
    private Database _database = null!;
    private int _retentionDays = 400;

    private MeshInbox<Store> Inbox =>
        new(new MeshInboxOptions { ConsumerName = "billing", Retention = TimeSpan.FromDays(_retentionDays) }, _clock, wakeOutbox: _ => { });

    [Theory, OnSqlite, OnPostgres]
    public async Task Two_offices_on_one_database_book_a_message_once(Provider provider)
    {
        Site first = await StartSiteAsync("first", provider), second = await StartSiteAsync("second", database: first.Database);
        Site shop = await StartSiteAsync("shop");
        await UntilAsync(() => shop.Mesh.GetMembers().Members.Count(member => member.Name is not null) == 2);

        await Task.WhenAll(Enumerable.Range(1, 10).SelectMany(number => new[] { first, second }.Select(async office =>
        {
            EnqueuedMessage sent = await shop.Mesh.EnqueueAsync(
                office.Address, "sales.a", number, TimeSpan.FromDays(1), new() { DeduplicationKey = $"{number}" });
            await shop.Mesh.WaitForReceiptAsync(sent.MessageId);
        }))).WaitAsync(HangGuard);

        Assert.Equal(Enumerable.Range(1, 10), first.Database.Booked.Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Effect_that_is_not_committed_leaves_no_key_and_no_tracked_change(bool throws)
    {
        _database = await NewDatabaseAsync();
        await using Store db = _database.Open();
        using CancellationTokenSource cancel = new();

        await Assert.ThrowsAnyAsync<Exception>(() => Inbox.HandleAsync(db, Sale(1), BookAsync, cancel.Token));
        await db.SaveChangesAsync();

        Assert.Empty(_database.Booked);
        Assert.True(await HandleAsync(Sale(1)));

        async Task BookAsync(CancellationToken token)
        {
            db.Add(new Booking(1));
            await db.SaveChangesAsync(token);
            db.Add(new Booking(2));
            if (throws)
                throw new InvalidOperationException("a bug");
            await cancel.CancelAsync();
        }
    }

    [Theory, OnPostgres]
    public async Task Concurrent_repetition_waits_and_runs_only_if_the_first_attempt_fails(Provider provider)
    {
        const string Blocked = """SELECT count(*) AS "Value" FROM pg_stat_activity WHERE wait_event = 'transactionid'""";
        _database = await NewDatabaseAsync(provider);
        foreach ((int number, bool fails) in ((int, bool)[])[(1, false), (2, true)])
        {
            await using Store db = _database.Open();
            TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously), release = new();
            Task<bool> first = Inbox.HandleAsync(db, Sale(number), async _ =>
            {
                started.SetResult();
                await release.Task;
                db.Add(fails ? throw new InvalidOperationException("a bug") : new Booking(number));
            });
            await started.Task.WaitAsync(HangGuard);
            Task<bool> second = HandleAsync(Sale(number));
            await UntilAsync(() => _database.Use(other => other.Database.SqlQueryRaw<long>(Blocked).Single()) > 0);

            release.SetResult();

            Assert.Equal(fails, await Record.ExceptionAsync(() => first) is not null);
            Assert.Equal(fails, await second);
        }

        Assert.Equal([1, 2], _database.Booked);
    }

    [Fact]
    public async Task Key_belongs_to_its_network_topic_and_sender_unless_it_is_from_an_outbox()
    {
        _database = await NewDatabaseAsync();
        TopicMessage<int> keyed = Sale(1), row = keyed with { DeduplicationKey = $"outbox/{Guid.NewGuid()}" };
        TopicMessage<int> plain = keyed with { DeduplicationKey = null };

        foreach (TopicMessage<int> first in (TopicMessage<int>[])[keyed, row, plain])
        {
            Assert.True(await HandleAsync(first));
            Assert.False(await HandleAsync(first));
            Assert.True(await HandleAsync(first with { Topic = "refunds" }));
            Assert.True(await HandleAsync(first with { NetworkName = NetworkName.Parse("other") }));
            Assert.Equal(first != row, await HandleAsync(first with { From = OtherShop }));
            Assert.Equal(first == plain, await HandleAsync(first with { MessageId = "another" }));
        }

        TopicMessage<int> publication = plain with { MessageId = null };
        Assert.True(await HandleAsync(publication) && await HandleAsync(publication));
    }

    [Fact]
    public void Stored_form_of_a_key_is_stable() => Assert.Equal(Guid.Parse("3840dc11-b60b-5c06-14f6-5b72e32f03e9"), InboxKey.IdOf(Sale(1)));

    [Theory, OnSqlite, OnPostgres]
    public async Task Message_whose_key_was_deleted_never_runs_again(Provider provider)
    {
        _database = await NewDatabaseAsync(provider);
        TopicMessage<int>[] old = [Sale(1), Sale(2, day: 1)];
        TopicMessage<int> recent = Sale(3, day: 402);
        await HandleAsync(old[0]);
        await HandleAsync(old[1]);
        _clock.Error = TimeSpan.FromDays(402);
        await HandleAsync(recent);

        Assert.Equal((2, 1, 1), (await CleanUpAsync(), await CleanUpAsync(), await CleanUpAsync()));

        foreach ((int day, int retention) in ((int, int)[])[(402, 400), (0, 400), (402, 4000)])
        {
            (_clock.Error, _retentionDays) = (TimeSpan.FromDays(day), retention);
            Assert.False(await HandleAsync(old[0]) || await HandleAsync(old[1]) || await HandleAsync(recent));
        }

        Assert.True(await HandleAsync(Sale(4, day: 3)));
        Assert.Equal([1, 2, 3, 4], _database.Booked);
    }

    [Fact]
    public async Task Wrong_clock_at_the_receiver_or_at_a_sender_deletes_no_key()
    {
        _database = await NewDatabaseAsync();
        await HandleAsync(Sale(1));

        _clock.Error = TimeSpan.FromDays(4000);
        Assert.Equal(1, await CleanUpAsync());
        Assert.False(await HandleAsync(Sale(2)));

        _clock.Error = TimeSpan.Zero;
        Assert.True(await HandleAsync(Sale(2)));
        Assert.True(await HandleAsync(Sale(3, day: 4000)));
        Assert.Equal(3, await CleanUpAsync());
    }

    [Fact]
    public async Task Work_outside_the_transaction_is_refused()
    {
        _database = await NewDatabaseAsync();
        await using Store changed = _database.Open(), begun = _database.Open();
        changed.Add(new Booking(1));
        await begun.Database.BeginTransactionAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => Inbox.HandleAsync(changed, Sale(1), _ => Task.CompletedTask));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Inbox.HandleAsync(begun, Sale(1), _ => Task.CompletedTask));
    }

    private async Task<bool> HandleAsync(TopicMessage<int> sale)
    {
        await using Store db = _database.Open();
        return await Inbox.HandleAsync(db, sale, async _ => db.Add(new Booking(sale.Value)));
    }

    /// <returns>The number of messages whose three keys are left.</returns>
    private async Task<int> CleanUpAsync()
    {
        await using Store db = _database.Open();
        await Inbox.Retention.CleanUpAsync(db, CancellationToken.None);
        return await db.Set<InboxKey>().CountAsync() / 3;
    }
}
