using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>What keeps a row in the outbox is a problem of its peer, also if the mesh's queue is empty.</summary>
public sealed class ProblemTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public async Task Row_for_a_mistyped_addressee_is_reported_until_it_is_discarded()
    {
        Site shop = await StartSiteAsync("shop");
        Guid id = shop.Send(To.Name("ofice"), [1])[0];
        await UntilAsync(() => Reports(shop, "ofice"));

        await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, id));
        await UntilAsync(() => !Reports(shop, "outbox"));
    }

    [Fact]
    public async Task Database_that_refuses_the_writes_of_the_outbox_is_reported_until_it_works()
    {
        Site shop = await StartSiteAsync("shop");
        RefuseInserts(shop, "PeerPigeonOutboxLease", "no permission");
        shop.Send(shop.Address, [1]);
        await UntilAsync(() => Reports(shop, "no permission"));
        Assert.Equal(HealthStatus.Degraded, (await shop.CheckHealthAsync()).Status);

        shop.Database.Execute("DROP TRIGGER refuse");
        await UntilEmptyAsync(shop);
        await UntilAsync(() => !Reports(shop, "outbox"));
        Assert.Equal([1], shop.Database.Booked);
    }

    [Fact]
    public async Task Sender_learns_why_the_database_of_the_receiver_refuses_an_effect()
    {
        Site shop = await StartSiteAsync("shop"), office = await StartSiteAsync("office");
        RefuseInserts(office, "Bookings", "duplicate barcode");

        shop.Send(office.Address, [1], options: new() { MaxAttempts = 1 });
        await UntilStatesAsync(shop, OutboxState.Failed);

        Assert.Contains("duplicate barcode", shop.Database.Outbox[0].Error, StringComparison.Ordinal);
    }

    private static bool Reports(Site site, string text) =>
        site.Mesh.GetProblems().Any(problem => problem.Code == MeshStatus.Problem.Messages && $"{problem}".Contains(text, StringComparison.Ordinal));

    private static void RefuseInserts(Site site, string table, string error) =>
        site.Database.Execute($"CREATE TRIGGER refuse BEFORE INSERT ON {table} BEGIN SELECT RAISE(ABORT, '{error}'); END");
}
