using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;
using Xunit;

public sealed class HostingKitTests : Akka.Hosting.TestKit.TestKit
{
    private readonly RealTimeWorld _world = new();

    [Fact]
    public Task Host_of_the_test_kit_joins_the_hub_of_the_world() => _world.WaitUntilAsync(() => _world.Machines[0].Mesh.GetStatus().Connected);

    protected override void ConfigureHostBuilder(IHostBuilder builder) => _world.AddMachine("office").Attach(builder);

    protected override void ConfigureServices(HostBuilderContext context, Microsoft.Extensions.DependencyInjection.IServiceCollection services) =>
        services.AddPeerPigeon();

    protected override void ConfigureAkka(AkkaConfigurationBuilder builder, IServiceProvider provider) =>
        builder.WithPeerPigeon(mesh => mesh.SignalingUrl = _world.Hub.Address);

    protected override async Task AfterAllAsync() => await _world.DisposeAsync();
}
