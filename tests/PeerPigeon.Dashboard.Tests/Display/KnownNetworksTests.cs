using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Display;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Dashboard.Tests.Display;

/// <summary>The networks that the Network tab offers.</summary>
[Trait("Tier", "Commit")]
public sealed class KnownNetworksTests
{
    [Fact]
    public void Previously_used_networks_and_those_of_the_hub_are_offered()
    {
        NetworkName Name(string name) => NetworkName.Parse(name);
        Assert.Equal(
            ["home", "last", "before", "remembered", "full", "small"],
            KnownNetworks.Of(
                quick: [],
                Name("home"),
                [Name("last"), Name("home"), Name("before")],
                [new PreferredNetwork(Name("remembered"), default), new PreferredNetwork(Name("last"), default)],
                [new(Name("before"), 1, 1, 0), new(Name("full"), 5, 5, 0), new(Name("small"), 1, 1, 0)]));
        Assert.Equal(
            1 + KnownNetworks.MaxSuggested,
            KnownNetworks.Of(["n0"], Name("home"), [], [], Enumerable.Range(0, 20).Select(n => new NetworkListing(Name($"n{n}"), 1, 1, 0))).Count);
    }

    [Fact]
    public void Quick_networks_come_first_keep_their_order_and_are_not_repeated() => Assert.Equal(
        ["global", "gaming", "work", "family", "test", "home", "listed"],
        KnownNetworks.Of(
            DashboardOptions.DefaultQuickNetworks, NetworkName.Parse("home"), [NetworkName.Parse("test")], [],
            [new(NetworkName.Parse("listed"), 1, 1, 0), new(NetworkName.Parse("work"), 9, 9, 0)]));

    [Fact]
    public void A_private_peer_is_offered_neither_global_nor_the_open_networks_of_the_hub() => Assert.Equal(
        ["work", "payroll"],
        KnownNetworks.Of(
            ["global", "work"], NetworkKey.Create().NameOf(NetworkName.Parse("payroll")), [NetworkName.Global], [],
            [new(NetworkName.Parse("listed"), 1, 1, 0)]));

    [Fact]
    public async Task Quick_networks_from_configuration_replace_the_presets()
    {
        IConfiguration configuration = new ConfigurationBuilder().AddInMemoryCollection([new("QuickNetworks:0", "orders")]).Build();
        await using DashboardRig stage = await DashboardRig.StartAsync(configuration.Bind, network: "home");

        Assert.Equal(["orders", "home"], KnownNetworks.Of(stage.State.Options, stage.State.Mesh!, []));
    }

    [Theory]
    [InlineData(" ")]
    [InlineData("a:b")]
    public void A_quick_network_with_an_invalid_name_is_refused(string name) => Assert.Contains(
        "QuickNetworks", Assert.Throws<ValidationException>(new DashboardOptions { QuickNetworks = [name] }.Validate).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Networks_remembered_in_the_state_directory_are_offered_at_the_next_start()
    {
        string directory = Directory.CreateTempSubdirectory("pigeon-page-").FullName;
        try
        {
            foreach (string network in (string[])["first", "second"])
            {
                await using HubHost host = await HubHost.StartAsync(
                    akka => akka.WithPeerPigeonHub().WithPeerPigeon(mesh => (mesh.NetworkName, mesh.StatePath) = (network, directory)),
                    services => services.AddPeerPigeon(),
                    app => app.MapPeerPigeonHub());
                IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();
                await mesh.ConnectAsync(new($"ws{host.Url[4..]}"));
                await Until.HoldsAsync(() => MeshMemory.NetworksOf(mesh) is [var last, ..] && last.Name.Value == network, "use of the network");
                if (network == "second")
                    Assert.Equal(["second", "first"], MeshMemory.NetworksOf(mesh).Select(known => known.Name.Value));
            }
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
