using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The conventions of an application also apply to the tables of the outbox and the inbox.</summary>
[Trait("Tier", "Commit")]
public sealed class ConventionTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Fact]
    public void Model_equals_that_of_version_0_5_0()
    {
        string released = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Goldens", "model-0.5.0.txt"));

        Assert.Equal(released, ModelDescription.OfAllStores(), ignoreLineEndingDifferences: true);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Long_error_and_trace_do_not_stop_an_outbox_with_short_columns(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider, options => new ShortStore(options)));
        string reason = string.Concat(Enumerable.Repeat("🕊", 100));
        shop.OnBooking = sale => sale.Reject(reason);
        shop.Send(shop.Address, [1]);
        await UntilStatesAsync(shop, OutboxState.Failed);
        await UntilAsync(() => shop.Warnings.Any(warning => warning.Id == 2202 && warning.Text.Contains(reason, StringComparison.Ordinal)));

        shop.OnBooking = null;
        using Activity trace = new Activity("sale").Start();
        shop.Send(shop.Address, [2], options: new CallOptions { DeduplicationKey = new string('k', 1024) });
        await UntilStatesAsync(shop, OutboxState.Failed);

        Assert.Equal([2], shop.Database.Booked);
        Assert.StartsWith("rejected: 🕊", shop.Database.Outbox[0].Error, StringComparison.Ordinal);
        Assert.DoesNotContain(shop.Warnings, warning => warning.Id == 2200);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Value_is_refused_only_if_the_database_enforces_the_length(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider, options => new ShortStore(options)));
        await using Store db = shop.Database.Open();
        shop.Outbox.Add(db, To.Any, "notes", new string('x', 1000));

        Exception? error = Record.Exception(() => shop.Outbox.Add(db, To.Any, new string('x', 51), 1));
        await db.SaveChangesAsync();

        if (provider == Provider.Sqlite)
            Assert.Null(error);
        else
            Assert.Matches(@"length 51 .*PeerPigeonOutbox\.Topic.*ShortStore.*HaveMaxLength.*\(50\)", error?.Message);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Conversions_and_query_filters_hide_no_message_and_no_key(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", database: await NewDatabaseAsync(provider, options => new FilteredStore(options)));
        await using Store db = shop.Database.Open();

        shop.Send(shop.Address, [1], options: new CallOptions { DeduplicationKey = "1" });
        shop.Send(shop.Address, [2], options: new CallOptions { DeduplicationKey = "1" });
        await UntilAsync(() => !db.Set<OutboxMessage>().IgnoreQueryFilters().Any());

        Assert.Equal(1, (await db.Bookings.IgnoreQueryFilters().SingleAsync()).Number);
        Assert.False(await CallerKeys.CleanUpSomeAsync(db, DateTimeOffset.UnixEpoch, CancellationToken.None));
    }
}
