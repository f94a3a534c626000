using PeerPigeon.Bench.Processes;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>Starts the server and the clients of each product when they are first needed, and ends them.</summary>
internal sealed class QueueLab(SectionRun run) : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Stack<IAsyncDisposable> _started = [];
    private readonly Dictionary<QueueProduct, Pair> _pairs = [];

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable started in _started)
            await started.DisposeAsync();
        _directory.Dispose();
    }

    public async Task<Pair> GetPairAsync(QueueProduct product)
    {
        if (_pairs.TryGetValue(product, out Pair? known))
            return known;
        NatsServer? nats = JetStreamClient.Serves(product) ? await StartNatsAsync(product) : null;
        string url = nats is null ? await StartHubAsync() : await nats.Url.WaitAsync(run.Stop);
        ClientProcess receiver = await StartClientAsync(product, url, QueueClient.Receiver);
        ClientProcess? custodian = product == QueueProduct.WithCustodian ? await StartClientAsync(product, url, "custodian") : null;
        ClientProcess sender = await StartClientAsync(product, url, QueueClient.Sender);
        return _pairs[product] = new(url, sender, receiver, custodian, nats);
    }

    /// <summary>Starts a client that the caller has to end.</summary>
    public ClientProcess NewClient(QueueProduct product, string url, string name) =>
        new(["--queue-client", $"{product}", url, name, Path.Combine(_directory.Path, $"{product}-{name}")], run.Stop);

    public async Task<string> StartHubAsync()
    {
        HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        _started.Push(hub);
        return hub.Urls[0];
    }

    public async Task<ClientProcess> StartClientAsync(QueueProduct product, string url, string name)
    {
        ClientProcess client = NewClient(product, url, name);
        _started.Push(client);
        await client.WaitUntilReadyAsync();
        return client;
    }

    private async Task<NatsServer> StartNatsAsync(QueueProduct product)
    {
        bool hasTls = product == QueueProduct.JetStreamMatched;
        NatsServer nats = await NatsServer.StartAsync(run, hasTls, "-js", "-sd", Path.Combine(_directory.Path, $"{product}"));
        _started.Push(nats);
        return nats;
    }

    /// <summary>A sender and a receiver, with the third process that may handle their messages.</summary>
    internal sealed record Pair(string Url, ClientProcess Sender, ClientProcess Receiver, ClientProcess? Custodian, NatsServer? Nats)
    {
        public TimeSpan CpuTime => Sender.CpuTime + Receiver.CpuTime + (Custodian?.CpuTime ?? Nats?.CpuTime ?? TimeSpan.Zero);

        public async Task DeliverAsync(QueueLoad load, int count)
        {
            await Sender.CallAsync($"{load}", count);
            await Receiver.CallAsync(QueueClient.Expect, count);
            if (load != QueueLoad.FailingWork)
                await Sender.CallAsync(QueueClient.Receipts);
        }
    }
}
