using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Rows with a due time or an ordering key.</summary>
[Trait("Category", "Long")]
public sealed class SchedulingTests(Postgres postgres) : RoomSpec(postgres)
{
    private static readonly CallOptions Keyed = new() { OrderingKey = "order-1", MaxAttempts = 100 };

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Scheduled_row_stays_in_the_table_until_it_is_due_and_holds_up_no_other(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        DateTimeOffset due = DateTimeOffset.FromUnixTimeSeconds(shop.Clock.GetUtcNow().AddHours(1).ToUnixTimeSeconds());
        Guid[] scheduled = shop.Send(shop.Address, [1, 2], options: new CallOptions { NotBefore = due });
        shop.Send(shop.Address, [3], options: new CallOptions { StrictOrder = true });
        await UntilAsync(() => shop.Database.Outbox.Length == 2);

        Assert.Equal([3], shop.Database.Booked);
        Assert.All(shop.Database.Outbox, row => Assert.Equal((OutboxState.Scheduled, due), (row.State, row.CreatedAt)));
        Assert.True(await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, scheduled[0])));
        shop.Clock.Error = TimeSpan.FromHours(1);
        await UntilEmptyAsync(shop);

        Assert.Equal([3, 2], shop.Database.Booked);
        Assert.Equal(due, shop.Received.Last().CreatedAt);
    }

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Overdue_rows_are_read_in_the_order_of_their_times_across_pages(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        DateTimeOffset tomorrow = shop.Clock.GetUtcNow().AddDays(1);
        await using Store db = shop.Database.Open();
        Guid[] latestFirst = [.. Enumerable.Range(0, OutboxTable.PageSize + 1)
            .Select(number => shop.Outbox.Add(db, shop.Address, "sales.a", number, new() { NotBefore = tomorrow.AddMinutes(-number) }))];
        await db.SaveChangesAsync();
        OutboxTable table = new(db, shop.Mesh.OriginalNetworkName);
        await shop.Machine.StopAsync();

        await table.ReleaseDueAsync(tomorrow.AddSeconds(1), CancellationToken.None);
        List<OutboxMessage> page = await table.ReadPendingAsync([], long.MaxValue, CancellationToken.None);

        Assert.Equal(Enumerable.Reverse(latestFirst).Take(OutboxTable.PageSize), page.Select(row => row.Id));
    }

    [Fact, Trait("Tier", "Commit")]
    public async Task Contradictions_are_refused_before_anything_is_saved()
    {
        Site shop = await StartSiteAsync("shop");

        Assert.Throws<MeshException>(() => shop.Send(shop.Address, [1], options: Keyed));
        Assert.Throws<MeshException>(() => shop.Send(To.Any, [1], options: Keyed with { NotBefore = DateTimeOffset.MaxValue }));
        Assert.Empty(shop.Database.Outbox);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Order_of_a_key_survives_a_change_of_the_lease_holder(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Site first = await StartSiteAsync("first", database: shared);
        To bookkeeping = To.Tag("job", "bookkeeping");
        for (var number = 0; number < 40; number++)
            first.Send(bookkeeping, [number], $"sales.{number % 3}", Keyed);
        await UntilAsync(() => shared.Outbox.All(row => row.State == OutboxState.Enqueued));
        await StartSiteAsync("second", database: shared);
        Site office = AddSite("office", await NewDatabaseAsync());
        office.Machine.Settings["PeerPigeon:Tags:job"] = "bookkeeping";
        TaskCompletionSource hasCrashed = new();
        office.OnBooking = sale => _ = sale.Value == 10 && !hasCrashed.Task.IsCompleted ? throw new IOException("not yet") : 0;

        await office.StartAsync();
        await UntilAsync(() => office.Database.Booked.Length == 10);
        await first.Machine.CrashAsync();
        hasCrashed.SetResult();
        await UntilAsync(() => shared.Outbox.Length == 0);

        Assert.Equal(Enumerable.Range(0, 40), office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Keyed_rows_that_an_older_relay_has_failed_are_resumed_before_later_ones(Provider provider)
    {
        Site shop = AddSite("shop", await NewDatabaseAsync(provider));
        await shop.StartAsync();
        To bookkeeping = To.Tag("job", "bookkeeping");
        shop.Send(bookkeeping, [0, 1, 2, 3], options: Keyed);
        await shop.Machine.StopAsync();

        // Version 0.7.0 has written options that version 0.6.0 fails to deserialize.
        long last = shop.Database.Outbox[1].Sequence;
        string options = $$"""{"orderingKey":"{{Keyed.OrderingKey}}","strictOrder":"by orderingKey"}""";
        await using Store db = shop.Database.Open();
        await db.Set<OutboxMessage>().ExecuteUpdateAsync(set => set
            .SetProperty(row => row.Layout, (int?)null)
            .SetProperty(row => row.OrderingKey, (string?)null)
            .SetProperty(row => row.Options, options));
        await db.Set<OutboxMessage>().Where(row => row.Sequence <= last).ExecuteUpdateAsync(set => set
            .SetProperty(row => row.State, OutboxState.Failed)
            .SetProperty(row => row.MessageId, (string?)null)
            .SetProperty(row => row.Error, "JsonException: The JSON value could not be converted"));
        Site upgraded = AddSite("upgraded", shop.Database);
        upgraded.Machine.Settings["PeerPigeon:Tags:job"] = "bookkeeping";

        await upgraded.StartAsync();
        await UntilEmptyAsync(upgraded);

        Assert.Equal([0, 1, 2, 3], upgraded.Database.Booked);
    }

    [Fact]
    public async Task Room_without_a_disk_keeps_the_order_of_a_key_beyond_its_window()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        await backend.UseAsync(acme, (outbox, db) =>
        {
            for (var number = 0; number < 500; number++)
                outbox.Add(db, To.Any, number % 50 == 49 ? "sales.rare" : "sales.a", number, Keyed);
            return db.SaveChangesAsync();
        });
        await UntilPolledAsync(backend, 10);

        Site till = await StartTillAsync(acme);
        await UntilSentAsync(acme);

        Assert.Equal(Enumerable.Range(0, 500), till.Database.Booked);
    }
}
