using System.Diagnostics;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench.Hub;

/// <summary><c>bench hub</c>: measures joins, relayed signals and the memory of idle connections, each on a new hub.</summary>
internal sealed class HubBenchmark(BenchArguments arguments, BenchView view, CancellationToken stop)
{
    private const int Pairs = 8;
    private const int IdleNetwork = 100;
    private const int SpareFiles = 300;     // for the program's own files, and for warm-up clients that are still closing

    // The hub checks every second whether a burst of load is over, and then releases memory.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan RelayWarmUp = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan QuickWarmUp = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly int[] _joins = arguments.Quick ? [50, 250] : [250, 1_000, 4_000];
    private readonly int _idleConnections = arguments.Quick ? 500 : 2_000;

    public async Task RunAsync()
    {
        OpenFiles.Ensure("bench", Math.Max(_joins[^1], _idleConnections) + SpareFiles);
        foreach (int count in _joins)
            await JoinAsync(count);
        await RelayAsync();
        await IdleAsync();
    }

    private async Task JoinAsync(int count)
    {
        await using BenchHub hub = await BenchHub.StartAsync(arguments.Processes, stop);
        TimeSpan cpu = hub.Cpu;
        long began = Stopwatch.GetTimestamp();
        using LoadClientPool pool = await LoadClientPool.JoinAsync(hub.Addresses, count, networkSize: count, stop);
        cpu = hub.Cpu - cpu;
        double seconds = Stopwatch.GetElapsedTime(began, pool.IntroducedAt).TotalSeconds;
        view.Add(new("joins", $"{count:N0} clients", [("clients", count)],
        [
            (BenchColumn.Seconds, seconds),
            (BenchColumn.JoinsPerSecond, count / seconds),
            (BenchColumn.CpuEach, cpu.TotalMicroseconds / count),
        ]));
        CheckOpen(pool);
    }

    private async Task RelayAsync()
    {
        await using BenchHub hub = await BenchHub.StartAsync(arguments.Processes, stop);
        using LoadClientPool pool = await LoadClientPool.JoinAsync(hub.Addresses, 2 * Pairs, networkSize: 2 * Pairs, stop);
        RelayPair[] pairs = [.. pool.Clients.Chunk(2).Select(two => new RelayPair(two[0], two[1]))];
        foreach (RelayPair pair in pairs)
            pair.Start();
        await Task.Delay(arguments.Quick ? QuickWarmUp : RelayWarmUp, stop);

        foreach (RelayPair pair in pairs)
            pair.TakeMillis();
        TimeSpan cpu = hub.Cpu;
        long began = Stopwatch.GetTimestamp();
        long before = pairs.Sum(pair => pair.Arrived);
        await Task.Delay(TimeSpan.FromSeconds(arguments.Seconds), stop);
        long relayed = pairs.Sum(pair => pair.Arrived) - before;
        cpu = hub.Cpu - cpu;
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        double[] millis = [.. pairs.SelectMany(pair => pair.TakeMillis())];
        if (relayed == 0 || millis.Length == 0)
            throw new TimeoutException($"the hub relayed nothing within {took.TotalSeconds:0.0} s");
        view.Add(new(
            "relays", $"{Pairs} pairs, {RelayPair.InFlight} in flight each",
            [("pairs", Pairs), ("underWay", RelayPair.InFlight), ("messageBytes", RelayPair.MessageBytes)],
            [
                (BenchColumn.MessagesPerSecond, relayed / took.TotalSeconds),
                (BenchColumn.CpuEach, cpu.TotalMicroseconds / relayed),
                (BenchColumn.MedianMillis, Percentiles.Of(millis, 0.5)),
                (BenchColumn.P99Millis, Percentiles.Of(millis, 0.99)),
            ]));
        await CheckRelayedAsync(pairs);
    }

    private async Task IdleAsync()
    {
        await using BenchHub hub = await BenchHub.StartAsync(arguments.Processes, stop);
        await Task.Delay(SettleTime, stop);
        long before = hub.Memory;
        using LoadClientPool pool = await LoadClientPool.JoinAsync(hub.Addresses, _idleConnections, IdleNetwork, stop);
        await Task.Delay(SettleTime, stop);
        view.Add(new(
            "memory", $"{_idleConnections:N0} idle connections", [("connections", _idleConnections)], [(BenchColumn.Rss, (hub.Memory - before) / (double)_idleConnections)]));
        CheckOpen(pool);
    }

    private void CheckOpen(LoadClientPool pool)
    {
        if (pool.Closed is > 0 and var closed)
            view.Fault($"the hub closed {closed:N0} of {pool.Clients.Count:N0} connections");
    }

    private async Task CheckRelayedAsync(RelayPair[] pairs)
    {
        foreach (RelayPair pair in pairs)
            pair.Stop();
        long began = Stopwatch.GetTimestamp();
        while (pairs.Sum(pair => pair.Missing) > 0 && Stopwatch.GetElapsedTime(began) < StallTimeout)
            await Task.Delay(PollInterval, stop);
        if (pairs.Sum(pair => pair.Missing) is > 0 and var lost)
            view.Fault($"the hub lost {lost:N0} messages that it should have relayed");
    }
}
