using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.Benchmarks;

/// <summary>The durable messages of a mesh with a state directory.</summary>
internal class MeshQueueClient(string hub, QueueProduct product, string name, string directory) : QueueClient
{
    protected const string Topic = "orders", BatchedTopic = "batched";

    protected static readonly To Addressee = To.Name(Receiver);

    private const string EventTopic = "events", WideTopic = "wide", FailingTopic = "failing", OwnTopics = "own";

    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    protected IHost Host => field ??= StatefulHost.Build(hub, product, name, directory, AddServices);

    private IPeerPigeonMesh Mesh => field ??= Host.Services.GetRequiredService<IPeerPigeonMesh>();

    public override async ValueTask DisposeAsync()
    {
        await Host.StopAsync();
        Host.Dispose();
    }

    protected static string TopicOf(QueueLoad load) => load switch
    {
        QueueLoad.Ordered or QueueLoad.Work or QueueLoad.KeyedWork or QueueLoad.LargeWork => Topic,
        QueueLoad.FailingWork => FailingTopic,
        QueueLoad.WideEvent => WideTopic,
        QueueLoad.Event => EventTopic,
        _ => BatchedTopic,
    };

    protected virtual void AddServices(IServiceCollection services)
    {
    }

    protected override async Task StartAsync(bool isReceiver)
    {
        await Host.StartAsync();
        if (!isReceiver)
        {
            // On a busy machine, a request could give up on the name before the first link has opened.
            while (Mesh.FindMembers(Addressee).Count == 0)
                await Task.Delay(5);
            await Mesh.AskAsync<bool>(Addressee, "ping", true, new CallOptions { Timeout = TimeSpan.FromMinutes(1) });
            return;
        }

        Mesh.Handle<bool, bool>("ping", (_, _) => Task.FromResult(true));
        Mesh.Handle<Sample, bool>(Topic, (_, _) => OnMessage());
        Mesh.Handle<Sample, bool>($"{OwnTopics}.*", (_, _) => OnMessage());
        Mesh.Handle<Sample, bool>(FailingTopic, (_, message, _) =>
            OnAttempt(message.Attempt) ? Task.FromResult(true) : throw new IOException("the benchmark fails this attempt"));
        Mesh.HandleBatch<Sample>(BatchedTopic, OnBatch);
    }

    protected override Task SubscribeAsync(string subscriber, QueueLoad load)
    {
        Mesh.HandleBatch<Sample>(TopicOf(load), OnBatch, new ReceiveOptions { Subscriber = subscriber });
        return Mesh.Queue.WaitUntilSubscribedAsync();
    }

    protected override Task SendAsync(QueueLoad load, int count) => load == QueueLoad.Lists ? SendListsAsync(count) : base.SendAsync(load, count);

    protected override ValueTask EnqueueAsync(QueueLoad load)
    {
        CallOptions? options = load is QueueLoad.Keyed or QueueLoad.KeyedWork ? new() { DeduplicationKey = NextKey() } : null;
        string topic = load == QueueLoad.WorkWithOwnTopics ? $"{OwnTopics}.{NextKey()}" : TopicOf(load);
        return new(Mesh.EnqueueAsync(AddresseeOf(load), topic, load == QueueLoad.LargeWork ? LargeMessage : Message, Lifetime, options));
    }

    protected override Task SetConnectedAsync(bool isConnected) => isConnected ? Mesh.ConnectAsync() : Mesh.DisconnectAsync();

    protected override async Task<bool> AwaitsReceiptsAsync() => (await Mesh.Queue.GetUsageAsync()).Outgoing.Any(queue => queue.Waiting > 0);

    private static To AddresseeOf(QueueLoad load) => load switch
    {
        QueueLoad.Work or QueueLoad.FailingWork or QueueLoad.KeyedWork or QueueLoad.LargeWork or QueueLoad.WorkWithOwnTopics => To.Any,
        QueueLoad.BatchedWork => To.Any,
        QueueLoad.Event or QueueLoad.WideEvent => To.Subscribers,
        _ => Addressee,
    };

    private Task<bool> OnMessage()
    {
        OnHandled();
        return Task.FromResult(true);
    }

    private Task OnBatch(IReadOnlyList<TopicMessage<Sample>> batch, CancellationToken cancellationToken)
    {
        OnHandled(batch.Count);
        return Task.CompletedTask;
    }

    private async Task SendListsAsync(int count)
    {
        foreach (Sample[] messages in ListsOf(count))
            await Mesh.EnqueueBatchAsync(messages.Select(message => new MeshPubSub.Enqueue(Addressee, BatchedTopic, message, Lifetime)));
    }
}
