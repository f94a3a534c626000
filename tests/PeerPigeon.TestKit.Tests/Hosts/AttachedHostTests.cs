using Akka.Hosting;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.TestKit.Program;

namespace PeerPigeon.TestKit.Tests;

[Trait("Category", "Long")]
public sealed class AttachedHostTests : ClinicWorld
{
    [Fact]
    public async Task Host_of_a_web_application_factory_sends_and_crashes()
    {
        await Office.StartAsync<Journal>();
        await using WebApplicationFactory<Journal> plain = new();
        using HttpClient http = plain.WithWebHostBuilder(web => Clinic.Attach(web.UseContentRoot(AppContext.BaseDirectory))).CreateClient();
        await World.WaitUntilAsync(() => Clinic.Mesh.FindMembers(To.Name("office")).Count == 1);

        (await http.PostAsync("visits/anna", null)).EnsureSuccessStatusCode();
        await UntilBookedAsync("anna");

        await Clinic.CrashAsync();
        await Clinic.StartAsync<Journal>();
        Assert.Empty(await JournalOfAsync(Clinic));
    }

    [Fact]
    public async Task Akka_host_with_two_meshes_keeps_their_networks_apart()
    {
        await Office.StartAsync<Journal>();
        IHostBuilder builder = new HostBuilder().ConfigureServices(services => services.AddAkka("clinic", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers())
            .WithPeerPigeon(mesh => Join(mesh, "clinics"))
            .WithPeerPigeon("labs", mesh => Join(mesh, "labs"))));
        Clinic.Attach(builder);
        using IHost host = builder.Build();
        await host.StartAsync();
        IPeerPigeonMesh labs = host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("labs");

        await World.WaitUntilAsync(() => LinksOf(Clinic) == 1 && labs.GetStatus().Connected);

        Assert.Empty(labs.GetPeers());
        Assert.Equal(["state", "state-labs"], Directory.GetDirectories(Clinic.Directory).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        await Clinic.CrashAsync();
        await World.WaitUntilAsync(() => LinksOf(Office) == 0);

        static void Join(MeshOptions mesh, string network) =>
            (mesh.SignalingUrl, mesh.NetworkName, mesh.StatePath, mesh.AllowGlobalFallback) = (new("ws://localhost:1"), network, "state", false);
    }

    [Fact]
    public async Task Application_builder_gets_the_settings_of_its_machine()
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        Clinic.Attach(builder);
        builder.Services.AddPeerPigeon(builder.Configuration);
        using IHost host = builder.Build();
        await host.StartAsync();
        await World.WaitUntilAsync(() => Clinic.Mesh.GetStatus() is { Connected: true, Name: "clinic" });

        await Clinic.StopAsync();

        Assert.False(Clinic.IsRunning);
    }
}
