using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Hosting;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>Another program, such as a backup, has a database open while the peer starts.</summary>
[Trait("Category", "Long")]
public sealed class LockedDatabaseTests : IAsyncLifetime
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("peerpigeon-");
    private HostedNetwork _network = null!;

    public async Task InitializeAsync()
    {
        _network = await StartAsync();
        _network.Settings = "memory = 64 MiB";
        IHost first = await _network.HostAsync(mesh => mesh.StatePath = _state.FullName);
        await Of(first).Storage.StoreAsync("price", 1);
        await Of(first).Dht.PutAsync("price", 1);
        await first.StopAsync();
    }

    public async Task DisposeAsync()
    {
        await _network.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [Fact]
    public async Task Documents_load_without_a_call_when_the_file_is_free_also_during_a_fallback()
    {
        await _network.HostAsync(mesh => mesh.NetworkName = "global");
        await using SqliteConnection backup = await LockAsync("documents.db");
        IPeerPigeonMesh shop = Of(await _network.HostAsync(mesh => mesh.StatePath = _state.FullName, fallback: true));
        await UntilAsync(() => HasDiskProblem(shop) && shop.GetStatus().IsInFallbackMode);

        await backup.CloseAsync();

        await UntilAsync(() => !HasDiskProblem(shop));
        Assert.Equal(1, await shop.Storage.GetAsync<int>("price"));
    }

    [Fact]
    public async Task Record_calls_name_the_cause_and_records_stay_in_their_network_after_a_switch()
    {
        await using SqliteConnection backup = await LockAsync("records.db");
        IPeerPigeonMesh shop = Of(await _network.HostAsync(mesh => mesh.StatePath = _state.FullName));
        MeshException[] errors = await Task.WhenAll(
            Assert.ThrowsAsync<MeshException>(() => shop.Dht.GetAsync("price")),
            Assert.ThrowsAsync<MeshException>(() => shop.Dht.PutAsync("price", 2)));
        Assert.All(errors, error => Assert.Contains("such as a backup", error.Message, StringComparison.Ordinal));

        await SwitchAsync(shop, "other");
        await backup.CloseAsync();

        await UntilAsync(async () => await Record.ExceptionAsync(() => shop.Dht.GetAsync("price")) is null);
        Assert.Null(await shop.Dht.GetAsync("price"));
        await SwitchAsync(shop, "team");
        Assert.Equal(1, (await shop.Dht.GetAsync("price"))!.GetValue<int>());
    }

    private static async Task SwitchAsync(IPeerPigeonMesh mesh, string network)
    {
        await mesh.DisconnectAsync();
        mesh.SetNetworkName(network);
        await mesh.ConnectAsync();
    }

    private static bool HasDiskProblem(IPeerPigeonMesh mesh) => mesh.GetProblems().Any(problem => problem.Code == MeshStatus.Problem.Disk);

    private async Task<SqliteConnection> LockAsync(string name)
    {
        SqliteConnection connection = new($"Data Source={Path.Combine(_state.FullName, name)};Pooling=False");
        await connection.OpenAsync();
        await using SqliteCommand command = new("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE", connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }
}
