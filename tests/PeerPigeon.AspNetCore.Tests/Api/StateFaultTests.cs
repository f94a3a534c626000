using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>What a peer with a real state directory reports when a file cannot be written or is gone.</summary>
public sealed class StateFaultTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-state-");

    public void Dispose() => _state.Delete(recursive: true);

    [Fact]
    public async Task Choice_about_fallback_is_confirmed_only_when_it_is_saved()
    {
        await using TwoPeers peers = await TwoPeers.StartAsync(_state.FullName);
        await peers.Host.SendAsync("PUT", "/api/fallback", 200, """{"allow":false}""");
        Assert.False(ReadSavedChoice());

        DirectoryInfo obstacle = _state.CreateSubdirectory("preferences.json.new");
        await peers.Host.SendAsync("PUT", "/api/fallback", 507, """{"allow":true}""");
        obstacle.Delete();
        await peers.Host.SendAsync("PUT", "/api/fallback", 200, """{"allow":true}""");

        Assert.True(ReadSavedChoice());
    }

    [Theory]
    [InlineData(false, "records.db")]
    [InlineData(true, "records.db")]
    [InlineData(false, "*.db*")]
    public async Task Missing_record_file_is_reported_as_a_loss(bool isManaged, string deleted)
    {
        if (isManaged)
            MeshRoster.CreateNetwork(new() { StatePath = _state.FullName, NetworkName = "gaming", Name = "office", LanDiscovery = true });
        await using (TwoPeers peers = await TwoPeers.StartAsync(_state.FullName, first: Offline))
        {
            await peers.First.Storage.StoreAsync("plan", 1);
            Assert.Empty(peers.First.GetStatus().StorageLosses);
        }

        Array.ForEach(Directory.GetFiles(_state.FullName, deleted), File.Delete);
        await using TwoPeers restarted = await TwoPeers.StartAsync(_state.FullName, first: Offline);

        Assert.Contains("records.db' is missing", Assert.Single(restarted.First.GetStatus().StorageLosses), StringComparison.Ordinal);

        void Offline(MeshOptions mesh) => (mesh.AutoConnect, mesh.LanDiscovery, mesh.RequireManagedNetwork) = (false, false, isManaged);
    }

    private bool? ReadSavedChoice() =>
        PeerPreferences.Decode(File.ReadAllBytes(Path.Combine(_state.FullName, "preferences.json"))).AllowGlobalFallback;
}
