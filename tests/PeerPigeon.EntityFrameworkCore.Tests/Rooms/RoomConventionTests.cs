using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The outbox of rooms depends neither on the conventions of the model nor on the spelling of the connection string.</summary>
[Trait("Tier", "Commit")]
public sealed class RoomConventionTests(Postgres postgres) : RoomSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    public async Task Failed_row_event_key_and_deletion_work_with_text_enums_and_a_collation_that_ignores_case(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider, options => new TextStore(options));
        Tenant acme = AddTenant("acme", shared);
        Backend backend = AddBackend();
        backend.Configure = services => services.AddScoped(_ => shared.Open());
        await backend.StartAsync();
        await backend.OpenAsync(acme);
        Site till = await StartTillAsync(acme);
        till.OnBooking = RejectFirst;
        await using IAsyncDisposable billing =
            till.Mesh.Handle<int, int>("paid", (number, _) => Task.FromResult(number), new ReceiveOptions { Subscriber = "billing" });
        await till.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(HangGuard);

        Guid failed = (await backend.SendAsync(acme, [1]))[0];
        await UntilAsync(() => shared.Outbox is [{ State: OutboxState.Failed }]);
        await backend.SendAsync(acme, [2, 3], options: new CallOptions { DeduplicationKey = "once" });
        await backend.SendAsync(acme, [4], To.Any, new CallOptions { OrderingKey = "order" });
        await backend.UseAsync(acme, (outbox, db) =>
        {
            outbox.Add(db, To.Subscribers, "paid", 5);
            return db.SaveChangesAsync();
        });
        await UntilAsync(() => shared.Outbox.Length == 1);

        Assert.Equal([2, 4], till.Database.Booked.Order());
        Assert.Contains("out of stock", await UntilHealthAsync(backend, HealthStatus.Degraded), StringComparison.Ordinal);
        Assert.Equal(failed, await backend.UseAsync(acme, (outbox, db) => outbox.GetMessages(db).Select(row => row.Id).SingleAsync()));
        await backend.Rooms.DeleteAsync(acme.Name);
        Assert.Empty(shared.Outbox);
        Assert.Equal([2202], backend.Warnings.Select(warning => warning.Id).Where(id => id is >= 2200 and < 2300));

        static void RejectFirst(TopicMessage<int> sale)
        {
            if (sale.Value == 1)
                sale.Reject("out of stock");
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Address_of_a_database_stays_the_same_when_its_connection_opens(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        string synonyms = database.Connection.Replace("Host=", "Server=", StringComparison.Ordinal)
            .Replace("Username=", "User Id=", StringComparison.Ordinal).Replace("Data Source=", "Filename=", StringComparison.Ordinal);
        await using Store db = (database with { Connection = synonyms }).Open();
        string fresh = DatabaseIdentity.AddressOf(db);

        await db.Database.OpenConnectionAsync();

        Assert.Equal(fresh, DatabaseIdentity.AddressOf(db));
        Assert.Equal(fresh, database.Use(DatabaseIdentity.AddressOf));
        Assert.NotEqual(fresh, (await NewDatabaseAsync(provider)).Use(DatabaseIdentity.AddressOf));
    }
}
