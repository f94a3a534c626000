using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Program;

internal sealed class Reception(IPeerPigeonMesh mesh, Journal journal) : BackgroundService
{
    public override Task StopAsync(CancellationToken cancellationToken)
    {
        journal.Add("stopped");
        return base.StopAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (TopicMessage<string> visit in mesh.SubscribeAsync<string>("visits", new ReceiveOptions { AcceptDurable = true }, stoppingToken))
            journal.Add(visit.Value);
    }
}
