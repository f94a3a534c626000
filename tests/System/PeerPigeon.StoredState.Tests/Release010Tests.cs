using PeerPigeon.Protocol;

namespace PeerPigeon.StoredState.Tests;

/// <summary>An identity, preferences, and four records that live for a day.</summary>
public sealed class Release010Tests() : SampleTests("0.1.0")
{
    private static readonly PeerId Id = PeerId.Parse("6df5443ab4f278bf64871644a590c0581762fc89");

    protected override DateTimeOffset Written => new(2026, 12, 20, 17, 0, 28, TimeSpan.Zero);

    [Fact]
    public void State_directory_has_its_key_and_preferences()
    {
        using PeerState state = PeerState.Open(Sample.PathOf(""));

        Assert.Null(state.Warning);
        Assert.Equal(Id, state.Key.Id);
        Assert.Equal(Id, Assert.Single(state.Preferences.Ids));
        Assert.Equal("orders", Assert.Single(state.Preferences.Networks).Name.Value);
        Assert.Equal("http://127.0.0.1:40357", Assert.Single(state.Preferences.Hubs).OriginalString);
        Assert.False(state.Preferences.AllowGlobalFallback);
    }

    [Fact]
    public async Task Peer_without_settings_returns_to_its_network_with_its_records()
    {
        IPeerPigeonMesh mesh = await StartAsync();

        MeshStatus status = mesh.GetStatus();
        Assert.Equal((Id, "orders", false), (status.PeerId, status.OriginalNetworkName.Value, status.AllowGlobalFallback));
        Assert.Equal("127.0.0.1:40357", status.SignalingUrl?.Authority);
        await AssertRecordAsync(mesh, "plain", new(), "a plain value");
        await AssertRecordAsync(mesh, "mine", new() { Owner = Id }, "an owned value");
        await AssertRecordAsync(mesh, "stone", new() { Owner = Id, Frozen = true }, "a frozen value");
        Assert.Null(await mesh.Dht.GetAsync("gone"));
        Assert.Empty(mesh.GetStatus().StorageLosses);
    }

    [Fact]
    public async Task Tombstone_deletes_an_older_copy_at_another_peer()
    {
        Sample.SetClocks(Written.AddHours(-1));
        IPeerPigeonMesh other = await Sample.AddMachine("other").InNetwork("orders").StartOfflineAsync();
        await other.ConnectAsync();
        await other.Dht.PutAsync("gone", "an older value");
        Sample.SetClocksAfter(Written);
        Assert.NotNull(await other.Dht.GetAsync("gone"));

        await StartAsync();

        await EventuallyAsync(async () => Assert.Null(await other.Dht.GetAsync("gone")));
    }

    private static Task AssertRecordAsync(IPeerPigeonMesh mesh, string key, DhtGetOptions options, string value) => EventuallyAsync(async () =>
    {
        DhtValue? record = await mesh.Dht.GetAsync(key, options);
        Assert.NotNull(record);
        Assert.Equal((value, Id, true), (record.GetValue<string>(), record.Publisher, record.Verified));
    });

    private async Task<IPeerPigeonMesh> StartAsync()
    {
        IPeerPigeonMesh mesh = await Sample.AddMachine("peer", state: "").With("SignalingUrl", null).StartOfflineAsync();

        // The simulated hub answers at the stored address too.
        await mesh.ConnectAsync();
        return mesh;
    }
}
