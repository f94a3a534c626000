using System.ComponentModel.DataAnnotations;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class OptionsPatternTests
{
    private static readonly string Key = NetworkKey.Create().ToText();

    private static readonly IConfiguration Team = new ConfigurationBuilder()
        .AddInMemoryCollection([new("PeerPigeon:NetworkName", "team"), new("PeerPigeon:Links", "direct"), new("Vault:NetworkKey", Key)]).Build();

    private static readonly Dictionary<string, Action<IServiceCollection>> Registrations = new(StringComparer.Ordinal)
    {
        ["AddPeerPigeon"] = services => services.AddPeerPigeon(Team),
        ["AddAkka"] = services => services.AddAkka("test", AddTeam),
        ["Akka.Hosting first"] = services => AkkaHostingExtensions.AddAkka(services, "test", AddTeam).AddPeerPigeon(),
        ["Akka.Hosting last"] = services => AkkaHostingExtensions.AddAkka(services.AddPeerPigeon(), "test", AddTeam),
    };

    private static readonly Dictionary<string, Action<IServiceCollection>> Mistakes = new(StringComparer.Ordinal)
    {
        ["for the mesh 'typo'"] = services =>
            services.AddPeerPigeon(Team).AddOptions<MeshOptions>("typo").Configure<IHostEnvironment>((mesh, _) => SetKey(mesh)),
        ["for the default mesh"] = services => services.Configure<MeshOptions>(SetKey).AddAkka("test", akka => akka.WithPeerPigeon("orders", Team)),
        ["cleared by a later one"] = services => services.Configure<MeshOptions>(SetKey).AddPeerPigeon(mesh => mesh.NetworkKey = Team["Missing"]),
        ["on a MeshOptions service"] = services => services.AddPeerPigeon(Team).AddSingleton(new MeshOptions { NetworkKey = Key }),
        ["directly on IOptions"] = services => services.AddPeerPigeon(Team).AddSingleton(Options.Create(new MeshOptions { NetworkKey = Key })),
    };

    public static TheoryData<string> RegistrationNames => [.. Registrations.Keys];

    public static TheoryData<string> MistakeNames => [.. Mistakes.Keys];

    [Theory, MemberData(nameof(RegistrationNames))]
    public void Every_kind_of_step_sets_the_key_in_any_order(string registration)
    {
        Action<IServiceCollection> add = Registrations[registration];
        Action<IServiceCollection>[] steps =
        [
            services => services.Configure<MeshOptions>(SetKey),
            services => services.ConfigureAll<MeshOptions>(SetKey),
            services => services.PostConfigure<MeshOptions>(SetKey),
            services => services.AddOptions<MeshOptions>().Bind(Team.GetSection("Vault")),
            services => services.AddOptions<MeshOptions>().Configure<IHostEnvironment>((mesh, _) => SetKey(mesh)),
        ];

        Assert.All(steps.SelectMany(step => new[] { step + add, add + step }), register =>
        {
            using IHost host = Build(register);
            Assert.Equal(("team", Key), (OptionsOf(host.Services).NetworkName, OptionsOf(host.Services).NetworkKey));
            Assert.Equal((true, false), (MeshOf(host).NetworkName.IsPrivate, MeshOf(host).GetStatus().AllowGlobalFallback));
        });
    }

    [Theory, MemberData(nameof(RegistrationNames))]
    public async Task Host_starts_with_validated_options(string registration)
    {
        using IHost host = Build(Registrations[registration] + (services =>
            services.AddOptions<MeshOptions>().Configure(SetKey).Validate(mesh => mesh.NetworkName == "team").ValidateOnStart()));

        await host.StartAsync();

        Assert.True(MeshOf(host).NetworkName.IsPrivate);
        await host.StopAsync();
    }

    [Theory, MemberData(nameof(RegistrationNames))]
    public async Task Failed_validation_stops_the_host(string registration)
    {
        using IHost host = Build(Registrations[registration] + (services => services.AddOptions<MeshOptions>().Validate(_ => false)));

        await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
    }

    [Fact]
    public void Steps_run_once_in_the_order_of_registration()
    {
        var runs = 0;
        using IHost host = Build(services => services
            .PostConfigure<MeshOptions>(mesh => mesh.Name += "d")
            .Configure<MeshOptions>(mesh => mesh.Name += "a")
            .AddPeerPigeon(mesh => mesh.Name += $"b{++runs}")
            .Configure<MeshOptions>(mesh => mesh.Name += "c"));

        Assert.Equal(("ab1cd", "ab1cd", 1), (OptionsOf(host.Services).Name, MeshOf(host).GetStatus().Name, runs));
    }

    [Fact]
    public void Configuration_keeps_the_hubs_of_an_earlier_step()
    {
        using IHost host = Build(services => services.Configure<MeshOptions>(mesh => mesh.SignalingUrls = [new("ws://127.0.0.1")]).AddPeerPigeon(Team));

        Assert.Single(OptionsOf(host.Services).SignalingUrls);
    }

    [Fact]
    public async Task Named_options_apply_only_to_their_mesh()
    {
        using IHost host = Build(services => services.Configure<MeshOptions>("orders", SetKey)
            .AddAkka("test", akka => akka.WithPeerPigeon(Team).WithPeerPigeon("orders", Team)));

        await host.StartAsync();

        Assert.Equal((false, true), (MeshOf(host).NetworkName.IsPrivate, MeshOf(host, "orders").NetworkName.IsPrivate));
        Assert.Equal("team", host.Services.GetRequiredService<IOptionsMonitor<MeshOptions>>().Get("orders").NetworkName);
        await host.StopAsync();
    }

    [Theory, InlineData(""), InlineData("orders")]
    public async Task Application_can_copy_the_options_itself(string name)
    {
        using IHost host = Build(services => services.Configure<MeshOptions>(SetKey).AddAkka("test", (akka, provider) => akka
            .WithPeerPigeon("open", Team)
            .WithPeerPigeon(name, Team, mesh => mesh.NetworkKey = OptionsOf(provider).NetworkKey)));
        Assert.Equal(Key, OptionsOf(host.Services).NetworkKey);

        await host.StartAsync();

        Assert.True(MeshOf(host, name).NetworkName.IsPrivate);
        await host.StopAsync();
    }

    [Theory, MemberData(nameof(MistakeNames))]
    public async Task Key_that_would_be_lost_stops_the_host(string mistake)
    {
        using IHost host = Build(Mistakes[mistake]);

        ValidationException error = await Assert.ThrowsAsync<ValidationException>(() => host.StartAsync());

        Assert.Contains(mistake, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Key, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("NetworKey", null, "NetworkKey")]
    [InlineData("Key", null, "NetworkKey")]
    [InlineData("NetworkKeyFile", "team.key", "NetworkKey")]
    [InlineData("NetworkSecert", "swordfish", "NetworkSecret")]
    [InlineData("RequireManaged", "true", "RequireManagedNetwork")]
    [InlineData("AllowGlobalFalback", "false", "AllowGlobalFallback")]
    public async Task Misspelt_option_that_would_open_the_network_stops_the_host(string typo, string? value, string option)
    {
        IConfiguration configuration = Sections(typo, value ?? Key);
        IConfigurationSection mesh = configuration.GetSection("Mesh");
        Action<IServiceCollection>[] ways =
        [
            services => services.AddPeerPigeon(mesh),
            services => services.AddPeerPigeon(Team).Configure<MeshOptions>(configuration.GetSection("Vault")),
            services => services.AddSingleton(configuration).AddPeerPigeon(options => mesh.Bind(options)),
        ];

        // The last way does not reveal its section, so only a real key is certain to be a mistake.
        foreach (Action<IServiceCollection> register in value is null ? ways : ways[..^1])
        {
            using IHost host = Build(register);
            ValidationException error = await Assert.ThrowsAsync<ValidationException>(() => host.StartAsync());
            Assert.EndsWith(
                $":{typo} is not an option, so the mesh would start without it; write {option}, or remove it", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("NetworKey")]
    [InlineData("Key")]
    public async Task Misspelt_key_in_a_section_that_is_bound_by_its_path_stops_the_host(string typo)
    {
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Features:Invitations", "on"), new($"Vault:{typo}", Key)]).Build();
        using IHost host = Build(services =>
            services.AddSingleton(configuration).AddPeerPigeon(Team).AddOptions<MeshOptions>().BindConfiguration("Vault"));

        ValidationException error = await Assert.ThrowsAsync<ValidationException>(() => host.StartAsync());

        Assert.StartsWith($"Vault:{typo} is not an option", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Invitations", "true", false)]
    [InlineData("Invitations", "by mail", true)]
    [InlineData("NetworkFee", "2", true)]
    [InlineData("NetworkSecrets", "vault", false)]
    [InlineData("NetworkKeyFile", "wifi.key", false)]
    public async Task Applications_own_setting_only_causes_a_warning(string key, string value, bool isBound)
    {
        IConfiguration configuration = Sections(key, value);
        using IHost host = Build(services => services.AddSingleton(configuration).AddPeerPigeon(isBound ? configuration.GetSection("Mesh") : Team)
            .AddOptions<MeshOptions>().BindConfiguration("Other"));

        await host.StartAsync();

        string[] warnings = MisspeltOptions.Check(host.Services, "", OptionsOf(host.Services).Freeze(), usedSecrets: []);
        Assert.Single(warnings, warning => warning.StartsWith($"Mesh:{key} is not an option", StringComparison.Ordinal));
        await host.StopAsync();
    }

    [Fact]
    public async Task Applications_own_setting_beside_the_defaults_of_rooms_does_not_stop_the_host()
    {
        IConfigurationSection section = Sections("Invitations", "true").GetSection("Mesh");
        using IHost host = Build(services => services.AddAkka("test", akka => akka.WithPeerPigeonRooms(section)));

        await host.StartAsync();

        await host.StopAsync();
    }

    [Fact]
    public async Task Key_of_the_applications_own_spelling_is_accepted_if_a_mesh_uses_it()
    {
        IConfigurationSection section = Sections("OrdersKey", Key).GetSection("Mesh");
        using IHost host = Build(services => services.AddAkka("test", akka => akka
            .WithPeerPigeon(section).WithPeerPigeon("orders", Team, mesh => mesh.NetworkKey = section["OrdersKey"])));

        await host.StartAsync();

        Assert.Equal((false, true), (MeshOf(host).NetworkName.IsPrivate, MeshOf(host, "orders").NetworkName.IsPrivate));
        await host.StopAsync();
    }

    [Fact]
    public async Task Mesh_that_was_created_without_its_options_stops_the_host()
    {
        using IHost host = Build(Registrations["Akka.Hosting last"] + (services => services.Configure<MeshOptions>(SetKey)));
        host.Services.GetRequiredService<AkkaConfigurationBuilder>();

        ValidationException error = await Assert.ThrowsAsync<ValidationException>(() => host.StartAsync());

        Assert.Contains("AddPeerPigeon() after AddAkka", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_that_depend_on_the_mesh_are_refused()
    {
        using IHost host = Build(services => services.AddPeerPigeon(Team).AddOptions<MeshOptions>().Configure<IPeerPigeonMesh>((_, _) => { }));

        Assert.Contains("circular dependency", Assert.Throws<InvalidOperationException>(() => MeshOf(host)).Message, StringComparison.Ordinal);
    }

    private static IConfiguration Sections(string key, string value) => new ConfigurationBuilder()
        .AddInMemoryCollection([new("Mesh:NetworkName", "team"), new("Mesh:Links", "direct"), new($"Mesh:{key}", value), new($"Vault:{key}", value)])
        .Build();

    private static void AddTeam(AkkaConfigurationBuilder akka) => akka.WithPeerPigeon(Team);

    private static void SetKey(MeshOptions mesh) => mesh.NetworkKey = Key;

    private static MeshOptions OptionsOf(IServiceProvider services) => services.GetRequiredService<IOptions<MeshOptions>>().Value;

    private static IPeerPigeonMesh MeshOf(IHost host, string name = "") => host.Services.GetRequiredService<MeshRegistry>().Get(name);

    private static IHost Build(Action<IServiceCollection> register)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        register(builder.Services);
        return builder.Build();
    }
}
