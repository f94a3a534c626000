using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Tests;

/// <summary>Opens a state directory written by each released format. After an upgrade the peer must have the same id and records.</summary>
public sealed class ReleasedStateTests : IDisposable
{
    // An hour after it was written; records live for a day.
    private static readonly DateTimeOffset Then = DateTimeOffset.FromUnixTimeSeconds(1_797_797_598 + 3600);

    private readonly string _directory = Directory.CreateTempSubdirectory("peerpigeon-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("0.1.0")]
    public async Task State_of_an_earlier_version_opens_completely(string version)
    {
        foreach (string file in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "State", "Released", version)))
            File.Copy(file, Path.Combine(_directory, Path.GetFileName(file)));

        using PeerState state = PeerState.Open(_directory);

        Assert.Null(state.Warning);
        PeerId self = PeerId.Parse("9bb4b18ac92f453f8fedc617bd816c411c96ba2e");
        Assert.Equal(self, state.Key.Id);
        Assert.Equal(self, Assert.Single(state.Preferences.Ids));
        Assert.Equal("orders", Assert.Single(state.Preferences.Networks).Name.Value);
        Assert.Equal("ws://127.0.0.1:39017", Assert.Single(state.Preferences.Hubs).OriginalString);
        Assert.False(state.Preferences.AllowGlobalFallback);

        var network = NetworkName.Parse("orders");
        await using SqliteRecordStorage storage = await SqliteRecordStorage.OpenAsync(
            Path.Combine(_directory, SqliteRecordStorage.FileName), new(), Then);
        IRecordStore records = await storage.OpenAsync(new(network), new(), Then);

        Assert.Null(storage.Warning);
        Assert.Equal("soup", Text(DhtKey.Plain(network, "menu")));
        Assert.Equal("4.50", Text(DhtKey.Owned(network, self, "price")));
        Assert.Equal("1998", Text(DhtKey.Owned(network, self, "founded", frozen: true)));
        Assert.True(records.Get(DhtKey.Plain(network, "special"), Then) is { Record.IsTombstone: true });
        Assert.Equal(4, records.Count);
        Assert.All(records.Records(), held => Assert.Equal((self, ProofLevel.Verified), (held.Record.Publisher, held.Proof.Level)));

        string? Text(DhtKey key) => records.Get(key, Then)?.Record.Value.TryGetString(out string? text) == true ? text : null;
    }
}
