using System.ComponentModel.DataAnnotations;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A room's name is the default of its network's name.</summary>
public sealed class RoomNameTests : IDisposable
{
    private readonly TestWorld _world = new(seed: 1, "akka { loggers = [], stdout-loglevel = OFF }");
    private readonly MeshRegistry _registry;

    public RoomNameTests() => _registry = _world.AddService().Registry;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Lone_room_stays_home_unless_it_allows_the_fallback()
    {
        IPeerPigeonMesh strict = Open("acme", new MeshOptions()).Mesh;
        IPeerPigeonMesh lobby = Open("lobby", new MeshOptions { AllowGlobalFallback = true }).Mesh;

        _world.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal((false, true), (strict.IsUsingGlobalFallback, lobby.IsUsingGlobalFallback));
    }

    [Theory, InlineData("global", "global"), InlineData("global", "team-global"), InlineData("tenant:42", "tenant-42")]
    public void Explicit_network_name_is_used(string room, string network)
    {
        IPeerPigeonMesh mesh = Open(room, new MeshOptions { NetworkName = network }).Mesh;

        Assert.Equal(network, mesh.NetworkName.Value);
    }

    [Fact]
    public void Unusable_name_is_refused() => Assert.All(["tenant:42", new string('x', 65), "pigeonhub-mesh", " ", "global"], room =>
    {
        ValidationException error = Assert.Throws<ValidationException>(() => Open(room, new MeshOptions()));

        Assert.StartsWith($"the room '{room}' has no NetworkName, and its own name cannot be a network's", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void Null_network_name_is_refused_unless_the_room_supplies_one()
    {
        MeshOptions options = new() { NetworkName = null! };

        Assert.Equal("team", Open("team", options).Mesh.NetworkName.Value);
        Assert.Throws<ValidationException>(() => _world.Run(() => PeerPigeonMesh.OpenAsync(options, _world.System)));
    }

    private MeshHandle Open(string name, MeshOptions options) => _world.Run(() => _registry.OpenAsync(name, options));
}
