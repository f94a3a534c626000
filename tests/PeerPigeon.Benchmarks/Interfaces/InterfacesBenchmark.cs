using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using NATS.Client.KeyValueStore;
using NATS.Net;
using PeerPigeon.Actors;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Benchmarks;

/// <summary>The rates of documents, rooms and the interfaces of the tool, each beside the same job with NATS.</summary>
internal sealed class InterfacesBenchmark(SectionRun run, MeshRegistry rooms, string hub, string directory, string natsUrl, NatsClient nats)
{
    private const int Callers = 32, WarmUpRounds = 2;
    private const string Own = "PeerPigeon", Rival = "NATS";

    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private readonly ResultTable _table = run.AddTable("Operations per second", (Own, Rival));
    private int _serial;

    public static Section Section { get; } = new(
        "interfaces",
        "Interfaces",
        """
        Each row does one job through one interface, and the same job with the .NET client of NATS and its key-value store. A value is an order
        of 30 B or 4 kB. Nothing is flushed. HTTP, JSON Lines and `pub --lines` publish through `pigeon join` to a subscriber in the benchmark's
        process, which also runs all other members. NATS neither signs nor encrypts, and its readers store nothing.
        """,
        RunAsync);

    private static async Task RunAsync(SectionRun run)
    {
        using TemporaryDirectory directory = new();
        await using QueueLab lab = new(run);
        string hub = await lab.StartHubAsync();
        await using NatsServer server = await NatsServer.StartAsync(run, hasTls: false, "-js", "-sd", Path.Combine(directory.Path, "nats"));
        string natsUrl = await server.Url.WaitAsync(run.Stop);
        await using NatsClient nats = new(natsUrl);
        using IHost host = StatefulHost.Build(hub, QueueProduct.Unflushed, "subscriber", Path.Combine(directory.Path, "subscriber"));
        await host.StartAsync(run.Stop);
        try
        {
            InterfacesBenchmark benchmark = new(run, host.Services.GetRequiredService<MeshRegistry>(), hub, directory.Path, natsUrl, nats);
            await benchmark.MeasureFieldsAsync();
            await benchmark.MeasureReadsAsync("Document read, 4 kB", PayloadSerializer.NewtonsoftJson);
            await benchmark.MeasureReadsAsync("Document read, 4 kB, System.Text.Json", PayloadSerializer.SystemTextJson());
            await benchmark.MeasureDownloadsAsync();
            await benchmark.MeasureWritesAsync();
            await benchmark.MeasureRoomsAsync();
            await benchmark.MeasurePublishingAsync(host.Services.GetRequiredService<IPeerPigeonMesh>());
        }
        finally
        {
            await host.StopAsync();
        }
    }

