using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The outbox's records tell a replica without a state directory what it has missed about a listed room.</summary>
[Trait("Category", "Long")]
public sealed class ListedRoomTests(Postgres postgres) : RoomSpec(postgres)
{
    private readonly Source _tenants = new();

    [Theory, OnSqlite, OnPostgres]
    public async Task Replica_that_has_missed_a_deletion_leaves_the_former_tenants_network(Provider provider)
    {
        Tenant former = List(AddTenant("acme", await NewDatabaseAsync(provider)));
        Backend first = await StartListingAsync();
        Backend second = await StartListingAsync();
        await UntilPolledAsync(second, 1);

        _tenants.Rooms.Clear();
        await first.Rooms.DeleteAsync("acme");
        Tenant successor = List(former with { Key = NetworkKey.Create().ToText() });
        await first.Rooms.RefreshAsync();
        await second.Rooms.RefreshAsync();

        Assert.Empty(second.Rooms.GetProblems());
        Assert.Equal(first.Rooms.Get("acme").OriginalNetworkName, second.Rooms.Get("acme").OriginalNetworkName);
        Site till = await StartTillAsync(successor);
        await second.SendAsync(successor, [1]);
        await UntilAsync(() => till.Database.Booked is [1]);
    }

    [Fact]
    public async Task Key_that_is_merely_changed_still_needs_the_call_at_each_replica()
    {
        Tenant tenant = List(AddTenant("acme", await NewDatabaseAsync()));
        Backend first = await StartListingAsync();
        Backend second = await StartListingAsync();
        await UntilPolledAsync(second, 1);

        List(tenant with { Key = NetworkKey.Create().ToText() });
        await first.Rooms.ReopenAsync("acme");
        await UntilAsync(() => tenant.Database.Use(db => db.Set<RoomRow>().Any(row => row.Network == null)));
        await second.Rooms.RefreshAsync();

        Assert.Equal(MeshRegistry.Problem.OtherNetwork, Assert.Single(second.Rooms.GetProblems()).Code);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Tenant_that_has_lost_its_key_stays_closed_after_a_restart(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Tenant acme = List(AddTenant("acme", shared));
        await UntilPolledAsync(await StartListingAsync(), 1);
        List(acme with { Key = null });
        List(AddTenant("open", shared, hasKey: false));

        Backend restarted = await StartListingAsync();

        Assert.Equal(["open"], restarted.Rooms.Rooms.Select(room => room.Name));
        Assert.Contains("open it with its NetworkKey", Assert.Single(restarted.Rooms.GetProblems()).Detail, StringComparison.Ordinal);
    }

    private Tenant List(Tenant tenant)
    {
        _tenants.Rooms[tenant.Name] = tenant.Key is null ? new MeshOptions() : new MeshOptions { NetworkKey = tenant.Key };
        return tenant;
    }

    private async Task<Backend> StartListingAsync()
    {
        Backend backend = AddBackend();
        backend.Configure = services => services.AddSingleton(_tenants).AddMeshRooms<Source>(rooms => rooms.PollInterval = Timeout.InfiniteTimeSpan);
        await backend.StartAsync();
        return backend;
    }

    private sealed class Source : IRoomSource
    {
        public Dictionary<string, MeshOptions> Rooms { get; } = [];

        public Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyDictionary<string, MeshOptions>>(Rooms);

        public Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
