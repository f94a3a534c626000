using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace PeerPigeon.Actors.Tests;

public sealed class AddPeerPigeonTests
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(new());

    [Fact]
    public async Task One_call_adds_a_mesh_that_starts_with_the_host()
    {
        _builder.Configuration.AddInMemoryCollection([new("PeerPigeon:NetworkName", "team"), new("PeerPigeon:Links", "direct")]);
        _builder.Services.AddPeerPigeon(_builder.Configuration);
        using IHost host = _builder.Build();
        await host.StartAsync();

        IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();
        await mesh.Storage.StoreAsync("greeting", "hello", new() { Space = DocumentSpace.Shared });

        Assert.Equal(("team", "hello"), (mesh.NetworkName.Value, await mesh.Storage.GetAsync<string>("greeting")));
        await host.StopAsync();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_second_actor_system_is_refused_with_the_remedy(bool isAddedFirst)
    {
        if (isAddedFirst)
            _builder.Services.AddAkka("own", _ => { });
        _builder.Services.AddPeerPigeon(mesh => mesh.NetworkName = "team");
        if (!isAddedFirst)
            _builder.Services.AddAkka("own", _ => { });
        using IHost host = _builder.Build();

        OptionsValidationException error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("WithPeerPigeon(options)", error.Message, StringComparison.Ordinal);
    }
}
