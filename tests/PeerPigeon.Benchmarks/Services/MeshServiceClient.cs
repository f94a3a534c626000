using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Benchmarks;

/// <summary>Topics and requests of a mesh with default settings, over one kind of link.</summary>
internal sealed class MeshServiceClient : ServiceClient
{
    private readonly IHost _host;
    private readonly IPeerPigeonMesh _mesh;

    public MeshServiceClient(string hub, string link, string serializer)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPeerPigeon().AddAkka("bench", akka => akka
            .AddHocon(HoconConfig.Parse($"akka {{ loglevel = OFF, stdout-loglevel = OFF }}, peerpigeon.links = [{link}]"), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh =>
            {
                mesh.NetworkName = $"{link}-{serializer}";
                mesh.AllowGlobalFallback = false;
                mesh.SignalingUrl = new(hub);
                mesh.Serializer = serializer == SystemTextJson ? PayloadSerializer.SystemTextJson() : null;
            }));
        _host = builder.Build();
        _mesh = _host.Services.GetRequiredService<IPeerPigeonMesh>();
    }

    public override async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    protected override async Task StartAsync(bool isServer)
    {
        await _host.StartAsync();
        if (!isServer)
            return;
        _ = SubscribeAsync();
        _mesh.Handle<Sample, Sample>("echo", (request, _) => Task.FromResult(Answer(request)));
    }

    protected override Task<Sample> AskAsync(Sample request) => _mesh.AskAsync<Sample>(To.Any, "echo", request);

    protected override ValueTask PublishAsync(Sample message) => new(_mesh.PublishAsync("samples", message));

    private async Task SubscribeAsync()
    {
        await foreach (TopicMessage<Sample> _ in _mesh.SubscribeAsync<Sample>("samples"))
            OnPublished();
    }
}