    private static Task RepeatAsync(int count, int callers, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = callers }, (index, _) => new(call(index)));

    private static async Task ReadAllAsync(INatsKVStore store, int count) =>
        await store.WatchAsync<Order>().Take(count).CountAsync(entry => Order.Check(entry.Value));

    private async Task MeasureFieldsAsync()
    {
        int count = Size(10_000);
        await using MeshHandle room = await OpenAsync("fields");
        ISharedMap map = room.Mesh.Storage.Map("stock");
        await RepeatAsync(count, Callers, index => map.SetAsync($"{index}", index));
        INatsKVStore store = await FillStoreAsync(count, Order.Small);
        await CompareAsync(
            "One field of a map of 10,000", count,
            () => RepeatAsync(count, callers: 1, async index => _ = await map.GetFieldAsync($"{index}") ?? throw Order.Damaged()),
            () => RepeatAsync(count, callers: 1, async index => Order.Check((await store.GetEntryAsync<Order>($"{index}")).Value)));
    }

    private async Task MeasureReadsAsync(string row, PayloadSerializer serializer)
    {
        int count = Size(5000);
        await using MeshHandle room = await OpenAsync($"reads-{++_serial}", serializer);
        IMeshStorage storage = room.Mesh.Storage;
        await RepeatAsync(count, Callers, index => storage.StoreAsync($"{index}", Order.Medium, Shared));
        INatsKVStore store = await FillStoreAsync(count, Order.Medium);
        await CompareAsync(
            row, count,
            () => RepeatAsync(count, callers: 1, async index => Order.Check(await storage.GetAsync<Order>($"{index}"))),
            () => RepeatAsync(count, callers: 1, async index => Order.Check((await store.GetEntryAsync<Order>($"{index}")).Value)));
    }

    private async Task MeasureDownloadsAsync()
    {
        int count = Size(20_000);
        await using MeshHandle room = await OpenAsync("downloads");
        IMeshStorage storage = room.Mesh.Storage;
        await RepeatAsync(count, Callers, index => storage.StoreAsync($"{index}", Order.Small, Shared));
        INatsKVStore store = await FillStoreAsync(count, Order.Small);
        await CompareAsync(
            "Watch: existing documents of 20,000 × 30 B", count,
            async () => await storage.WatchAsync().Take(count).CountAsync(change => Order.Check(change.Document?.GetValue<Order>())),
            () => ReadAllAsync(store, count));
        await CompareAsync("First sync: documents of 20,000 × 30 B", count, SynchronizeAsync, () => ReadAllAsync(store, count));

        async Task SynchronizeAsync()
        {
            await using MeshHandle newcomer = await OpenAsync("downloads");
            if (await newcomer.Mesh.Storage.WaitUntilCaughtUpAsync(MaxWait) != CatchUpState.Compared)
                throw new BenchmarkFailedException("the new member has not caught up");
        }
    }

    private async Task MeasureWritesAsync()
    {
        int count = Size(1000);
        await using MeshHandle writer = await OpenAsync("writes"), replica = await OpenAsync("writes");
        IMeshStorage storage = writer.Mesh.Storage;
        INatsKVStore store = await FillStoreAsync(count: 0, Order.Medium);
        await CompareAsync(
            "Document write, 4 kB, 32 callers", count,
            async () =>
            {
                await RepeatAsync(count, Callers, _ => storage.StoreAsync($"{Interlocked.Increment(ref _serial)}", Order.Medium, Shared));
                await storage.WaitForCopiesAsync(1, MaxWait);
            },
            () => RepeatAsync(count, Callers, async _ => await store.PutAsync($"{Interlocked.Increment(ref _serial)}", Order.Medium)));
    }

    private async Task MeasureRoomsAsync()
    {
        const int Count = 20;
        await using MeshHandle lobby = await OpenAsync("lobby");
        await using IAsyncDisposable handler = lobby.Mesh.Handle<Order, Order>("echo", (order, _) => Task.FromResult(order));
        await using var requests = await nats.Connection.SubscribeCoreAsync<Order>("echo");
        Task echoing = requests.Msgs.ReadAllAsync().CountAsync(async (request, stop) =>
        {
            await request.ReplyAsync(request.Data, cancellationToken: stop);
            return true;
        }).AsTask();
        await CompareAsync(
            "Room: open, ask, close", Count,
            () => RepeatAsync(Count, callers: 1, async _ =>
            {
                await using MeshHandle room = await OpenAsync("lobby", hasState: false);
                Order.Check(await room.Mesh.AskAsync<Order>(To.Any, "echo", Order.Small));
            }),
            () => RepeatAsync(Count, callers: 1, async _ =>
            {
                await using NatsClient guest = new(natsUrl);
                Order.Check((await guest.RequestAsync<Order, Order>("echo", Order.Small)).Data);
            }));
        await requests.UnsubscribeAsync();
        await echoing;
    }

    private async Task MeasurePublishingAsync(IPeerPigeonMesh subscriber)
    {
        await using IAsyncEnumerator<Order?> own = subscriber.SubscribeAsync<Order>(ToolPublisher.Topic)
            .Select(Order? (message) => message.Value).GetAsyncEnumerator(run.Stop);
        await using NatsClient listener = new(natsUrl);
        await using var subscription = await listener.Connection.SubscribeCoreAsync<Order>(
            ToolPublisher.Topic, opts: new() { ChannelOpts = new() { Capacity = 1_000_000 } });
        await listener.PingAsync();
        await using IAsyncEnumerator<Order?> rival = subscription.Msgs.ReadAllAsync().Select(message => message.Data).GetAsyncEnumerator(run.Stop);
        await using ToolPublisher tool = await ToolPublisher.StartAsync(hub, subscriber, run.Stop);

        await MeasureAsync("Publish 4 kB through JSON Lines", Order.Medium, Size(5000), tool.PublishJsonLinesAsync);
        await MeasureAsync("Publish 4 kB through HTTP, 32 callers", Order.Medium, Size(5000), tool.PostAsync);
        await MeasureAsync("`pub --lines`, 30 B", Order.Small, Size(100_000), tool.PipeAsync);

        Task MeasureAsync(string row, Order order, int count, Func<Order, int, Task> publish) => CompareAsync(
            row, count,
            () => Task.WhenAll(ReceiveAsync(own, count), publish(order, count)),
            () => Task.WhenAll(
                ReceiveAsync(rival, count), RepeatAsync(count, callers: 1, _ => nats.PublishAsync(ToolPublisher.Topic, order).AsTask())));

        static async Task ReceiveAsync(IAsyncEnumerator<Order?> orders, int count)
        {
            for (var i = 0; i < count; i++)
                Order.Check(await orders.MoveNextAsync() ? orders.Current : null);
        }
    }

    private int Size(int full) => run.Quick ? full / 20 : full;

    private Task<MeshHandle> OpenAsync(string network, PayloadSerializer? serializer = null, bool hasState = true)
    {
        string name = $"{network}-{++_serial}";
        return rooms.OpenAsync(name, new MeshOptions
        {
            NetworkName = network, SignalingUrl = new(hub), Serializer = serializer, IsTemporary = true,
            StatePath = hasState ? Path.Combine(directory, name) : null,
        });
    }

    private async Task<INatsKVStore> FillStoreAsync(int count, Order order)
    {
        INatsKVStore store = await nats.CreateKeyValueStoreContext().CreateStoreAsync($"store-{++_serial}");
        await RepeatAsync(count, Callers, async index => await store.PutAsync($"{index}", order));
        return store;
    }

    private async Task CompareAsync(string row, int count, Func<Task> own, Func<Task> rival)
    {
        for (int round = run.Quick ? 0 : -WarmUpRounds; round < run.Rounds; round++)
        {
            foreach ((string column, Func<Task> load) in ((string, Func<Task>)[])[(Own, own), (Rival, rival)])
            {
                var watch = Stopwatch.StartNew();
                await load().WaitAsync(run.Stop);
                if (round >= 0)
                    _table.Add(row, column, count / watch.Elapsed.TotalSeconds);
            }
        }
    }
}
