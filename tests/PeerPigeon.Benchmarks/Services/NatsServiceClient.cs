using NATS.Client.Core;
using NATS.Net;

namespace PeerPigeon.Benchmarks;

/// <summary>Topics and requests of NATS.Net.</summary>
internal sealed class NatsServiceClient(string url, string serializer) : ServiceClient
{
    public const string Product = "nats";

    private readonly NatsClient _nats = NatsClients.Create(url, usesNewtonsoft: serializer == NewtonsoftJson);

    public override ValueTask DisposeAsync() => _nats.DisposeAsync();

    protected override async Task StartAsync(bool isServer)
    {
        if (isServer)
        {
            _ = ServeAsync(await _nats.Connection.SubscribeCoreAsync<Sample>("echo"));
            _ = ServeAsync(await _nats.Connection.SubscribeCoreAsync<Sample>("samples"));
        }

        await _nats.PingAsync();
    }

    protected override async Task<Sample> AskAsync(Sample request) => (await _nats.RequestAsync<Sample, Sample>("echo", request)).Data!;

    protected override ValueTask PublishAsync(Sample message) => _nats.PublishAsync("samples", message);

    private async Task ServeAsync(INatsSub<Sample> subscription)
    {
        await foreach (NatsMsg<Sample> message in subscription.Msgs.ReadAllAsync())
        {
            if (message.ReplyTo is null)
                OnPublished();
            else
                await message.ReplyAsync(Answer(message.Data!));
        }
    }
}
