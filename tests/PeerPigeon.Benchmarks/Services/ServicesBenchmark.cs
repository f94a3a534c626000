using System.Net;
using System.Net.Sockets;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>Requests and one-way messages between two processes, beside a rival. The products take turns in each round.</summary>
internal static class ServicesBenchmark
{
    // On two cores, .NET needs about ten seconds under load to optimize any of the products.
    // Round trips need little warm-up, because the first load has already run their code.
    private static readonly Load Requests = new(ServiceClient.Requests, "Requests/s, 64 callers", Unit.PerSecond, 12);
    private static readonly Load Deliveries = new(ServiceClient.Deliveries, "One-way messages/s", Unit.PerSecond, 3);
    private static readonly Load Latency = new(ServiceClient.Latency, "Median round trip, µs", Unit.Microseconds, 1);

    public static Section Services { get; } = new(
        "services",
        "Requests",
        """
        Two .NET processes exchange about 100 bytes of JSON per message, for 1 s per round after a warm-up. PeerPigeon uses one encrypted link,
        either WebRTC or a direct WebSocket. NATS.Net uses its defaults: a server between the two processes, and no TLS.
        """,
        RunServicesAsync);

    public static Section Topics { get; } = new(
        "topics",
        "Topics",
        """
        One-way messages between the same processes, with one serializer for all. NATS.Net defaults to the first, and PeerPigeon to the second.
        """,
        RunTopicsAsync)
    {
        Rows = [ServiceClient.SystemTextJson, ServiceClient.NewtonsoftJson],
    };

    public static Section Remoting { get; } = new(
        "remoting",
        "Akka.Remote",
        """
        Two actor systems use `Ask` and `Tell` over the mesh transport, and over Akka.NET's default transport, DotNetty, with TLS. Messages are
        numbers and short strings. Each round takes 1 s, after a warm-up.
        """,
        RunRemotingAsync);

    private static async Task RunServicesAsync(SectionRun run)
    {
        await using NatsServer nats = await NatsServer.StartAsync(run, hasTls: false);
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        await CompareAsync(
            run,
            [Requests, Latency],
            new("WebRTC", "webrtc", hub.Urls[0]),
            new("WebSocket", "direct", hub.Urls[0]),
            new("NATS", NatsServiceClient.Product, await nats.Url.WaitAsync(run.Stop)));
    }

    private static async Task RunTopicsAsync(SectionRun run)
    {
        await using NatsServer nats = await NatsServer.StartAsync(run, hasTls: false);
        await using NatsServer encrypted = await NatsServer.StartAsync(run, hasTls: true);
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        Product[] products =
        [
            new("WebRTC", "webrtc", hub.Urls[0]),
            new("WebSocket", "direct", hub.Urls[0]),
            new("NATS", NatsServiceClient.Product, await nats.Url.WaitAsync(run.Stop)),
            new("NATS, TLS", NatsServiceClient.Product, await encrypted.Url.WaitAsync(run.Stop)),
        ];
        ResultTable table = run.AddTable("Messages/s", ("WebRTC", "NATS"), ("WebSocket", "NATS"), ("WebRTC", "NATS, TLS"));
        foreach (string serializer in Topics.Rows.Where(run.Includes))
            await CompareAsync(run, table, products, serializer, [new Load(ServiceClient.Deliveries, serializer, Unit.PerSecond, WarmUpSeconds: 8)]);

        // The two defaults run in different rounds, so their rounds cannot be paired.
        double? defaults = table.Median(ServiceClient.NewtonsoftJson, "WebRTC") / table.Median(ServiceClient.SystemTextJson, "NATS");
        if (defaults is { } ratio)
            run.Notes.Add($"With the defaults of both products, WebRTC ÷ NATS is {Spread.Format(ratio)}, as the ratio of the two medians.");
    }

    private static async Task RunRemotingAsync(SectionRun run)
    {
        run.Notes.Add($"Both use Akka.Remote {typeof(Akka.Remote.RemoteSettings).Assembly.GetName().Version!.ToString(3)}.");
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        await CompareAsync(
            run,
            [Requests, Deliveries, Latency],
            new("PeerPigeon", RemotingClient.Mesh, hub.Urls[0]),
            new("DotNetty", RemotingClient.DotNetty, $"akka.ssl.tcp://bench@{FreeEndPoint()}"));
    }

    private static EndPoint FreeEndPoint()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener.LocalEndpoint;
    }

    /// <summary>Runs every load on every product. The last product is the baseline.</summary>
    private static Task CompareAsync(SectionRun run, Load[] loads, params Product[] products)
    {
        ResultTable table = run.AddTable("Measurement", [.. products[..^1].Select(product => (product.Title, products[^1].Title))]);
        return CompareAsync(run, table, products, ServiceClient.OwnSerializer, loads);
    }

    private static async Task CompareAsync(SectionRun run, ResultTable table, Product[] products, string serializer, Load[] loads)
    {
        List<ClientProcess> servers = [], callers = [];
        try
        {
            foreach (Product product in products)
            {
                await StartAsync(servers, product, serializer, "server", run.Stop);
                await StartAsync(callers, product, serializer, "caller", run.Stop);
            }

            await MeasureAsync(run, table, products, callers, loads);
        }
        finally
        {
            foreach (ClientProcess process in callers.Concat(servers))
                await process.DisposeAsync();
        }
    }

    private static async Task MeasureAsync(SectionRun run, ResultTable table, Product[] products, List<ClientProcess> callers, Load[] loads)
    {
        foreach ((string load, string title, Unit unit, int warmUpSeconds) in loads)
        {
            // Round 0 is the warm-up.
            for (int round = run.Quick ? 1 : 0; round <= run.Rounds; round++)
            {
                foreach ((Product product, ClientProcess caller) in products.Zip(callers))
                {
                    double seconds = await caller.CallAsync(load, round == 0 ? warmUpSeconds : 1);
                    if (round > 0)
                        table.Add(title, product.Title, unit.From(seconds));
                }
            }
        }
    }

    private static Task StartAsync(List<ClientProcess> started, Product product, string serializer, string role, CancellationToken stop)
    {
        started.Add(new ClientProcess(["--client", product.Client, product.Url, serializer, role], stop));
        return started[^1].WaitUntilReadyAsync();
    }

    private sealed record Load(string Name, string Title, Unit Unit, int WarmUpSeconds);

    private sealed record Product(string Title, string Client, string Url);
}
