using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

public sealed class InboxBatchTests(Postgres postgres) : InboxSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    public async Task Repetitions_and_old_messages_are_left_out(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        MeshInbox<Store> inbox = NewInbox("billing");
        await BookAsync(inbox, database, Sale(2));
        TopicMessage<int>[] sales = [Sale(1), Sale(2), Sale(3, day: -500), Sale(1), Sale(4)];

        Assert.Equal(2, await BookAllAsync(inbox, database, sales));
        Assert.Equal(0, await BookAllAsync(inbox, database, sales, _ => throw new InvalidOperationException("nothing is new")));
        Assert.True(await BookAsync(inbox, database, Sale(3)));

        Assert.Equal([2, 1, 4, 3], database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Effect_that_throws_leaves_no_key_and_no_change(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        MeshInbox<Store> inbox = NewInbox("billing");

        await Assert.ThrowsAsync<FormatException>(() => BookAllAsync(inbox, database, [Sale(1), Sale(2)], _ => throw new FormatException()));

        Assert.Empty(database.Booked);
        Assert.Equal(2, await BookAllAsync(inbox, database, [Sale(1), Sale(2)]));
    }

    [Theory, OnPostgres]
    public async Task Batch_yields_only_the_message_that_an_unnamed_consumer_has_taken_meanwhile(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);

        await BookAllAsync(NewInbox("billing"), database, [Sale(1), Sale(2), Sale(3)], _ => BookUnnamedAsync(database, Sale(2)));

        Assert.Equal([2, 1, 3], database.Booked);
    }

    [Fact]
    public async Task Rejected_message_has_no_effect_and_none_overtakes_a_postponed_one()
    {
        Site office = await StartSiteAsync("office");
        MeshInbox<Store> inbox = office.Machine.Services.GetRequiredService<MeshInbox<Store>>();
        IReadOnlyList<EnqueuedMessage> sent = await EnqueueOneBatchAsync(office);
        var hasPostponed = false;

        office.Mesh.HandleBatch<int>("batched", (sales, _) => BookAllAsync(inbox, office.Database, sales, Decline));
        await office.Mesh.WaitForReceiptAsync(sent[^1].MessageId).WaitAsync(HangGuard);

        Assert.Equal([0, 1, 3, 4, 5, 6], office.Database.Booked);

        Task Decline(IReadOnlyList<TopicMessage<int>> fresh)
        {
            fresh.FirstOrDefault(sale => sale.Value == 2)?.Reject("no such article");
            if (!hasPostponed && fresh.FirstOrDefault(sale => sale.Value == 4) is { } early)
            {
                early.RetryAfter(TimeSpan.Zero);
                hasPostponed = true;
            }

            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(false, new[] { 0, 1, 2, 4, 5, 6 })]
    [InlineData(true, new[] { 0, 1, 2, 3, 4, 5, 6 })]
    public async Task Declined_message_of_a_sorted_batch_takes_no_other_with_it(bool postpones, int[] booked)
    {
        Site office = await StartSiteAsync("office");
        MeshInbox<Store> inbox = office.Machine.Services.GetRequiredService<MeshInbox<Store>>();
        IReadOnlyList<EnqueuedMessage> sent = await EnqueueOneBatchAsync(office);
        var hasDeclined = false;

        office.Mesh.HandleBatch<int>("batched", (sales, _) => BookAllAsync(inbox, office.Database, [.. sales.Reverse()], Decline));
        await office.Mesh.WaitForReceiptAsync(sent[^1].MessageId).WaitAsync(HangGuard);

        Assert.Equal(booked, office.Database.Booked.Order());

        Task Decline(IReadOnlyList<TopicMessage<int>> fresh)
        {
            // As with a stock that sale 3 has overdrawn.
            TopicMessage<int>[] overdrawn = hasDeclined ? [] : [.. fresh.SkipWhile(sale => sale.Value != 3)];
            hasDeclined = true;
            if (postpones)
                overdrawn.FirstOrDefault()?.RetryAfter(TimeSpan.Zero);
            else
                Array.ForEach(overdrawn, sale => sale.Reject("out of stock"));
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Batch_with_many_rejections_continues_one_by_one()
    {
        Site office = await StartSiteAsync("office");
        MeshInbox<Store> inbox = office.Machine.Services.GetRequiredService<MeshInbox<Store>>();
        IReadOnlyList<EnqueuedMessage> sent = await EnqueueOneBatchAsync(office);
        List<int> sizes = [];

        office.Mesh.HandleBatch<int>("batched", (sales, _) => BookAllAsync(inbox, office.Database, sales, fresh =>
        {
            sizes.Add(fresh.Count);
            foreach (TopicMessage<int> sale in fresh.Where(sale => sale.Value < 5))
                sale.Reject("no such article");
            return Task.CompletedTask;
        }));
        await office.Mesh.WaitForReceiptAsync(sent[^1].MessageId).WaitAsync(HangGuard);

        Assert.Equal([6, 5, 4, 1, 1, 1], sizes);
        Assert.Equal([0, 5, 6], office.Database.Booked);
    }

    private static async Task<IReadOnlyList<EnqueuedMessage>> EnqueueOneBatchAsync(Site office)
    {
        IReadOnlyList<EnqueuedMessage> sent = await office.Mesh.EnqueueBatchAsync(
            Enumerable.Range(1, 6).Select(number => new MeshPubSub.Enqueue(office.Address, "batched", number, TimeSpan.FromDays(1))));
        await office.Mesh.WaitForReceiptAsync((await office.Mesh.EnqueueAsync(office.Address, "sales.a", 0, TimeSpan.FromDays(1))).MessageId)
            .WaitAsync(HangGuard);      // the earlier messages have arrived too, and will form one batch
        return sent;
    }

    private static async Task<int> BookAllAsync(
        MeshInbox<Store> inbox, Database database, IReadOnlyList<TopicMessage<int>> sales, Func<IReadOnlyList<TopicMessage<int>>, Task>? then = null)
    {
        await using Store db = database.Open();
        return await inbox.HandleBatchAsync(db, sales, async (fresh, token) =>
        {
            db.AddRange(fresh.Select(sale => new Booking(sale.Value)));
            await db.SaveChangesAsync(token);
            await (then?.Invoke(fresh) ?? Task.CompletedTask);
        }).WaitAsync(HangGuard);
    }
}
