using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class PreferenceWriterTests : IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("peerpigeon-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Flush_writes_all_earlier_changes_to_disk()
    {
        using (PeerState state = PeerState.Open(_directory))
        {
            PreferenceWriter keeper = new(state, TimeProvider.System.GetUtcNow, []);
            for (var i = 0; i < 200; i++)
                keeper.OnStatus(Connected($"n{i}"));
            keeper.OnFallbackChosen(allow: false);
            await keeper.FlushAsync().WaitAsync(HangGuard);
        }

        using PeerState again = PeerState.Open(_directory);
        Assert.Equal("n199", again.Preferences.Networks[0].Name.Value);
        Assert.False(again.Preferences.AllowGlobalFallback);
        Assert.Equal("ws://hub/", again.Preferences.Hubs[0].OriginalString);
    }

    [Fact]
    public async Task Preferred_hub_is_remembered_while_a_backup_hub_is_in_use()
    {
        using PeerState state = PeerState.Open(_directory);
        PreferenceWriter keeper = new(state, TimeProvider.System.GetUtcNow, [new("ws://first/"), new("ws://hub/")]);

        keeper.OnStatus(Connected("gaming"));
        await keeper.FlushAsync().WaitAsync(HangGuard);

        Assert.Equal("ws://first/", Assert.Single(state.Preferences.Hubs).OriginalString);
    }

    [Fact]
    public async Task Attempt_to_connect_is_not_remembered()
    {
        using PeerState state = PeerState.Open(_directory);
        PreferenceWriter keeper = new(state, TimeProvider.System.GetUtcNow, []);

        keeper.OnStatus(Connected("gaming") with { Change = MeshStatusChange.Connecting });
        await keeper.FlushAsync().WaitAsync(HangGuard);

        Assert.Empty(state.Preferences.Networks);
        Assert.Empty(state.Preferences.Hubs);
    }

    [Fact]
    public async Task A_directory_that_cannot_be_written_is_reported_and_tried_again_at_the_next_change()
    {
        using PeerState state = PeerState.Open(_directory);
        PreferenceWriter keeper = new(state, TimeProvider.System.GetUtcNow, []);
        List<Exception> failures = [];
        keeper.WriteFailed += failures.Add;
        string obstacle = Path.Combine(_directory, "preferences.json.new");
        Directory.CreateDirectory(obstacle);

        keeper.OnFallbackChosen(allow: false);
        await keeper.FlushAsync().WaitAsync(HangGuard);
        Assert.Single(failures);
        Directory.Delete(obstacle);
        keeper.OnStatus(Connected("gaming"));
        await keeper.FlushAsync().WaitAsync(HangGuard);

        Assert.Single(failures);
        Assert.False(state.Preferences.AllowGlobalFallback);
    }

    [Fact]
    public async Task Nothing_is_written_after_shutdown()
    {
        using PeerState state = PeerState.Open(_directory);
        PreferenceWriter keeper = new(state, TimeProvider.System.GetUtcNow, []);
        await keeper.CloseAsync().WaitAsync(HangGuard);

        keeper.OnFallbackChosen(allow: false);

        Assert.True(keeper.FlushAsync().IsCompleted);
        Assert.False(File.Exists(Path.Combine(_directory, "preferences.json")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fallback_is_disabled_without_a_new_file_and_other_changes_are_retried_at_shutdown(bool recovers)
    {
        using (PeerState state = PeerState.Open(_directory))
        {
            state.Save(state.Preferences.WithFallback(allow: true));
            PreferenceWriter keeper = new(state, TimeProvider.System.GetUtcNow, []);
            DirectoryInfo obstacle = Directory.CreateDirectory(Path.Combine(_directory, "preferences.json.new"));
            keeper.OnStatus(Connected("gaming"));
            keeper.OnFallbackChosen(allow: false);
            await keeper.FlushAsync().WaitAsync(HangGuard);
            if (recovers)
                obstacle.Delete();
            await keeper.CloseAsync().WaitAsync(HangGuard);
        }

        using PeerState again = PeerState.Open(_directory);
        Assert.False(again.Preferences.AllowGlobalFallback);
        Assert.Equal((recovers ? 1 : 0, null), (again.Preferences.Networks.Length, again.Warning));
    }

    private static MeshStatusChanged Connected(string network) => new(MeshStatusChange.Connected, "", new()
    {
        PeerId = PeerId.Parse(new string('a', PeerId.TextLength)),
        OriginalNetworkName = NetworkName.Parse(network),
        NetworkName = NetworkName.Global,
        SignalingUrl = new("ws://hub/"),
    });
}
