using System.Diagnostics;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>The local side of the WebRTC benchmark: opens connections to the remote side and measures them.</summary>
internal sealed class LocalSide(RtcEndpoint endpoint, RemoteSide remote, CancellationToken stop)
{
    private static int lastId;

    public async Task<(int Id, BenchConnection Connection)> OpenAsync(params string[] labels)
    {
        stop.ThrowIfCancellationRequested();
        int id = Interlocked.Increment(ref lastId);
        BenchConnection connection = new(endpoint, id, remote.Signal);
        remote.Listen(id, connection.OnSignal);
        _ = connection.Closed.ContinueWith(_ => remote.Forget(id), TaskScheduler.Default);
        await connection.OpenAsync(labels).WaitAsync(stop);
        return (id, connection);
    }

    /// <returns>The milliseconds from creating each connection to its open channel.</returns>
    public async Task<double[]> ConnectAsync(int count)
    {
        await (await OpenAsync(BenchConnection.Echo)).Connection.CloseAsync();
        List<double> millis = [];
        for (var i = 0; i < count; i++)
        {
            long began = Stopwatch.GetTimestamp();
            (_, BenchConnection connection) = await OpenAsync(BenchConnection.Echo);
            millis.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            await connection.CloseAsync();
        }

        return [.. millis];
    }

    /// <summary>Measures throughput from the local to the remote side.</summary>
    public async Task<(BenchColumn, double?)[]> FloodAsync(int id, BenchConnection connection, int bytes, WebRtcPlan plan)
    {
        using var stopFlood = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task flood = Task.Run(() => connection.FloodAsync(bytes, stopFlood.Token), CancellationToken.None);
        (BenchColumn, double?)[] figures = await ThroughputMeter.MeasureAsync(() => RemoteCountersAsync(id), LocalCpu, () => remote.Cpu, plan, stop);
        await stopFlood.CancelAsync();
        await flood;
        return figures;
    }

    /// <summary>Measures throughput from the remote to the local side.</summary>
    public async Task<(BenchColumn, double?)[]> ReceiveFloodAsync(int id, BenchConnection connection, int bytes, WebRtcPlan plan)
    {
        await remote.CommandAsync("flood", stop, ("id", id), ("bytes", bytes));
        (BenchColumn, double?)[] figures = await ThroughputMeter.MeasureAsync(
            () => Task.FromResult(new TrafficCounters(Stopwatch.GetTimestamp() * 1e6 / Stopwatch.Frequency, connection.Bytes, connection.Messages)),
            () => remote.Cpu,
            LocalCpu,
            plan,
            stop);
        await remote.CommandAsync("stopFlood", stop, ("id", id));
        return figures;
    }

    public async Task<double[]> PingAsync(BenchConnection connection, WebRtcPlan plan)
    {
        await connection.PingAsync(plan.WarmUp).WaitAsync(stop);
        return await connection.PingAsync(plan.Measure).WaitAsync(stop);
    }

    /// <summary>Measures round trips on one channel while the other is saturated.</summary>
    public async Task<(double[] Micros, double MegabytesPerSecond)> PingBehindBulkAsync(int id, BenchConnection connection, WebRtcPlan plan)
    {
        using var stopFlood = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task flood = Task.Run(() => connection.FloodAsync(WebRtcPlan.BulkBytes, stopFlood.Token), CancellationToken.None);
        await connection.PingAsync(plan.WarmUp).WaitAsync(stop);
        TrafficCounters first = await RemoteCountersAsync(id);
        double[] micros = await connection.PingAsync(plan.Measure).WaitAsync(stop);
        TrafficCounters last = await RemoteCountersAsync(id);
        await stopFlood.CancelAsync();
        await flood;
        return (micros, (last.Bytes - first.Bytes) / (last.AtMicros - first.AtMicros));
    }

    private static TimeSpan? LocalCpu() => Environment.CpuUsage.TotalTime;

    private async Task<TrafficCounters> RemoteCountersAsync(int id) => TrafficCounters.Of(await remote.CommandAsync("count", stop, ("id", id)));
}
