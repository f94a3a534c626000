using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary><c>pigeon join --hub SPARE</c> without the first URL.</summary>
public sealed class FailoverHubTests : IDisposable
{
    private static readonly Uri Saved = new("ws://127.0.0.1:1"), Spare = new("ws://127.0.0.1:2"), Given = new("ws://127.0.0.1:3");

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-hubs");

    public void Dispose() => _state.Delete(recursive: true);

    [Fact]
    public void Managed_member_keeps_its_hub_first_and_does_not_save_the_spare()
    {
        MeshRoster.CreateNetwork(new() { StatePath = _state.FullName, NetworkName = "chain", Name = "office", SignalingUrl = Saved });

        Assert.Equal([Saved, Spare], Open(mesh => mesh.Roster.OwnHubs.ToArray(), first: null, Spare));
        Assert.Equal([Saved], Open(mesh => mesh.Roster.OwnHubs.ToArray(), first: null));
    }

    [Fact]
    public void Unmanaged_peer_keeps_its_saved_hub_first_unless_a_URL_is_given()
    {
        PeerPreferences saved = PeerPreferences.Empty.WithUse(NetworkName.Parse("chain"), Saved, DateTimeOffset.UnixEpoch);
        Assert.Equal(Spare, Open(mesh => mesh.GetStatus().SignalingUrl, first: null, Spare));
        using (PeerState state = PeerState.Open(_state.FullName))
            state.Save(saved);

        Assert.Equal(Saved, Open(mesh => mesh.GetStatus().SignalingUrl, first: null, Spare));
        Assert.Equal(Given, Open(mesh => mesh.GetStatus().SignalingUrl, Given, Spare));
        Assert.Equal([Saved, Spare], EffectiveMeshOptions.WithSavedHub(OptionsOf(first: null, [Spare]), saved).Hubs.ToArray());
    }

    private PeerOptions OptionsOf(Uri? first, Uri[] others) => new()
    {
        StatePath = _state.FullName, SignalingUrl = first, SignalingUrls = [.. others], AddsToSavedHubs = true,
        RequireManagedNetwork = RosterFiles.ExistIn(_state.FullName),
    };

    private T Open<T>(Func<IPeerPigeonMesh, T> read, Uri? first, params Uri[] others)
    {
        var host = MeshHost.Create(OptionsOf(first, others));
        try
        {
            return read(host.Mesh);
        }
        finally
        {
            host.Release();
        }
    }
}
