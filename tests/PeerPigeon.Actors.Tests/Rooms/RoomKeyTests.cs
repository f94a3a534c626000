using System.ComponentModel.DataAnnotations;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomKeyTests : IAsyncLifetime
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };
    private static readonly CallOptions Patient = new() { Timeout = HostedNetwork.HangGuard };

    private readonly RealTimeWorld _world = new();
    private readonly TenantTable _tenants = TenantTable.Of("acme");

    private NetworkKey Key
    {
        get => NetworkKey.Parse(_tenants.Keys["acme"]);
        set => _tenants.Keys["acme"] = value.ToText();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task Only_replica_without_a_volume_keeps_its_documents_through_a_whole_rotation()
    {
        TenantReplica replica = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, "replica"), _tenants);
        MeshHandle room = replica.Registry.Rooms[0];
        await room.Mesh.Storage.StoreAsync("prices", "milk", Shared);
        await room.Mesh.Storage.WaitUntilCaughtUpAsync(HostedNetwork.HangGuard);

        Key = Key.Rotate(from: DateTimeOffset.UnixEpoch);
        await replica.Registry.RefreshAsync();
        await room.Mesh.Storage.ReencryptAsync();
        Key = Key.WithoutOld(DateTimeOffset.UnixEpoch);
        await replica.Registry.RefreshAsync();

        IPeerPigeonMesh till = await JoinAsync("till", Key);
        Assert.Equal("acme", await AskWhereAsync(till));
        await till.Storage.WaitUntilCaughtUpAsync(HostedNetwork.HangGuard);
        Assert.Equal("milk", await till.Storage.GetAsync<string>("prices"));
        Assert.Equal("milk", await room.Mesh.Storage.GetAsync<string>("prices"));
        Assert.Same(room, replica.Registry.Rooms[0]);
        Assert.Empty(replica.Registry.GetProblems());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Room_reads_what_arrived_before_it_had_the_rotated_key(bool hasVolume)
    {
        TestMachine machine = hasVolume ? _world.AddMachine("replica") : TenantReplica.WithoutVolume(_world, "replica");
        TenantReplica replica = await TenantReplica.StartAsync(machine, _tenants);
        IPeerPigeonMesh room = replica.Registry.Get("acme");
        NetworkKey rotated = Key.Rotate(from: DateTimeOffset.UnixEpoch);
        IPeerPigeonMesh till = await JoinAsync("till", rotated);
        await till.Storage.StoreAsync("sale", 7, Shared);
        await _world.WaitUntilAsync(async () => (await room.Storage.GetUsageAsync()).Buckets[0].Unreadable > 0);
        Assert.Empty(room.FindMembers(To.Name("till")));

        Key = rotated;
        await replica.Registry.RefreshAsync();

        Assert.Equal(7, await room.Storage.GetAsync<int>("sale"));
        await _world.WaitUntilAsync(() => room.FindMembers(To.Name("till")).Count == 1);
        Assert.Equal("acme", await AskWhereAsync(till));
    }

    [Fact]
    public async Task Member_with_the_former_key_still_links_after_a_rotation()
    {
        TenantReplica replica = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, "replica"), _tenants);
        NetworkKey former = Key;
        Key = former.Rotate(from: DateTimeOffset.MaxValue);
        await replica.Registry.RefreshAsync();

        Assert.Equal("acme", await AskWhereAsync(await JoinAsync("till", former)));
    }

    [Theory]
    [InlineData("another", MeshRegistry.Problem.OtherNetwork)]
    [InlineData(null, MeshRegistry.Problem.OtherNetwork)]
    [InlineData("hunter2", MeshRegistry.Problem.InvalidKey)]
    public async Task Wrong_key_is_reported_and_the_room_stays_in_its_network(string? wrong, string code)
    {
        TenantReplica replica = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, "replica"), _tenants);
        NetworkKey right = Key;
        _tenants.Keys["acme"] = wrong == "another" ? TenantTable.NewKey() : wrong;

        await replica.Registry.RefreshAsync();
        Assert.Equal(code, Assert.Single(replica.Registry.GetProblems()).Code);
        await replica.Registry.Rooms[0].DisposeAsync();
        await _world.WaitUntilAsync(() => replica.Registry.Rooms.Count == 1);

        Assert.Equal("acme", await AskWhereAsync(await JoinAsync("till", right)));
        Assert.Equal(code, Assert.Single(replica.Registry.Rooms[0].Mesh.GetProblems()).Code);
        Key = right;
        await replica.Registry.RefreshAsync();
        Assert.Empty(replica.Registry.GetProblems());
        Assert.Empty(replica.Registry.Rooms[0].Mesh.GetProblems());
    }

    [Fact]
    public async Task Explicit_call_moves_a_room_to_another_network_but_not_to_an_invalid_key()
    {
        TenantReplica replica = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, "replica"), _tenants);
        MeshHandle first = replica.Registry.Rooms[0];
        _tenants.Keys["acme"] = "hunter2";
        await Assert.ThrowsAsync<ValidationException>(() => replica.Registry.ReopenAsync("acme"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Registry.ReopenAsync("acmee"));
        Assert.False(first.Closed.IsCompleted);

        Key = NetworkKey.Create();
        await replica.Registry.ReopenAsync("acme");

        Assert.Empty(replica.Registry.GetProblems());
        Assert.Equal("acme", await AskWhereAsync(await JoinAsync("till", Key)));
    }

    [Fact]
    public async Task Restart_does_not_move_a_room_with_a_volume_to_another_network()
    {
        TestMachine machine = _world.AddMachine("replica");
        await (await TenantReplica.StartAsync(machine, _tenants)).StopAsync();
        Key = NetworkKey.Create();

        TenantReplica restarted = await TenantReplica.StartAsync(machine, _tenants);
        Assert.Empty(restarted.OpenRooms);
        Assert.Equal(MeshRegistry.Problem.OtherNetwork, Assert.Single(restarted.Registry.GetProblems()).Code);

        await restarted.Registry.ReopenAsync("acme");
        await restarted.StopAsync();
        Assert.Equal(["acme"], (await TenantReplica.StartAsync(machine, _tenants)).OpenRooms);
    }

    private async Task<IPeerPigeonMesh> JoinAsync(string name, NetworkKey key)
    {
        TenantReplica till = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, name), tenants: null);
        return (await till.Registry.OpenAsync("acme", new MeshOptions { NetworkKey = key.ToText() })).Mesh;
    }

    private async Task<string> AskWhereAsync(IPeerPigeonMesh till)
    {
        await _world.WaitUntilAsync(() => till.FindMembers(To.Name("replica")).Count == 1);
        return await till.AskAsync<string>(To.Name("replica"), "where", 0, Patient);
    }
}
