using System.ComponentModel.DataAnnotations;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary><c>WithPeerPigeon(IConfiguration)</c> and <c>WithPeerPigeonHub(IConfiguration)</c>.</summary>
public sealed class HostConfigurationTests
{
    [Fact]
    public async Task Options_and_settings_come_from_json_and_the_environment_overrides_them()
    {
        IConfiguration configuration = Configuration(
            """
            {
              "Logging": { "LogLevel": { "Default": "Warning" } },
              "PeerPigeon": {
                "NetworkName": "payroll", "MaxPeers": 5, "AutoConnect": false, "SignalingUrls": ["ws://127.0.0.1:1", "ws://127.0.0.1:2"],
                "Links": ["webrtc", "direct"],
                "Topology": { "AutoDiscovery": false },
                "Fallback": { "ReturnDwell": "10 s", "max-delay": "7 minutes" },
                "Direct": { "Listen": [] },
                "Bridge": { "Secrets": { "Team-A.b": "True ${x} of 16 characters" } },
                "Hub": { "Limits": { "ConnectionsPerAddress": 7 } }
              }
            }
            """,
            ("PeerPigeon__NetworkKey", NetworkKey.Create().ToText()), ("PEERPIGEON__FALLBACK__RETURNDWELL", "12s"), ("PeerPigeon__Links", "direct"),
            ("PeerPigeon__SignalingUrls", "ws://127.0.0.1:3"));

        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka.WithPeerPigeon(configuration).WithPeerPigeonHub(configuration));

