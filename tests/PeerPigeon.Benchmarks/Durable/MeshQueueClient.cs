using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Benchmarks;

/// <summary>The durable messages of a mesh with a state directory. All settings but <c>sync</c> and the quota are the defaults.</summary>
internal sealed class MeshQueueClient : QueueClient
{
    private const string Topic = "orders", BatchedTopic = "batched";

    private readonly IHost _host;
    private readonly IPeerPigeonMesh _mesh;

    public MeshQueueClient(string hub, string sync, bool isReceiver, string directory)
    {
        string settings = $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            peerpigeon { dht.store { sync = {{sync}}, file-bytes = 4GiB }, storage.queue-bytes = 2GiB }
            """;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPeerPigeon().AddAkka("bench", akka => akka
            .AddHocon(HoconConfig.Parse(settings), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.SignalingUrl, mesh.Name, mesh.StatePath) =
                (sync, false, new(hub), isReceiver ? Receiver : Sender, directory)));
        _host = builder.Build();
        _mesh = _host.Services.GetRequiredService<IPeerPigeonMesh>();
    }

    public override async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    protected override async Task StartAsync(bool isReceiver)
    {
        await _host.StartAsync();
        if (!isReceiver)
        {
            await _mesh.AskAsync<bool>(To.Name(Receiver), "ping", true, new CallOptions { Timeout = TimeSpan.FromMinutes(1) });
            return;
        }
        _mesh.Handle<bool, bool>("ping", (_, _) => Task.FromResult(true));
        _mesh.Handle<Sample, bool>(Topic, (_, _) =>
        {
            OnHandled();
            return Task.FromResult(true);
        });
        _mesh.HandleBatch<Sample>(BatchedTopic, (batch, _) =>
        {
            OnHandled(batch.Count);
            return Task.CompletedTask;
        });
    }

    protected override ValueTask EnqueueAsync(Sample message, string command) => new(_mesh.EnqueueAsync(
        command == SendWork ? To.Any : To.Name(Receiver), command == SendBatched ? BatchedTopic : Topic, message, TimeSpan.FromHours(1)));

    protected override Task SetConnectedAsync(bool isConnected) => isConnected ? _mesh.ConnectAsync() : _mesh.DisconnectAsync();

    protected override async Task WaitForReceiptsAsync()
    {
        while ((await _mesh.Queue.GetUsageAsync()).Outgoing.Any(queue => queue.Waiting > 0))
            await Task.Delay(5);
    }
}
