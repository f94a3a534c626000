using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using NATS.Net;

namespace PeerPigeon.Benchmarks;

/// <summary>A JetStream work-queue stream in files, with a durable pull consumer that acknowledges each message.</summary>
internal sealed class JetStreamClient(string url, string product) : QueueClient
{
    public const string OnePending = "jetstream-one", Default = "jetstream";

    private readonly NatsClient _nats = new(url);
    private INatsJSContext _streams = null!;

    public override ValueTask DisposeAsync() => _nats.DisposeAsync();

    protected override async Task StartAsync(bool isReceiver)
    {
        _streams = _nats.CreateJetStreamContext();
        if (!isReceiver)
            return;
        await _streams.CreateStreamAsync(new(product, [product]) { Storage = StreamConfigStorage.File, Retention = StreamConfigRetention.Workqueue });
        ConsumerConfig config = new(Receiver);
        if (product == OnePending)
            config.MaxAckPending = 1;
        _ = ConsumeAsync(await _streams.CreateOrUpdateConsumerAsync(product, config));
    }

    protected override async ValueTask EnqueueAsync(Sample message, string command) =>
        (await _streams.PublishAsync(product, message)).EnsureSuccess();

    private async Task ConsumeAsync(INatsJSConsumer consumer)
    {
        await foreach (INatsJSMsg<Sample> message in consumer.ConsumeAsync<Sample>())
        {
            OnHandled();
            await message.AckAsync();
        }
    }
}
