using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Rooms;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomOptionsTests
{
    private static readonly Uri Hub = new("ws://hub.test"), OtherHub = new("ws://other.test");

    [Fact]
    public void Every_option_is_copied()
    {
        MeshOptions given = new()
        {
            NetworkName = "n", AllowGlobalFallback = false, NetworkSecret = "s", NetworkKey = "k", Invitation = "i", Unlisted = true,
            SignalingUrl = Hub, SignalingUrls = [OtherHub], HubToken = "t", HubTokenProvider = _ => default, LanDiscovery = true, IsTemporary = true,
            AutoConnect = false, PeerId = "p", StatePath = "d", Name = "a", Tags = { ["x"] = "y" }, Serializer = PayloadSerializer.NewtonsoftJson,
            NodeType = NodeType.Leaf, Buckets = ["b"], MaxPeers = 9, MinPeers = 8, RequireManagedNetwork = true, EnableDetailedErrors = true,
            ShareStatePath = true,
        };

        MeshOptions copy = RoomOptions.Combine(given.Freeze(), PeerOptions.Unset).ToMeshOptions();

        foreach (PropertyInfo option in typeof(MeshOptions).GetProperties())
        {
            Assert.NotEqual(option.GetValue(new MeshOptions()), option.GetValue(given));
            Assert.Equal(option.GetValue(given), option.GetValue(copy));
        }
    }

    [Theory, InlineData(true, "secret"), InlineData(false, null)]
    public void Default_token_goes_only_to_the_default_hub(bool isDefaultHub, string? token)
    {
        PeerOptions defaults = new() { SignalingUrl = Hub, HubToken = "secret" };

        PeerOptions room = RoomOptions.Combine(new PeerOptions { SignalingUrl = isDefaultHub ? Hub : OtherHub }, defaults);

        Assert.Equal(token, room.HubToken);
    }

    [Fact]
    public void Default_value_counts_if_it_is_assigned_after_a_validation()
    {
        MeshOptions given = new();
        given.Validate();
        given.MaxPeers = 3;

        Assert.Equal(3, RoomOptions.Combine(given.Freeze(), new PeerOptions { MaxPeers = 9 }).MaxPeers);
    }

    [Fact]
    public void Resolved_options_do_not_follow_later_changes_and_hide_their_secrets()
    {
        List<Uri> hubs = [Hub];
        MeshOptions given = new() { NetworkSecret = "hush", SignalingUrls = hubs, Tags = { ["site"] = "north" } };

        PeerOptions resolved = given.Freeze();
        hubs.Add(OtherHub);
        given.Tags["site"] = "south";

        Assert.Equal([Hub], resolved.SignalingUrls);
        Assert.Equal("north", resolved.Tags["site"]);
        Assert.DoesNotContain("hush", resolved.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tenant-7", "room-tenant-7")]
    [InlineData("A", "room-a.559aead08264d5795d3909718cdd05ab")]
    [InlineData("..", "room-.5ec1f7e700f37c3d0b2981d04855fc34")]
    public void Folder_names_are_stable_and_stay_inside_their_parent(string room, string folder) => Assert.Equal(folder, RoomOptions.FolderOf(room));

    [Fact]
    public async Task Host_gives_the_defaults_and_the_given_options_win()
    {
        IConfiguration section = Section(("Name", "server"), ("MaxPeers", "9"), ("NetworkName", "shared"));
        await using RoomService service = await RoomService.StartAsync(
            actors: akka => akka.WithPeerPigeonRooms(section),
            services: services => services.Configure<MeshOptions>("a", options => options.NetworkKey = NetworkKey.Create().ToText()));
        section["PeerPigeon:StatePath"] = service.Directory;

        MeshStatus a = (await service.Registry.OpenAsync("a", new MeshOptions { NetworkName = "own", MaxPeers = 5 })).Mesh.GetStatus();
        MeshStatus b = (await service.Registry.OpenAsync("b", new MeshOptions())).Mesh.GetStatus();
        MeshStatus c = (await service.Registry.OpenAsync("c", new MeshOptions { MaxPeers = 3 })).Mesh.GetStatus();

        Assert.Equal(3, c.MaxPeers);
        Assert.Equal(("server", 5, "own", true), (a.Name, a.MaxPeers, a.NetworkName.Value, a.NetworkName.IsPrivate));
        Assert.Equal(("server", 9, "b", false), (b.Name, b.MaxPeers, b.NetworkName.Value, b.NetworkName.IsPrivate));
        Assert.True(File.Exists(Path.Combine(service.Directory, "rooms", "room-a", "peer.json")));
    }

    [Fact]
    public async Task Room_whose_own_key_is_missing_does_not_get_the_default_one()
    {
        IConfiguration section = Section(("NetworkKey", NetworkKey.Create().ToText()));
        await using RoomService service = await RoomService.StartAsync(actors: akka => akka.WithPeerPigeonRooms(section));

        MeshHandle sharing = await service.Registry.OpenAsync("a", new MeshOptions());
        Task missing = service.Registry.OpenAsync("b", new MeshOptions { NetworkKey = null });

        Assert.True(sharing.Mesh.GetStatus().NetworkName.IsPrivate);
        Assert.Matches("^NetworkKey .* supply the missing value", (await Assert.ThrowsAsync<ValidationException>(() => missing)).Message);
        Assert.Null(Combine(new MeshOptions { NetworkSecret = null }, new MeshOptions { NetworkSecret = "shared" }).NetworkSecret);
    }

    [Fact]
    public void Room_can_be_permanent_in_a_temporary_host()
    {
        MeshOptions temporary = new() { IsTemporary = true };

        Assert.False(Combine(new MeshOptions { IsTemporary = false }, temporary).IsTemporary);
        Assert.True(Combine(Section(("Name", "a")).GetSection("PeerPigeon").Get<MeshOptions>()!, temporary).IsTemporary);
    }

    [Fact]
    public async Task Section_can_allow_the_fallback_of_all_rooms()
    {
        IConfiguration section = Section(("AllowGlobalFallback", "true"));
        await using RoomService service = await RoomService.StartAsync(actors: akka => akka.WithPeerPigeonRooms(section));

        MeshHandle room = await service.Registry.OpenAsync("lobby", new MeshOptions());

        Assert.True(room.Mesh.GetStatus().AllowGlobalFallback);
    }

    [Fact]
    public async Task Database_that_cannot_be_opened_is_an_IOException()
    {
        await using RoomService service = await RoomService.StartAsync();
        Directory.CreateDirectory(Path.Combine(service.Directory, "state", "records.db"));

        await Assert.ThrowsAsync<IOException>(() => service.OpenAsync("team", "state"));
    }

    [Theory, InlineData("NetworkKy", "x"), InlineData("Invitation", "x"), InlineData("MaxPeers", "0")]
    public async Task Mistake_in_the_defaults_stops_the_host(string key, string value)
    {
        Task starting = RoomService.StartAsync(actors: akka => akka.WithPeerPigeonRooms(Section((key, value))));

        Assert.Contains(key, (await Assert.ThrowsAsync<ValidationException>(() => starting)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_of_a_missing_default_mesh_does_not_leave_a_room_open()
    {
        await using RoomService service = await RoomService.StartAsync(
            services: services => services.Configure<MeshOptions>(options => options.NetworkKey = NetworkKey.Create().ToText()));

        Assert.Contains("ConfigureAll", (await Assert.ThrowsAsync<ValidationException>(() => service.OpenAsync("a"))).Message);
    }

    [Fact]
    public async Task Room_does_not_expose_the_ports_of_its_host()
    {
        await using RoomService service = await RoomService.StartAsync(
            """peerpigeon.services.expose = ["db=127.0.0.1:5432"]""",
            actors: akka => akka.WithPeerPigeon(mesh =>
            {
                mesh.NetworkName = "operations";
                mesh.NetworkKey = NetworkKey.Create().ToText();
            }));

        MeshHandle room = await service.Registry.OpenAsync("a", new MeshOptions { NetworkKey = NetworkKey.Create().ToText() });

        Assert.Empty(room.Mesh.GetStatus().Ports);
        Assert.Single(service.Registry.Get(MeshRegistry.DefaultName).GetStatus().Ports);
    }

    private static PeerOptions Combine(MeshOptions given, MeshOptions defaults) => RoomOptions.Combine(given.Freeze(), defaults.Freeze());

    private static IConfiguration Section(params (string Key, string? Value)[] values) => new ConfigurationBuilder()
        .AddInMemoryCollection(values.Select(one => KeyValuePair.Create($"PeerPigeon:{one.Key}", one.Value)))
        .Build();
}
