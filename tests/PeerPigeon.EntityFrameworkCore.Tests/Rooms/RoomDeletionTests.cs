using System.Net;
using System.Net.Sockets;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Deleting a room discards its rows, and no others.</summary>
[Trait("Category", "Long")]
public sealed class RoomDeletionTests(Postgres postgres) : RoomSpec(postgres)
{
    private static readonly CallOptions Keyed = new() { DeduplicationKey = "receipt 1" };

    [Theory, OnSqlite, OnPostgres]
    public async Task Replica_that_has_never_had_the_room_deletes_its_rows_keys_and_lease(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Tenant acme = AddTenant("acme", shared);
        Tenant lookalike = AddTenant("Acme", shared);
        Backend former = await StartBackendAsync(acme, lookalike);
        await former.SendAsync(acme, Enumerable.Range(0, Pages.MaxRows + 1));
        await former.SendAsync(acme, [1], options: Keyed);
        Guid[] kept = await former.SendAsync(lookalike, [2], options: Keyed);
        await UntilAsync(() => LeasesOf(shared).Length == 2);
        await CrashAsync(former, shared);
        Backend backend = await StartBackendAsync();

        await backend.Rooms.DeleteAsync("acme");
        await backend.Rooms.DeleteAsync("acme");

        OutboxMessage left = Assert.Single(shared.Outbox);
        Assert.Equal(kept[0], left.Id);
        Assert.Equal([left.Network], LeasesOf(shared));
        Assert.Equal(kept, shared.Use(db => db.Set<KeyRow>().Select(row => row.RowId).ToArray()));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Successor_in_the_same_network_gets_no_row_that_a_late_replica_has_saved(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider), hasKey: false);
        Backend late = await StartBackendAsync(acme);
        await UntilPolledAsync(late, 1);
        Backend backend = await StartBackendAsync(acme);
        await backend.SendAsync(acme, [1]);
        await backend.Rooms.DeleteAsync("acme");
        await late.SendAsync(acme, [2], options: Keyed);
        await late.Machine.StopAsync();

        // The successor saves a row before its outbox has reached the database.
        Site till = await StartTillAsync(acme);
        Backend next = AddBackend();
        next.Build();
        await next.OpenAsync(acme);
        await next.SendAsync(acme, [3]);
        await next.StartAsync();
        await UntilSentAsync(acme);
        await next.SendAsync(acme, [4], options: Keyed);
        await UntilSentAsync(acme);

        Assert.Equal([3, 4], till.Received.Select(message => message.Value).Distinct());
    }

    [Fact]
    public async Task Scope_of_a_deleted_room_adds_nothing_and_its_successor_needs_no_key()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        await UntilPolledAsync(backend, 1);

        await backend.UseAsync(acme, async (outbox, db) =>
        {
            await backend.Rooms.DeleteAsync("acme");
            return Assert.Throws<InvalidOperationException>(() => outbox.Add(db, Backend.Till, "sales.a", 1));
        });

        Tenant successor = acme with { Key = null };
        Site till = await StartTillAsync(successor);
        await backend.OpenAsync(successor);
        await backend.SendAsync(successor, [2]);
        await UntilSentAsync(successor);
        Assert.Equal([2], till.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Dropped_database_or_table_counts_as_empty(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Tenant globex = AddTenant("globex", await NewDatabaseAsync(provider));
        Backend backend = await StartBackendAsync();
        acme.Database.Use(db => db.Database.EnsureDeleted());
        globex.Database.Execute("""DROP TABLE "PeerPigeonOutbox"; DROP TABLE "PeerPigeonOutboxFence"; DROP TABLE "PeerPigeonOutboxLease" """);

        await backend.Rooms.DeleteAsync("acme");
        await backend.Rooms.DeleteAsync("globex");

        Assert.False(acme.Database.Use(db => db.Database.CanConnect()));
    }

    [Fact]
    public async Task File_that_SQLite_cannot_reach_fails_the_deletion()
    {
        AddTenant("unmounted", new Database(Provider.Sqlite, $"Data Source={Path.Combine(World.Directory, "volume", "acme.db")}"));
        AddTenant("unreadable", new Database(Provider.Sqlite, $"Data Source={World.Directory}"));
        Backend backend = await StartBackendAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => backend.Rooms.DeleteAsync("unmounted"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => backend.Rooms.DeleteAsync("unreadable"));
    }

    [Fact]
    public async Task Server_that_resets_its_connections_fails_the_deletion()
    {
        using TcpListener proxy = new(IPAddress.Loopback, port: 0);
        proxy.Start();
        string connection = $"Host=127.0.0.1;Port={((IPEndPoint)proxy.LocalEndpoint).Port};Username=test;Database=acme;SSL Mode=Disable";
        AddTenant("acme", new Database(Provider.Postgres, connection) { Retries = false });
        Backend backend = await StartBackendAsync();

        Task deletion = backend.Rooms.DeleteAsync("acme");
        while (await Task.WhenAny(deletion, proxy.AcceptSocketAsync()) is Task<Socket> accepted)
        {
            using Socket client = await accepted;
            await client.ReceiveAsync(new byte[1]);
            client.Close(timeout: 0);
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() => deletion);
    }

    [Theory, OnPostgres]
    public async Task Unreachable_server_or_unknown_database_fails_the_deletion(Provider provider)
    {
        // No server has its socket in the directory of the world.
        AddTenant("acme", new Database(provider, $"Host={World.Directory};Username=test;Database=acme") { Retries = false });
        Backend backend = await StartBackendAsync();

        foreach (string room in (string[])["acme", "forgotten"])
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => backend.Rooms.DeleteAsync(room));
            Assert.StartsWith($"the outbox rows of the room '{room}' were not deleted", error.Message, StringComparison.Ordinal);
        }
    }

    private static string[] LeasesOf(Database database) =>
        database.Use(db => db.Set<LeaseRow>().Select(row => row.Network).ToArray());
}
