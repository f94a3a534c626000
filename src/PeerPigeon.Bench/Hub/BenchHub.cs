using System.Net;
using System.Net.Sockets;
using PeerPigeon.Bench.Processes;
using PeerPigeon.Transport;

namespace PeerPigeon.Bench.Hub;

/// <summary>A newly started and warmed-up hub of one or more processes, with its rate limits lifted.</summary>
internal sealed class BenchHub : IAsyncDisposable
{
    /// <summary>The number of members that the hub introduces to a new client; equal to the hub's default.</summary>
    public const int Sample = 20;

    private const int WarmUp = 200;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    // Load clients send faster than real ones and share one address. Top-up introductions are off, so that the expected count is exact.
    private static readonly string Settings =
        $$"""
        peerpigeon.hub {
          limits {
            messages-per-second = 10000000, message-burst = 10000000, messages-per-address = 10000000
            connections-per-address = 20000, connects-per-address = 20000
          }
          introductions { sample = {{Sample}}, top-up = 0 }
        }
        """;

    private readonly IReadOnlyList<HubProcess> _processes;

    private BenchHub(IReadOnlyList<HubProcess> processes) => _processes = processes;

    /// <summary>Where its processes listen.</summary>
    public IReadOnlyList<IPEndPoint> Addresses => [.. _processes.Select(process => new IPEndPoint(IPAddress.Loopback, new Uri(process.Url).Port))];

    /// <summary>Total CPU time of its processes since their start.</summary>
    public TimeSpan Cpu => _processes.Aggregate(TimeSpan.Zero, (sum, hub) => sum + hub.Process.Cpu);

    /// <summary>Total working set of its processes, in bytes.</summary>
    public long Memory => _processes.Sum(hub => hub.Process.Memory);

    public static async Task<BenchHub> StartAsync(int processes, CancellationToken stop)
    {
        using TemporaryDirectory directory = new();
        string settings = Path.Combine(directory.Path, "hub.conf");
        await File.WriteAllTextAsync(settings, Settings, stop);
        int[] ports = processes == 1 ? [] : FreePorts(processes);
        List<HubProcess> started = [];
        BenchHub hub = new(started);
        try
        {
            for (var i = 0; i < processes; i++)
                started.Add(await HubProcess.StartAsync(stop, ["--config", settings, .. Cluster(ports, i)]));
            await hub.JoinAsync(stop);
            (await LoadClientPool.JoinAsync(hub.Addresses, WarmUp, networkSize: WarmUp, stop)).Dispose();
            // Lets the hub finish removing the warm-up clients.
            await Task.Delay(TimeSpan.FromSeconds(1), stop);
            return hub;
        }
        catch
        {
            await hub.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (HubProcess process in _processes)
            await process.DisposeAsync();
    }

    private static IEnumerable<string> Cluster(int[] ports, int own) =>
        ports.Length == 0 ? [] : ["--cluster", $"127.0.0.1:{ports[own]}", .. ports.SelectMany(port => new[] { "--cluster-member", $"127.0.0.1:{port}" })];

    private static int[] FreePorts(int count)
    {
        TcpListener[] listeners = [.. Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        foreach (TcpListener listener in listeners)
            listener.Start();
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        foreach (TcpListener listener in listeners)
            listener.Dispose();
        return ports;
    }

    // A process accepts clients only after it has joined the cluster.
    private async Task JoinAsync(CancellationToken stop)
    {
        using HttpClient http = new(OutboundHttp.CreateHandler(proxy: null));
        foreach (HubProcess process in _processes)
        {
            while (!(await http.GetAsync($"{process.Url}/health/ready", stop)).IsSuccessStatusCode)
                await Task.Delay(PollInterval, stop);
        }
    }
}
