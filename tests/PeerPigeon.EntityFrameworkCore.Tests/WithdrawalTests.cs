using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A discarded or retried row leaves the queues of its former senders.</summary>
[Trait("Category", "Long")]
public sealed class WithdrawalTests(Postgres postgres) : RoomSpec(postgres)
{
    private static readonly To Absent = To.Tag("role", "absent");

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Row_that_was_discarded_while_its_former_sender_was_down_blocks_nothing(Provider provider)
    {
        Site office = await StartSiteAsync("office");
        office.OnBooking = sale => Assert.NotEqual(1, sale.Value);
        Site first = await StartSiteAsync("first", provider);
        Guid bad = first.Send(office.Address, [1])[0];
        await UntilStatesAsync(first, OutboxState.Enqueued);
        Site second = await ReplaceAsync(first);

        await second.OperateAsync((outbox, db) => outbox.DiscardAsync(db, bad));
        await UntilEmptyAsync(second);
        await second.Machine.StopAsync();
        await first.StartAsync();
        first.Send(office.Address, [2]);
        await UntilEmptyAsync(first);

        Assert.Equal([2], office.Database.Booked);
    }

    [Fact]
    public async Task Sweep_cancels_only_the_copies_of_discarded_rows()
    {
        Site first = await StartSiteAsync("first");
        Guid[] ids = first.Send(Absent, Enumerable.Range(0, OutboxTable.PageSize + 2));
        await UntilAsync(() => first.Database.Outbox.All(row => row.State == OutboxState.Enqueued));
        string[] copies = [.. first.Database.Outbox.Select(row => row.MessageId!)];
        CallOptions passedOn = new() { DeduplicationKey = OutboxKey.Of(ids[^1]) };
        EnqueuedMessage own = await first.Mesh.EnqueueAsync(Absent, "sales.a", 1, Timeout.InfiniteTimeSpan, passedOn);
        Site second = await ReplaceAsync(first);
        await first.StartAsync();

        // The first row is merely missing, as it would be from another database.
        await using Store db = first.Database.Open();
        await db.Set<OutboxMessage>().Where(row => row.Id == ids[0]).ExecuteDeleteAsync();
        await second.Outbox.DiscardAsync(db, ids[^1]);
        await UntilQueuedAsync(first.Mesh, copies[^1], QueueState.Cancelled);
        await second.Outbox.DiscardAsync(db, ids[1]);
        await UntilQueuedAsync(first.Mesh, copies[1], QueueState.Cancelled);

        IReadOnlyList<QueuedMessage> waiting = await ((PeerPigeonMesh)first.Mesh).OwnQueue.ListAsync(new() { State = QueueState.Waiting }, default);
        Assert.Equal([copies[0], .. copies[2..^1], own.MessageId], waiting.Select(message => message.MessageId));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Former_sender_counts_a_failed_row_once_and_only_until_it_is_retried(Provider provider)
    {
        Site office = await StartSiteAsync("office");
        office.OnBooking = sale => sale.Reject("no paper");
        Site first = await StartSiteAsync("first", provider);
        Guid id = first.Send(office.Address, [1])[0];
        await UntilStatesAsync(first, OutboxState.Failed);
        await first.Machine.StopAsync();
        Site second = await StartSiteAsync("second", database: first.Database);
        await first.StartAsync();
        await World.WaitUntilAsync(async () => await CountFailedAsync(first) == 1, HangGuard);
        office.OnBooking = null;

        await second.OperateAsync((outbox, db) => outbox.RetryAsync(db, id));

        await UntilEmptyAsync(first);
        Assert.Equal(0, await CountFailedAsync(first));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Waiting_copy_is_cancelled_only_if_it_cannot_be_the_current_one(Provider provider)
    {
        Site first = await StartSiteAsync("first", provider);
        Guid[] ids = first.Send(Absent, [1, 2]);
        await UntilStatesAsync(first, OutboxState.Enqueued, OutboxState.Enqueued);
        await FailAsync(first.Database, ids[0]);
        await first.OperateAsync((outbox, db) => outbox.RetryAsync(db, ids[0]));
        await UntilAsync(() => first.Database.Outbox[0] is { State: OutboxState.Enqueued, Retries: 1 });
        string[] copies = [.. first.Database.Outbox.Select(row => row.MessageId!)];
        Site second = await ReplaceAsync(first);
        await first.StartAsync();

        await FailAsync(first.Database, ids[1]);
        await second.OperateAsync((outbox, db) => outbox.ReplaceAsync(db, ids[1], 3));
        await UntilQueuedAsync(first.Mesh, copies[1], QueueState.Cancelled);
        await second.Machine.StopAsync();
        Site worker = AddSite("worker", await NewDatabaseAsync());
        worker.Machine.Settings["PeerPigeon:Tags:role"] = "absent";
        await worker.StartAsync();
        await UntilEmptyAsync(first);

        Assert.Equal([1, 3], worker.Database.Booked.Order());
        Assert.Equal(QueueState.Handled, (await first.Mesh.Queue.GetAsync(copies[0])).State);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Idle_room_withdraws_the_copy_of_a_row_that_another_replica_has_discarded(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Backend first = AddBackend();
        first.Machine.Settings["PeerPigeon:StatePath"] = first.Machine.Directory;
        await first.StartAsync();
        MeshHandle room = await first.OpenAsync(acme);
        Guid id = (await first.SendAsync(acme, [1], Absent))[0];
        await UntilAsync(() => acme.Database.Outbox[0].State == OutboxState.Enqueued);
        string copy = acme.Database.Outbox[0].MessageId!;
        await room.DisposeAsync();

        Backend second = await StartBackendAsync(acme);
        await second.UseAsync(acme, (outbox, db) => outbox.DiscardAsync(db, id));
        await UntilSentAsync(acme);
        room = await first.OpenAsync(acme);

        await UntilQueuedAsync(room.Mesh, copy, QueueState.Cancelled);
    }

    [Fact]
    public async Task Tombstones_expire()
    {
        await using Store db = (await NewDatabaseAsync()).Open();
        DateTimeOffset start = DateTimeOffset.UnixEpoch;
        await Withdrawals.RecordAsync(db, network: Guid.NewGuid(), [Guid.NewGuid()], start, CancellationToken.None);

        await Withdrawals.CleanUpSomeAsync(db, start.AddDays(30), CancellationToken.None);
        Assert.Single(db.Set<WithdrawalRow>());
        await Withdrawals.CleanUpSomeAsync(db, start.AddDays(31), CancellationToken.None);
        Assert.Empty(db.Set<WithdrawalRow>());
    }

    private static async Task<int> CountFailedAsync(Site site) => (await site.Mesh.Queue.GetUsageAsync()).Outgoing.Sum(queue => queue.Failed);

    // As if the message had failed at a replica that is gone.
    private static async Task FailAsync(Database database, Guid id)
    {
        await using Store db = database.Open();
        await db.Set<OutboxMessage>().Where(row => row.Id == id)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.State, OutboxState.Failed).SetProperty(row => row.MessageId, (string?)null));
    }

    private Task UntilQueuedAsync(IPeerPigeonMesh mesh, string messageId, QueueState state) =>
        World.WaitUntilAsync(async () => (await mesh.Queue.GetAsync(messageId)).State == state, HangGuard);

    /// <summary>Stops a site, and lets another one take over its rows. The first does not take the lease back while the other runs.</summary>
    private async Task<Site> ReplaceAsync(Site first)
    {
        string?[] before = [.. first.Database.Outbox.Select(row => row.MessageId)];
        await first.Machine.StopAsync();
        first.LeaseTimeout = TimeSpan.FromDays(1);
        Site second = AddSite("second", first.Database);
        second.LeaseTimeout = first.LeaseTimeout;
        await second.StartAsync();
        await UntilAsync(() => first.Database.Outbox.All(row => !before.Contains(row.MessageId)));
        return second;
    }
}
