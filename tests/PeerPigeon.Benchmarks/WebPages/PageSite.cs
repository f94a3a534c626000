using System.Diagnostics;

namespace PeerPigeon.Benchmarks;

/// <summary>The replicas of one product, and their clients. The members of each group are spread evenly over the replicas.</summary>
internal sealed class PageSite(int groupSize, CancellationToken stop) : IAsyncDisposable
{
    public const int Clients = 2000;

    private readonly List<ClientProcess> _replicas = [];
    private readonly PageClients _clients = new();

    private int Groups => Clients / groupSize;

    private TimeSpan CpuTime => TimeSpan.FromTicks(_replicas.Sum(replica => replica.CpuTime.Ticks));

    public async Task StartAsync(PageProduct product, string backplane, int replicas)
    {
        List<int> ports = [];
        while (_replicas.Count < replicas)
        {
            ClientProcess replica = new([PageServer.Option, $"{product}", backplane], stop);
            _replicas.Add(replica);
            await replica.WaitUntilReadyAsync();
            await replica.CallAsync(PageServer.Groups, Groups);
            ports.Add((int)await replica.CallAsync(PageServer.Port));
        }

        for (var client = 0; client < Clients; client++)
            await _clients.ConnectAsync(ports[client % replicas], client / groupSize, stop);
        if (replicas > 1)
            await Task.WhenAll(_replicas.Select(replica => replica.CallAsync(PageServer.WaitUntilKnown)));
    }

    /// <summary>Sends bursts until the time is up, each when the one before it has arrived.</summary>
    /// <param name="burst">The messages that each replica sends to each group.</param>
    /// <param name="length">The minimum time.</param>
    public async Task<(double MessagesPerSecond, double CpuMicrosecondsPerDelivery)> MeasureAsync(int burst, TimeSpan length)
    {
        TimeSpan cpuBefore = CpuTime;
        var watch = Stopwatch.StartNew();
        int messagesOfBurst = burst * Groups * _replicas.Count;
        long messages = 0;
        while (watch.Elapsed < length)
        {
            Task delivered = _clients.ExpectAsync(messagesOfBurst * groupSize, stop);
            await Task.WhenAll(_replicas.Select(replica => replica.CallAsync(PageServer.Publish, burst * Groups)));
            await delivered;
            messages += messagesOfBurst;
        }

        return (messages / watch.Elapsed.TotalSeconds, (CpuTime - cpuBefore).TotalMicroseconds / (messages * groupSize));
    }

    public async ValueTask DisposeAsync()
    {
        _clients.Dispose();
        foreach (ClientProcess replica in _replicas)
            await replica.DisposeAsync();
    }
}
