using System.ComponentModel.DataAnnotations;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A room's name is the default of its network's name.</summary>
public sealed class RoomNameTests : IDisposable
{
    private readonly TestWorld _world = new(seed: 1, "akka { loggers = [], stdout-loglevel = OFF }");
    private readonly RecordedWarnings _warnings;
    private readonly MeshRegistry _registry;

    public RoomNameTests()
    {
        _warnings = new RecordedWarnings(_world);
        _registry = _world.AddService().Registry;
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Isolated_room_named_global_is_refused()
    {
        MeshOptions[] isolated = [new() { AllowGlobalFallback = false }, new() { NetworkKey = NetworkKey.Create().ToText() }];

        Assert.All(isolated, options => Assert.Contains(
            "set MeshOptions.NetworkName", Assert.Throws<ValidationException>(() => Open("global", options)).Message, StringComparison.Ordinal));
        Assert.Empty(_world.Peers);
    }

    [Fact]
    public void Room_named_global_with_default_options_warns_and_cannot_be_isolated_later()
    {
        IPeerPigeonMesh mesh = Open("global", new MeshOptions()).Mesh;

        Assert.True(mesh.NetworkName.IsGlobal);
        Assert.StartsWith("[global] ", Assert.Single(_warnings.Of(MeshLog.RoomInGlobal)), StringComparison.Ordinal);
        Assert.Equal(MeshErrors.BadNetworkName, Assert.Throws<MeshException>(() => mesh.SetAllowGlobalFallback(false)).Code);
    }

    [Theory, InlineData("global", "global"), InlineData("global", "team-global"), InlineData("tenant:42", "tenant-42")]
    public void Explicit_network_name_is_used_without_a_warning(string room, string network)
    {
        IPeerPigeonMesh mesh = Open(room, new MeshOptions { NetworkName = network, AllowGlobalFallback = false }).Mesh;
        mesh.SetAllowGlobalFallback(false);

        Assert.Equal(network, mesh.NetworkName.Value);
        Assert.Empty(_warnings.Of(MeshLog.RoomInGlobal));
    }

    [Fact]
    public void Name_that_no_network_can_have_is_explained() => Assert.All(["tenant:42", new string('x', 65), "pigeonhub-mesh", " "], room =>
    {
        ValidationException error = Assert.Throws<ValidationException>(() => Open(room, new MeshOptions()));

        Assert.StartsWith($"the room '{room}' has no NetworkName, and its own name cannot be a network's", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void Null_network_name_is_reported_unless_the_room_supplies_one()
    {
        Open("team", new MeshOptions { NetworkName = null! });
        Assert.Empty(_warnings.Of(MeshLog.NetworkNameNull));

        _world.Run(() => PeerPigeonMesh.OpenAsync(new MeshOptions { NetworkName = null! }, _world.System));
        Assert.Contains("'global'", Assert.Single(_warnings.Of(MeshLog.NetworkNameNull)), StringComparison.Ordinal);
    }

    private MeshHandle Open(string name, MeshOptions options) => _world.Run(() => _registry.OpenAsync(name, options));
}
