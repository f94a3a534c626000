using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A task of the outbox that fails is a problem of its own, and stops no sending.</summary>
[Trait("Tier", "Commit")]
public sealed class MaintenanceTests(Postgres postgres) : RoomSpec(postgres)
{
    private const string DueRows = @"ORDER BY p\.CreatedAt", RowDeletions = "^DELETE FROM PeerPigeonOutbox ";
    private const string Keys = "FROM PeerPigeonOutboxKey ", Counts = @"GROUP BY p\.Addressee, p\.Topic, p\.Retries";

    private readonly RefusedStatements _refused = new();

    [Theory]
    [InlineData(DueRows, "release its scheduled messages")]
    [InlineData(RowDeletions, "record the outcomes of its messages")]
    [InlineData(Keys, "delete its expired deduplication keys")]
    [InlineData(Counts, "search for failed and stalled messages")]
    public async Task Room_sends_while_a_task_fails_and_recovers_by_itself(string statement, string task)
    {
        _refused.Pattern = statement;
        Tenant acme = AddTenant("acme", await NewRefusingDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        Site till = await StartTillAsync(acme);
        await backend.SendAsync(acme, [0], To.Tag("role", "absent"), new CallOptions { NotBefore = DateTimeOffset.UtcNow.AddSeconds(1) });
        await backend.SendAsync(acme, [1]);
        await UntilAsync(() => backend.Warnings.Any(warning => warning.Id == 2212));

        await backend.SendAsync(acme, [2, 3]);
        await UntilAsync(() => till.Database.Booked.Length == 3);

        Assert.Equal(
            $"room 'acme': the outbox cannot {task}: {RefusedStatements.Reason}; see log event 2212",
            await UntilHealthAsync(backend, HealthStatus.Degraded));
        _refused.Pattern = null;
        await UntilHealthAsync(backend, HealthStatus.Healthy);
        await UntilAsync(() => acme.Database.Outbox.Length == 1);
        Assert.Equal([1, 2, 3], till.Database.Booked);
        Assert.DoesNotContain(backend.Warnings, warning => warning.Id == 2209);
    }

    [Fact]
    public async Task Declared_mesh_sends_while_a_discard_fails_also_after_a_restart()
    {
        Site office = await StartSiteAsync("office");
        Site shop = await StartSiteAsync("shop", database: await NewRefusingDatabaseAsync());
        shop.Send(To.Tag("role", "absent"), [1]);
        await UntilStatesAsync(shop, OutboxState.Enqueued);
        _refused.Pattern = RowDeletions;
        await shop.Mesh.Queue.CancelAsync(shop.Database.Outbox[0].MessageId!);
        await shop.Machine.StopAsync();
        await shop.StartAsync();
        await UntilAsync(() => shop.Mesh.GetProblems().Any(
            problem => problem.Detail == $"the outbox cannot retry or discard messages: {RefusedStatements.Reason}"));

        shop.Send(office.Address, [2]);
        await UntilAsync(() => office.Database.Booked.Length == 1);

        _refused.Pattern = null;
        await UntilEmptyAsync(shop);
        await UntilAsync(() => shop.Mesh.GetProblems().Count == 0);
        Assert.Equal([2], office.Database.Booked);
        Assert.Empty(await shop.Mesh.Queue.ListAsync(new() { State = QueueState.Waiting }));
        Assert.DoesNotContain(shop.Warnings, warning => warning.Id == 2200);
    }

    [Fact]
    public async Task Lasting_error_is_logged_once_and_forgotten_when_its_task_is_no_longer_needed()
    {
        Clock clock = new();
        WarningLog log = [];
        MeshOutboxOptions options = new() { RetryDelay = TimeSpan.FromHours(1) };
        Maintenance maintenance = new(new OutboxEnvironment(typeof(Store), options, clock, log));
        await using Store db = (await NewDatabaseAsync()).Open();
        var attempts = 0;

        for (var step = 0; step < 4; step++)
        {
            await maintenance.RunWholeAsync(MaintenanceTask.FindProblems, db, FailAsync, CancellationToken.None);
            Assert.Single(maintenance.Report());
            clock.Skipped += options.RetryDelay * 0.6;
        }

        clock.Skipped += options.RetryDelay;
        Assert.Empty(maintenance.Report());
        Assert.Equal(2, attempts);
        Assert.Equal(2212, Assert.Single(log).Id);
        Assert.Empty(db.ChangeTracker.Entries());

        Task FailAsync()
        {
            attempts++;
            db.Add(new Booking(attempts));
            return Task.FromException(new IOException("read-only"));
        }
    }

    private async Task<Database> NewRefusingDatabaseAsync() => await NewDatabaseAsync() with { Refusals = _refused };
}
