using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using NATS.Net;
using PeerPigeon.Actors;

namespace PeerPigeon.Benchmarks;

/// <summary>A JetStream stream in files that deletes acknowledged messages, with a durable pull consumer.</summary>
internal sealed class JetStreamClient(string url, QueueProduct product) : QueueClient
{
    private const string Subject = "orders", EventSubject = "events", WideSubject = "wide", FailingSubject = "failing", OwnTopics = "topics";

    private readonly NatsClient _nats = NatsClients.Create(url, usesNewtonsoft: product == QueueProduct.JetStreamMatched);
    private INatsJSContext _streams = null!;
    private string _lastStream = Subject;

    private bool AcknowledgesBatches => product == QueueProduct.JetStreamMatched;

    public static bool Serves(QueueProduct product) =>
        product is QueueProduct.JetStream or QueueProduct.JetStreamOnePending or QueueProduct.JetStreamMatched;

    public override ValueTask DisposeAsync() => _nats.DisposeAsync();

    protected override async Task StartAsync(bool isReceiver)
    {
        _streams = _nats.CreateJetStreamContext();
        if (!isReceiver)
        {
            await _streams.GetStreamAsync(Subject);
            return;
        }

        // Each load has its own stream, so that one with many subjects cannot slow the others.
        await StartQueueAsync(OwnTopics, $"{OwnTopics}.*");
        await StartQueueAsync(FailingSubject, FailingSubject);
        await StartQueueAsync(Subject, Subject);
    }

    protected override async Task SubscribeAsync(string subscriber, QueueLoad load)
    {
        string stream = StreamOf(load);
        StreamConfig config = new(stream, [stream]) { Storage = StreamConfigStorage.File, Retention = StreamConfigRetention.Interest };
        await _streams.CreateStreamAsync(config);
        await StartConsumerAsync(stream, subscriber);
    }

    protected override async ValueTask EnqueueAsync(QueueLoad load)
    {
        NatsJSPubOpts? options = load is QueueLoad.Keyed or QueueLoad.KeyedWork ? new() { MsgId = NextKey() } : null;
        _lastStream = StreamOf(load);
        string subject = load == QueueLoad.WorkWithOwnTopics ? $"{OwnTopics}.{NextKey()}" : _lastStream;
        (await _streams.PublishAsync(subject, load == QueueLoad.LargeWork ? LargeMessage : Message, opts: options)).EnsureSuccess();
    }

    protected override async Task<bool> AwaitsReceiptsAsync() =>
        await _streams.ListConsumersAsync(_lastStream).AnyAsync(consumer => consumer.Info.NumAckPending > 0);

    private static string StreamOf(QueueLoad load) => load switch
    {
        QueueLoad.Event => EventSubject,
        QueueLoad.WideEvent => WideSubject,
        QueueLoad.FailingWork => FailingSubject,
        QueueLoad.WorkWithOwnTopics => OwnTopics,
        _ => Subject,
    };

    private async Task StartQueueAsync(string stream, string subject)
    {
        // A work-queue stream requires an acknowledgement for each message.
        StreamConfigRetention retention = AcknowledgesBatches ? StreamConfigRetention.Interest : StreamConfigRetention.Workqueue;
        await _streams.CreateStreamAsync(new StreamConfig(stream, [subject]) { Storage = StreamConfigStorage.File, Retention = retention });
        await StartConsumerAsync(stream, Receiver);
    }

    private async Task StartConsumerAsync(string stream, string name)
    {
        ConsumerConfig config = new(name) { AckPolicy = AcknowledgesBatches ? ConsumerConfigAckPolicy.All : ConsumerConfigAckPolicy.Explicit };
        if (product == QueueProduct.JetStreamOnePending)
            config.MaxAckPending = 1;
        _ = ConsumeAsync(await _streams.CreateOrUpdateConsumerAsync(stream, config));
    }

    private async Task ConsumeAsync(INatsJSConsumer consumer)
    {
        int batchSize = AcknowledgesBatches ? ReceiveOptions.Default.MaxBatchSize : 1;
        var unacknowledged = 0;
        await foreach (INatsJSMsg<Sample> message in consumer.ConsumeAsync<Sample>())
        {
            if (message.Subject == FailingSubject)
            {
                bool isHandled = OnAttempt((long)message.Metadata!.Value.NumDelivered);
                await (isHandled ? message.AckAsync() : message.NakAsync(new AckOpts { NakDelay = TimeSpan.FromSeconds(1) }));
                continue;
            }

            OnHandled();
            unacknowledged++;
            if (unacknowledged < batchSize && message.Metadata?.NumPending > 0)
                continue;
            unacknowledged = 0;
            await message.AckAsync();
        }
    }
}
