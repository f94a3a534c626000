using System.Diagnostics;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Bench.Gossip;

/// <summary><c>bench gossip</c>: one of five peers sends to all others, first as fast as it can, then at a fixed rate.</summary>
internal sealed class GossipBenchmark(BenchArguments arguments, BenchView view, CancellationToken stop)
{
    private const int Peers = 5;
    private const int FixedRate = 500;

    // Right after the start, peers still replace links with better ones, and the JIT compiler is busy.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan QuickWarmUp = TimeSpan.FromSeconds(0.5);

    // Outstanding messages count as lost after this long without a delivery. Peers request missed messages, which takes seconds.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public async Task RunAsync()
    {
        await using LocalMesh mesh = await LocalMesh.StartAsync(stop, [.. Enumerable.Repeat(Array.Empty<string>(), Peers)]);
        await Task.Delay(SettleTime, stop);
        await MeasureAsync(mesh, $"maximum rate, {Sender.InFlight} in flight", perSecond: null);
        await MeasureAsync(mesh, $"{FixedRate} messages/s", FixedRate);
    }

    private async Task MeasureAsync(LocalMesh mesh, string label, int? perSecond)
    {
        Receiver[] receivers = [.. mesh.Peers.Skip(1).Select(Listen)];
        using var stopSending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<int> sending = new Sender(mesh.Peers[0], perSecond).RunAsync(stopSending.Token);
        await Task.Delay(arguments.Quick ? QuickWarmUp : WarmUp, stop);

        TimeSpan cpu = mesh.Cpu;
        long began = Stopwatch.GetTimestamp();
        double[] millis = [];
        // On a busy machine a short window can pass without any delivery.
        while (millis.Length == 0 && Stopwatch.GetElapsedTime(began) < StallTimeout)
        {
            foreach (Receiver receiver in receivers)
                receiver.Begin();
            await Task.Delay(TimeSpan.FromSeconds(arguments.Seconds), stop);
            millis = [.. receivers.SelectMany(receiver => receiver.End())];
        }

        cpu = mesh.Cpu - cpu;
        TimeSpan took = Stopwatch.GetElapsedTime(began);

        await stopSending.CancelAsync();
        int due = await sending * receivers.Length;
        int lost = due - await AwaitDeliveriesAsync(mesh, receivers, due), duplicates = receivers.Sum(receiver => receiver.Duplicates);
        if (millis.Length == 0)
            throw new TimeoutException($"{label}: no message arrived within {took.TotalSeconds:0.0} s");
        view.Add(new("gossip", label, [("peers", Peers), ("messageBytes", NumberedMessage.Length), ("perSecond", perSecond)],
        [
            (BenchColumn.DeliveriesPerSecond, millis.Length / took.TotalSeconds),
            (BenchColumn.MedianMillis, Percentiles.Of(millis, 0.5)),
            (BenchColumn.P99Millis, Percentiles.Of(millis, 0.99)),
            (BenchColumn.CpuEach, cpu.TotalMicroseconds / millis.Length),
            (BenchColumn.Lost, lost),
            (BenchColumn.Duplicates, duplicates),
        ]));
        if (lost > 0 || duplicates > 0)
            view.Fault($"{label}: {lost:N0} of {due:N0} deliveries were lost, and {duplicates:N0} were duplicated");
    }

    private static Receiver Listen(PeerProcess peer)
    {
        Receiver receiver = new();
        peer.MessageReceived = receiver.OnMessage;
        return receiver;
    }

    /// <summary>Waits for the last messages.</summary>
    /// <returns>The total number of deliveries.</returns>
    private async Task<int> AwaitDeliveriesAsync(LocalMesh mesh, Receiver[] receivers, int due)
    {
        int received = 0;
        for (long last = Stopwatch.GetTimestamp();
            received < due && Stopwatch.GetElapsedTime(last) < StallTimeout;
            await Task.Delay(PollInterval, stop))
        {
            mesh.EnsureAlive();
            int now = receivers.Sum(receiver => receiver.Count);
            if (now > received)
                last = Stopwatch.GetTimestamp();
            received = now;
        }

        return received;
    }
}