        MeshStatus status = host.Services.GetRequiredService<IPeerPigeonMesh>().GetStatus();
        ActorSystem system = host.Services.GetRequiredService<ActorSystem>();
        HoconSettings settings = HoconSettings.Of(system.Settings.Config, "peerpigeon").GetSection("peerpigeon")!;
        Assert.Equal(
            ("payroll", true, false, 5, 3),
            (status.NetworkName.Value, status.NetworkName.IsPrivate, status.AllowGlobalFallback, status.MaxPeers, status.SignalingUrl?.Port));
        Assert.Equal(["direct"], settings.GetStringList("links"));
        Assert.Empty(settings.GetStringList("direct.listen"));
        Assert.False(settings.GetBoolean("topology.auto-discovery"));
        Assert.Equal((12, 7), (settings.GetTimeSpan("fallback.return-dwell").TotalSeconds, settings.GetTimeSpan("fallback.max-delay").TotalMinutes));
        Assert.Equal("True ${x} of 16 characters", settings.GetString("bridge.secrets.\"Team-A.b\""));
        Assert.Equal(7, HubExtension.Of(system).Settings.Limits.ConnectionsPerAddress);
        Assert.Empty(host.Warnings);
    }

    [Fact]
    public async Task Node_type_of_the_options_overrides_that_of_hocon()
    {
        IConfiguration configuration = Configuration("""{ "A": { "NodeType": "leaf" }, "B": { "NodeType": "Member" }, "C": { "MaxPeers": 4 } }""");
        string[] names = ["A", "B", "C"];

        await using WarnedHost host = await WarnedHost.StartAsync(akka =>
        {
            akka.AddHocon(HoconConfig.Parse("peerpigeon.node-type = server"), HoconAddMode.Prepend);
            foreach (string name in names)
                akka.WithPeerPigeon(name, configuration.GetSection(name));
        });

        Assert.Equal(
            [NodeType.Leaf, NodeType.Member, NodeType.Server],
            names.Select(name => host.Services.GetRequiredKeyedService<IPeerPigeonMesh>(name).GetStatus().NodeType));
        Assert.Throws<ValidationException>(new MeshOptions { NodeType = (NodeType)7 }.Validate);
    }

    [Fact]
    public async Task Buckets_of_the_options_override_those_of_hocon_and_an_empty_list_keeps_none()
    {
        IConfiguration configuration = Configuration(
            """{ "A": { "Buckets": ["prices", "default"] }, "B": { "Buckets": [] }, "C": { "MaxPeers": 4 }, "D": { "Buckets": ["old"] } }""",
            ("D__Buckets", "sales, stock"));
        string[] names = ["A", "B", "C", "D"];

        await using WarnedHost host = await WarnedHost.StartAsync(akka =>
        {
            akka.AddHocon(HoconConfig.Parse("peerpigeon.storage.buckets = [logs]"), HoconAddMode.Prepend);
            foreach (string name in names)
                akka.WithPeerPigeon(name, configuration.GetSection(name));
        });

        StorageUsage[] usages =
            await Task.WhenAll(names.Select(name => host.Services.GetRequiredKeyedService<IPeerPigeonMesh>(name).Storage.GetUsageAsync()));
        Assert.Equal(
            ["default prices", "", "logs", "sales stock"],
            usages.Select(usage => string.Join(' ', usage.Buckets.Where(one => one.IsKept).Select(one => one.Name).Order(StringComparer.Ordinal))));
    }

    [Fact]
    public async Task Each_mesh_has_its_own_section_and_code_runs_after_the_configuration()
    {
        IConfiguration configuration = Configuration("""{ "A": { "NetworkName": "a", "MaxPeers": 5 }, "B": { "NetworkName": "b" } }""");

        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka
            .WithPeerPigeon(configuration.GetSection("A"), mesh => mesh.MaxPeers++)
            .WithPeerPigeon("b", configuration.GetSection("B")));

        MeshRegistry meshes = host.Services.GetRequiredService<MeshRegistry>();
        Assert.Equal(("a", 6, "b"), (meshes.Get("").NetworkName.Value, meshes.Get("").GetStatus().MaxPeers, meshes.Get("b").NetworkName.Value));
    }

    [Fact]
    public async Task Unknown_key_of_the_hub_stops_the_start()
    {
        IConfiguration configuration = Configuration("""{ "PeerPigeon": { "Hub": { "Token": "secret" } } }""");

        ValidationException error =
            await Assert.ThrowsAsync<ValidationException>(() => WarnedHost.StartAsync(akka => akka.WithPeerPigeonHub(configuration)));

        Assert.StartsWith("there is no setting PeerPigeon:Hub:Token;", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_keys_are_reported_by_their_configuration_path()
    {
        IConfiguration configuration = Configuration(
            """
            { "PeerPigeon": {
              "HubTokn": "secret", "Fallback": { "Dealy": "2 s", "Drain": { "Seconds": 1 } }, "Outbox": "off", "Hub": { "Limits": { "Connections": 5 } }
            } }
            """);

        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka.WithPeerPigeon(configuration).WithPeerPigeonHub(configuration));

        Assert.Equal(
            [
                "1007: Configuration: there is no setting PeerPigeon:Fallback:Dealy, so it is ignored; did you mean PeerPigeon:Fallback:Delay?",
                "1007: Configuration: there is no setting PeerPigeon:Fallback:Drain:Seconds, so it is ignored; docs/reference/settings.md lists them all",
                "1007: Configuration: there is no setting PeerPigeon:HubTokn, so it is ignored; did you mean PeerPigeon:HubToken?",
                "1007: Configuration: there is no setting PeerPigeon:Outbox, so it is ignored; docs/reference/settings.md lists them all",
            ],
            host.Warnings.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("""{ "PeerPigoen": { "NetworkName": "payroll" } }""", "section 'PeerPigeon' is missing")]
    [InlineData("""{ "PeerPigeon": { "network-key": "secret" } }""", "write NetworkKey")]
    [InlineData("""{ "PeerPigeon": { "MaxPeers": "many" } }""", "PeerPigeon:MaxPeers")]
    [InlineData("""{ "PeerPigeon": { "NetworkName": "payroll", "NetworkKey": { "File": "payroll.key" } } }""", "PeerPigeon:NetworkKey has keys")]
    [InlineData("""{ "PeerPigeon": { "NetworkName": "payroll", "NetworkKey": "" } }""", "NetworkKey")]
    [InlineData("""{ "PeerPigeon": { "SignalingUrls": ["hub"] } }""", "SignalingUrls")]
    [InlineData("""{ "PeerPigeon": { "NodeType": "edge" } }""", "NodeType (edge) must be Member, Server or Leaf")]
    [InlineData("""{ "PeerPigeon": { "NodeType": "Member, Leaf" } }""", "must be Member, Server or Leaf")]
    [InlineData("""{ "PeerPigeon": { "Buckets": ["a b"] } }""", "Buckets: bucket name 'a b' contains white space")]
    [InlineData("""{ "PeerPigeon": { "node-type": "leaf" } }""", "write NodeType")]
    public void A_missing_section_or_an_unusable_option_is_refused_by_name(string json, string named)
    {
        AkkaConfigurationBuilder akka = new(new ServiceCollection(), "service");

        Assert.Contains(named, Assert.Throws<ValidationException>(() => akka.WithPeerPigeon(Configuration(json))).Message, StringComparison.Ordinal);
    }

    private static IConfiguration Configuration(string json, params (string Name, string Value)[] variables)
    {
        // The prefix keeps tests that run in parallel apart.
        string prefix = $"T{Guid.NewGuid():N}_";
        foreach ((string name, string value) in variables)
            Environment.SetEnvironmentVariable(prefix + name, value);
        IConfiguration configuration = new ConfigurationBuilder()
            .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)))
            .AddEnvironmentVariables(prefix)
            .Build();
        foreach ((string name, _) in variables)
            Environment.SetEnvironmentVariable(prefix + name, null);
        return configuration;
    }
}
