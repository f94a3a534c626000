using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The conventions of an application also apply to the tables of the outbox and the inbox.</summary>
[Trait("Tier", "Commit")]
public sealed class ConventionTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Fact]
    public void Model_only_adds_to_that_of_version_0_5_0()
    {
        string released = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Goldens", "model-0.5.0.txt"));

        Queue<string> missing = new(LinesOf(released));
        foreach (string line in LinesOf(ModelDescription.OfAllStores()))
        {
            if (missing.TryPeek(out string? next) && next == line)
                missing.Dequeue();
        }

        Assert.Empty(missing);

        // A column may have joined an index or an alternate key, or got a successor.
        static IEnumerable<string> LinesOf(string text) => text.ReplaceLineEndings("\n").Split('\n')
            .Select(line => line.Replace(" AlternateKey AfterSave:Throw", "", StringComparison.Ordinal))
            .Select(line => line.Replace(" Index", "", StringComparison.Ordinal).Trim().TrimEnd(',')).Where(line => line.Length > 0);
    }

    [Theory]
    [InlineData(Provider.Postgres, typeof(TimestampStore), "timestamptz", typeof(DateTimeOffset))]
    [InlineData(Provider.Postgres, typeof(RetypedStore), "bigint", typeof(long))]
    [InlineData(Provider.Postgres, typeof(UnconvertedStore), "timestamptz", null)]
    [InlineData(Provider.Sqlite, typeof(TimestampStore), "timestamptz", typeof(long))]
    public void Convention_for_times_changes_only_a_model_that_could_not_be_built(Provider provider, Type store, string column, Type? stored)
    {
        using Store db = new Database(provider, Connection: "", options => (Store)Activator.CreateInstance(store, options)!).Open();

        IProperty[] times =
            [.. db.Model.GetEntityTypes().SelectMany(entity => entity.GetProperties()).Where(time => time.ClrType == typeof(DateTimeOffset))];

        Assert.Equal(5, times.Length);
        Assert.All(times, time => Assert.Equal((column, stored), (time.GetColumnType(), time.GetTypeMapping().Converter?.ProviderClrType)));
    }

    [Theory, OnSqlite, OnPostgres]
    [NotOnMariaDb("It has no such type")]
    public async Task Outbox_and_retention_work_with_a_convention_for_times(Provider provider)
    {
        Func<DbContextOptions<Store>, Store>[] stores = [options => new TimestampStore(options), options => new RetypedStore(options)];
        foreach ((int index, Func<DbContextOptions<Store>, Store> store) in stores.Index())
        {
            Site shop = await StartSiteAsync($"shop-{index}", database: await NewDatabaseAsync(provider, store));
            await using Store db = shop.Database.Open();
            DateTimeOffset old = DateTimeOffset.UtcNow.AddDays(-2).ToOffset(TimeSpan.FromHours(2));
            db.Add(new InboxKey { Id = Guid.NewGuid(), CreatedAt = old });
            await db.SaveChangesAsync();
            shop.Send(shop.Address, [1]);
            await UntilEmptyAsync(shop);

            await new InboxRetention(TimeSpan.FromDays(1), TimeProvider.System).CleanUpAsync(db, CancellationToken.None);
            shop.Clock.Error = TimeSpan.FromDays(-3);
            shop.Send(shop.Address, [2]);
            await UntilStatesAsync(shop, OutboxState.Failed);

            Assert.Equal([1], shop.Database.Booked);
            Assert.Equal(old.ToUnixTimeMilliseconds(), (await db.Set<InboxHorizon>().SingleAsync()).DeletedThrough.ToUnixTimeMilliseconds());
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Row_is_not_sent_in_a_network_whose_name_differs_only_in_case(Provider provider)
    {
        await using Store db = (await NewDatabaseAsync(provider)).Open();
        db.Add(new OutboxMessage { Network = "Chain" });
        await db.SaveChangesAsync();

        Task<List<OutboxMessage>> read = new OutboxTable(db, NetworkName.Parse("chain")).ReadPendingAsync([], bytes: 1, CancellationToken.None);

        if (provider == Provider.MariaDb)
            Assert.Contains("collation", (await Assert.ThrowsAsync<InvalidOperationException>(() => read)).Message, StringComparison.Ordinal);
        else
            Assert.Empty(await read);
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
    [NotOnMariaDb("It also enforces the length of the payload")]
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
