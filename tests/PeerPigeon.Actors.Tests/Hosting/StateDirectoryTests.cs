using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Tests;

/// <summary>The state that hosted meshes persist across restarts.</summary>
public sealed class StateDirectoryTests : IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("peerpigeon-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(null, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [Trait("Tier", "Commit")]
    public async Task Last_fallback_choice_is_kept_until_an_option_overrides_it(bool? option, bool expected)
    {
        await RunAsync(mesh => mesh.NetworkName = "gaming", mesh =>
        {
            mesh.SetAllowGlobalFallback(allow: false);
            return Task.CompletedTask;
        });

        await RunAsync(
            mesh =>
            {
                if (option is { } given)
                    mesh.AllowGlobalFallback = given;
            },
            mesh =>
            {
                Assert.Equal(expected, mesh.GetStatus().AllowGlobalFallback);
                return Task.CompletedTask;
            });
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Peer_starts_while_its_record_file_is_in_use_and_opens_it_later()
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        await using SqliteRecordStorage other = await SqliteRecordStorage.OpenAsync(
            Path.Combine(_directory, SqliteRecordStorage.FileName), new(), DateTimeOffset.UnixEpoch);

        await RunAsync(mesh => mesh.SignalingUrl = new(hub.Urls[0]), async mesh =>
        {
            await mesh.Storage.StoreAsync("vat", 19);
            await Assert.ThrowsAsync<MeshException>(() => mesh.Dht.PutAsync("key", 1).WaitAsync(HangGuard));
            Assert.Contains(mesh.GetProblems(), problem => problem.Code == MeshStatus.Problem.Disk);

            await other.DisposeAsync();

            // Each attempt waits for the file until its deadline.
            using CancellationTokenSource guard = new(HangGuard);
            while (await Record.ExceptionAsync(() => mesh.Dht.PutAsync("key", 2).WaitAsync(guard.Token)) is not null)
                guard.Token.ThrowIfCancellationRequested();
            Assert.Empty(mesh.GetProblems());
        });
    }

    [Fact]
    public async Task Record_that_was_damaged_on_the_disk_is_not_returned_as_verified()
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        await RunAsync(mesh => mesh.SignalingUrl = new(hub.Urls[0]), async mesh =>
        {
            await mesh.Dht.PutAsync("damaged", "price 100").WaitAsync(HangGuard);
            await mesh.Dht.PutAsync("intact", "price 200").WaitAsync(HangGuard);
        });
        string file = Path.Combine(_directory, SqliteRecordStorage.FileName);
        byte[] bytes = File.ReadAllBytes(file);
        bytes[bytes.AsSpan().IndexOf("price 100"u8) + "price ".Length] ^= 8;
        File.WriteAllBytes(file, bytes);

        await RunAsync(mesh => mesh.SignalingUrl = new(hub.Urls[0]), async mesh =>
        {
            Assert.Null(await mesh.Dht.GetAsync("damaged").WaitAsync(HangGuard));
            Assert.Equal("price 200", (string?)(await mesh.Dht.GetAsync("intact").WaitAsync(HangGuard))?.Value);
        });
    }

    [Fact]
    public async Task Last_network_and_hub_are_used_when_none_is_configured()
    {
        await using HubServer hub = await HubServer.StartAsync(new()
        {
            Urls = ["http://127.0.0.1:0"],
            Config = HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"),
        });
        await RunAsync(mesh => mesh.NetworkName = "gaming", async mesh =>
        {
            Task connected = Connected(mesh);
            await mesh.ConnectAsync(new(hub.Urls[0])).WaitAsync(HangGuard);
            await connected.WaitAsync(HangGuard);
            await mesh.DisconnectAsync().WaitAsync(HangGuard);
            Assert.Contains("gaming", await File.ReadAllTextAsync(Path.Combine(_directory, "preferences.json")), StringComparison.Ordinal);
        });

        await RunAsync(_ => { }, async mesh =>
        {
            Assert.Equal("gaming", mesh.NetworkName.Value);
            Assert.False(mesh.GetStatus().IsActive);
            Task connected = Connected(mesh);
            await mesh.ConnectAsync().WaitAsync(HangGuard);
            await connected.WaitAsync(HangGuard);
        });

        await RunAsync(mesh => mesh.NetworkName = "work", mesh =>
        {
            Assert.Equal("work", mesh.NetworkName.Value);
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task State_directory_of_a_mesh_that_never_started_can_be_reused()
    {
        using IHost never = Build("", mesh => mesh.StatePath = _directory);
        PeerId id = never.Services.GetRequiredService<IPeerPigeonMesh>().PeerId;

        await RunAsync(_ => { }, mesh =>
        {
            Assert.Equal(id, mesh.PeerId);
            return Task.CompletedTask;
        });

        Assert.Contains(
            "in use by another peer", (await Assert.ThrowsAsync<InvalidOperationException>(() => never.StartAsync())).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explicitly_given_id_is_remembered_as_a_former_id()
    {
        string given = new('a', PeerId.TextLength);
        await RunAsync(mesh => mesh.PeerId = given, _ => Task.CompletedTask);

        using PeerState state = PeerState.Open(_directory);

        Assert.Equal([PeerId.Parse(given)], state.FormerIds(state.Key.Id));
    }

    [Fact]
    public async Task Two_meshes_of_one_process_cannot_share_a_directory()
    {
        using IHost host = Build(
            "one", mesh => mesh.StatePath = _directory, akka => akka.WithPeerPigeon("other", mesh => mesh.StatePath = _directory));
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());

        Assert.Contains("in use by another peer", refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_network_secret_is_refused()
    {
        using IHost host = Build("one", mesh => mesh.NetworkSecret = "");
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());

        Assert.Contains("NetworkSecret is empty", refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Damaged_preferences_never_lead_to_the_global_network()
    {
        await File.WriteAllBytesAsync(Path.Combine(_directory, "preferences.json"), new byte[200]);

        for (var start = 0; start < 2; start++)
        {
            Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => RunAsync(_ => { }, _ => Task.CompletedTask));
            Assert.Contains("set NetworkName", refused.ToString(), StringComparison.Ordinal);
        }

        for (var start = 0; start < 2; start++)
            await AssertStrictAsync();
    }

    [Theory]
    [InlineData("preferences.json")]
    [InlineData("*.json")]
    [Trait("Tier", "Commit")]
    public async Task Deleted_preferences_never_lead_to_the_global_network(string deleted)
    {
        await RunAsync(mesh => mesh.NetworkName = "gaming", _ => Task.CompletedTask);
        Array.ForEach(Directory.GetFiles(_directory, deleted), File.Delete);

        using (var state = PeerState.Open(_directory))
            Assert.Contains("preferences.json' is missing", state.Warning, StringComparison.Ordinal);
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => RunAsync(_ => { }, _ => Task.CompletedTask));

        Assert.Contains("set NetworkName", refused.ToString(), StringComparison.Ordinal);
        for (var start = 0; start < 2; start++)
            await AssertStrictAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Directory_whose_peer_has_never_run_needs_no_preferences(bool isManaged)
    {
        if (isManaged)
            MeshRoster.CreateNetwork(new() { StatePath = _directory, NetworkName = "chain", Name = "office", LanDiscovery = true });
        else
            PeerState.Open(_directory).Dispose();

        using var state = PeerState.Open(_directory);

        Assert.Equal((null, PeerPreferences.Empty), (state.Warning, state.Preferences));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Restore_of_an_earlier_backup_does_not_enable_fallback()
    {
        string backup = Path.Combine(_directory, "shop.backup");
        await RunAsync(_ => { }, async mesh =>
        {
            await mesh.BackUpAsync(backup);
            mesh.SetAllowGlobalFallback(allow: false);
        });

        await IPeerPigeonMesh.RestoreAsync(backup, _directory);

        await AssertStrictAsync();
    }

    private Task AssertStrictAsync() => RunAsync(mesh => mesh.NetworkName = "gaming", mesh =>
    {
        Assert.False(mesh.GetStatus().AllowGlobalFallback);
        return Task.CompletedTask;
    });

    private async Task RunAsync(Action<MeshOptions> configure, Func<IPeerPigeonMesh, Task> act)
    {
        using IHost host = Build("", mesh =>
        {
            mesh.StatePath = _directory;
            configure(mesh);
        });
        await host.StartAsync().WaitAsync(HangGuard);
        await act(host.Services.GetRequiredService<IPeerPigeonMesh>());
        await host.StopAsync().WaitAsync(HangGuard);
    }

    private static Task Connected(IPeerPigeonMesh mesh)
    {
        var connected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        mesh.StatusChanged += (_, change) =>
        {
            if (change.Change == MeshStatusChange.Connected)
                connected.TrySetResult();
        };
        return connected.Task;
    }

    private static IHost Build(string name, Action<MeshOptions> configure, Action<AkkaConfigurationBuilder>? more = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("backend", akka =>
        {
            akka.AddHocon(HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"), HoconAddMode.Prepend);
            akka.WithPeerPigeon(name, configure);
            more?.Invoke(akka);
        });
        return builder.Build();
    }
}
