using System.Text;
using Akka.Actor;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a host does without being asked.</summary>
[Trait("Tier", "Commit")]
public sealed class HostDefaultsTests
{
    [Theory]
    [InlineData("""{ "NetworkName": null }""")]
    [InlineData("""{ "AllowGlobalFallback": false }""")]
    public async Task Missing_network_name_in_the_configuration_stops_the_host(string section)
    {
        using MemoryStream json = new(Encoding.UTF8.GetBytes($$"""{ "PeerPigeon": {{section}} }"""));
        IConfiguration configuration = new ConfigurationBuilder().AddJsonStream(json).Build();

        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => WarnedHost.StartAsync(akka => akka.WithPeerPigeon(configuration)));

        Assert.Contains("would join the public network", refused.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Production", null, false)]
    [InlineData("Production", true, true)]
    [InlineData("Development", null, true)]
    [InlineData("Development", false, false)]
    public void Errors_are_detailed_only_in_Development_or_on_request(string environment, bool? option, bool isDetailed)
    {
        using IHost host = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment }).Build();

        var mesh = MeshHost.Create(new() { EnableDetailedErrors = option }, host.Services);

        Assert.Equal(isDetailed, mesh.Mesh.View.Messaging.Errors.AreDetailed);
    }

    [Fact]
    public void Container_has_one_registration_of_the_actor_system()
    {
        ServiceCollection services = [];

        services.AddPeerPigeon(mesh => mesh.NetworkName = "chain");

        Assert.Single(services, service => service.ServiceType == typeof(ActorSystem));
    }
}
